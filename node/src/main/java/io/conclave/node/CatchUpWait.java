package io.conclave.node;

import java.time.Duration;

/**
 * Decides how long a member that has just started keeps others waiting until it serves. Balancers
 * should not send it calls before then, and a supervisor should not stop the next member. Both
 * waits are bounded, because a member that cannot serve must still say why, and the members of a
 * cluster may be started one after the other. Not thread-safe.
 */
final class CatchUpWait {
  /** A member finds a running leader within this time after it has read its journal. */
  private static final Duration WITHOUT_LEADER_MAX = Duration.ofSeconds(5);

  /** gRPC's clients give up a connection attempt after 20 seconds. */
  private static final Duration CLIENTS_MAX = Duration.ofSeconds(15);

  /** By default, systemd gives up a start after 90 seconds. */
  private static final Duration SUPERVISOR_MAX = Duration.ofSeconds(60);

  private final long listeningNanos;
  private long nowNanos;
  private long leaderSeenNanos;
  private boolean isRecovered;
  private boolean isOver;

  /** What the member has reached. */
  enum Stage {
    READS_JOURNAL,
    LACKS_LEADER,
    CATCHES_UP,
    /** It serves, or has a fault that no wait ends. */
    DONE
  }

  CatchUpWait(long listeningNanos) {
    this.listeningNanos = listeningNanos;
    this.nowNanos = listeningNanos;
    this.leaderSeenNanos = listeningNanos;
  }

  void observe(Stage stage, long nanos) {
    nowNanos = nanos;
    if (stage != Stage.LACKS_LEADER) {
      leaderSeenNanos = nanos;
    }
    isRecovered = stage != Stage.READS_JOURNAL;
    isOver |= stage == Stage.DONE || nanos - leaderSeenNanos >= WITHOUT_LEADER_MAX.toNanos();
  }

  boolean admitsClients() {
    return isOver || nowNanos - listeningNanos >= CLIENTS_MAX.toNanos();
  }

  boolean notifiesSupervisor() {
    return isOver || (isRecovered && nowNanos - listeningNanos >= SUPERVISOR_MAX.toNanos());
  }
}
