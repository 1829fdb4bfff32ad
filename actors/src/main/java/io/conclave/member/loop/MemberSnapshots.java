package io.conclave.member.loop;

import static io.conclave.base.Require.require;

import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.SnapshotMeta;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Carries out the core's snapshot effects: saves the member's own tree, one snapshot at a time, and
 * offers saved snapshots to followers that are far behind.
 */
final class MemberSnapshots {
  /**
   * A snapshot that is not due follows the last one after this many heartbeat intervals at the
   * earliest.
   */
  private static final int CHECK_INTERVALS = 30;

  private final MemberPort port;
  private final RaftCore core;
  private final PeerDirectory directory;
  private final SpaceRecovery recovery = new SpaceRecovery();
  private final RestartSnapshots restarts = new RestartSnapshots();
  private final AtomicBoolean advanced = new AtomicBoolean();
  private Optional<MemberLoop.Applied> held = Optional.empty();
  private Optional<SnapshotMeta> saving = Optional.empty();

  /** Lets the stop that waits for a snapshot go on. */
  private Optional<Runnable> stop = Optional.empty();

  private boolean hasAskedForStop;

  /** Whether the snapshot that a follower needs could not be read, so that a new one may help. */
  private boolean unreadable;

  /** The heartbeat intervals until {@link #isWanted} asks again. */
  private int intervalsUntilCheck = CHECK_INTERVALS;

  /** Followers for which a snapshot file is being looked up and checked, which may take long. */
  private final Set<MemberId> finding = new HashSet<>();

  /**
   * Followers that have fetched a chunk since the last offer, so that the next offer is skipped.
   */
  private final Set<MemberId> fetching = new HashSet<>();

  MemberSnapshots(MemberPort port, RaftCore core, PeerDirectory directory) {
    this.port = port;
    this.core = core;
    this.directory = directory;
  }

  /** Holds this tree for {@link #saveIfDurable}. */
  void take(MemberLoop.Applied now) {
    require(!isBusy(), "can't take snapshot %s while another is being saved", now.position());
    held = Optional.of(now);
  }

  /**
   * Starts saving the held tree once the journal has reached it, because recovery refuses a
   * snapshot beyond the journal. A newer tree would not do: under load, the newest one is always
   * ahead.
   *
   * @return false if the log now begins after the held tree, which makes it obsolete
   */
  boolean saveIfDurable() {
    if (held.isEmpty()) {
      return true;
    }
    KeySpace tree = held.get().tree();
    long index = held.get().position().index();
    Optional<SnapshotMeta> described = core.describeSnapshot(index);
    if (described.isEmpty()) {
      held = Optional.empty();
    } else if (index <= core.durableCommit()) {
      held = Optional.empty();
      saving = described;
      port.save(
          new MemberPort.Snapshot(
              described.get(), tree, core.firstKept(index), () -> advanced.set(true)));
    }
    return described.isPresent();
  }

  private boolean isBusy() {
    return held.isPresent() || saving.isPresent();
  }

  /** Returns whether a save has made progress since the last call. */
  boolean takeProgress() {
    return advanced.getAndSet(false);
  }

  /** Ends the current save, whether it succeeded or failed, and returns its metadata. */
  SnapshotMeta ended() {
    SnapshotMeta done = saving.orElseThrow();
    saving = Optional.empty();
    unreadable = false;
    recovery.snapshotEnded();
    restarts.snapshotEnded();
    intervalsUntilCheck = CHECK_INTERVALS;
    return done;
  }

  /** Whether to take a snapshot although none is due. Call it once in each heartbeat interval. */
  boolean isWanted(KeySpace tree) {
    if (isBusy() || --intervalsUntilCheck > 0) {
      return false;
    }
    intervalsUntilCheck = CHECK_INTERVALS;
    long roomBytes = roomBytes(tree);
    boolean freesSpace =
        recovery.wantsSnapshot(roomBytes, tree.treeBytes() + tree.changes().bytes());
    boolean shortensRestart =
        restarts.isWantedInPause(core.bytesAfterSnapshot(), tree.treeHeapBytes()) && roomBytes >= 0;
    return port.wantsSnapshot(tree) || freesSpace || shortensRestart || unreadable;
  }

  private long roomBytes(KeySpace tree) {
    return port.diskSpareBytes() - DiskLimit.workBytes(tree);
  }

  void prepareStop(Runnable ended) {
    stop = Optional.of(ended);
  }

  /**
   * Whether to take a snapshot for the stop, which happens once and after any running one. The stop
   * goes on as soon as there is no such snapshot to wait for.
   */
  boolean isWantedByStop(KeySpace tree) {
    if (stop.isEmpty()) {
      return false;
    }
    boolean helps =
        RestartSnapshots.isWantedAtStop(core.bytesAfterSnapshot(), tree.treeHeapBytes())
            && roomBytes(tree) >= 0
            && core.stall().isEmpty();
    if (helps && isBusy()) {
      return false;
    }
    if (helps && !hasAskedForStop) {
      hasAskedForStop = true;
      return true;
    }
    stop.get().run();
    stop = Optional.empty();
    return false;
  }

  /** Starts to offer a snapshot, unless the follower is fetching or its lookup is still running. */
  void offer(SnapshotMeta meta, MemberId to) {
    if (!fetching.remove(to) && finding.add(to)) {
      port.findSnapshot(meta, to);
    }
  }

  void found(Optional<SnapshotOffer> offer, MemberId to) {
    finding.remove(to);
    unreadable = offer.isEmpty();
    offer.ifPresent(found ->
        directory
            .peer(to)
            .ifPresent(peer -> peer.send(PeerLane.SNAPSHOT_RECEIVER, found.inTerm(core.term()))));
  }

  void fetched(MemberId by) {
    fetching.add(by);
  }
}
