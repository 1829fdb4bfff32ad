package io.conclave.node;

import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.member.loop.ClusterNow;
import io.conclave.raft.core.Membership;
import java.time.Duration;

/**
 * Ends a member whose {@code --force-new-cluster} has not acted, and that finds no other voter. The
 * operator may have meant the flag, and would then wait for ever. If the flag was only left over,
 * the exit code lets the supervisor start the member again until its peers have booted.
 */
final class IgnoredForce implements Runnable {
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private final Publications published;
  private final Host host;
  private long aloneSinceNanos = System.nanoTime();
  private boolean isOver;

  IgnoredForce(Publications published, Host host) {
    this.published = published;
    this.host = host;
  }

  /** Checks the member's state. The caller repeats this. */
  @Override
  public synchronized void run() {
    MemberView view = published.view().get();
    Membership membership = published.tree().get().membership();
    isOver |= view.hasLeader();
    boolean isReadingJournal = published.now().get().equals(ClusterNow.UNKNOWN);
    boolean hasPeer =
        published.reachable().get().stream()
            .anyMatch(peer -> !peer.equals(view.self()) && membership.isVoter(peer));
    if (isReadingJournal || hasPeer) {
      aloneSinceNanos = System.nanoTime();

    } else if (!isOver && System.nanoTime() - aloneSinceNanos > PATIENCE.toNanos()) {
      isOver = true;
      host.refuse(
          ("--force-new-cluster has acted at an earlier start, and no other member has responded"
               + " for %d s. Start this member without the flag, and it waits for them. If they are"
               + " lost for good, stop it after that start, and give the flag again")
              .formatted(PATIENCE.toSeconds()));
    }
  }
}
