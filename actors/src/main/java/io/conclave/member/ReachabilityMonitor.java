package io.conclave.member;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines which members are reachable from this one, and logs changes for operators: one line
 * when the leader is lost or elected, when a member goes silent or comes back, and when the quorum
 * is lost or restored. Time during which this process was paused does not count as silence of the
 * others.
 *
 * <p>Not thread-safe.
 */
final class ReachabilityMonitor {
  /**
   * Time without messages after which a peer counts as silent. Idle members greet each other every
   * second.
   */
  static final Duration SILENT_AFTER = Duration.ofSeconds(5);

  /**
   * Time allowed for a peer's first message. Members that start together need a while to connect.
   */
  private static final Duration FIRST_CONTACT_WITHIN = Duration.ofSeconds(20);

  /** The shortest time without a leader after which an error is logged. */
  private static final Duration NO_QUORUM_AFTER_MIN = Duration.ofSeconds(10);

  /**
   * This many election timeouts apply instead, if longer. An election starts after up to two
   * timeouts, and a split vote costs up to two more.
   */
  private static final int NO_QUORUM_AFTER_TIMEOUTS = 5;

  static final Duration REPEATED_EVERY = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(ReachabilityMonitor.class);
  private static final long CHECK_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

  private final MemberId self;
  private final long noQuorumAfterNanos;
  private final Map<MemberId, PeerActivity> others = new HashMap<>();
  private long checkedNanos;

  /** Elapsed time without the pauses of this process. The timestamps below are on this scale. */
  private long runningNanos;

  private MemberId leader = MemberId.NONE;
  private long leaderlessSince;
  private long logNoQuorumAt;
  private boolean loggedNoQuorum;

  /** The last observed activity of one peer. */
  private static final class PeerActivity {
    private long messages = -1;
    private long lastActiveAt;
    private boolean silent;
  }

  /**
   * This member's current knowledge of the cluster.
   *
   * @param leader {@link MemberId#NONE} if none is known
   * @param inForce the newest configuration in the log
   * @param published the members as the key space shows them, with their published names
   * @param messages number of messages received from a member, or -1 without a link; any change
   *     shows that it is alive
   */
  record KnownState(
      MemberId leader,
      long term,
      Membership inForce,
      List<ClusterMember> published,
      ToLongFunction<MemberId> messages) {
    /** Returns the member's name, or its id if it has no name yet. */
    String name(MemberId id) {
      return published.stream()
          .filter(member -> member.id().equals(id))
          .map(ClusterMember::name)
          .filter(name -> !name.isEmpty())
          .findFirst()
          .or(() -> inForce.member(id).map(Membership.Member::name))
          .filter(name -> !name.isEmpty())
          .orElseGet(id::toString);
    }

    private boolean hasStarted(MemberId id) {
      return !name(id).equals(id.toString());
    }

    List<String> names(List<MemberId> ids) {
      return ids.stream().map(this::name).toList();
    }
  }

  ReachabilityMonitor(MemberId self, Duration electionTimeout, long nowNanos) {
    this.self = self;
    this.noQuorumAfterNanos =
        Math.max(
            NO_QUORUM_AFTER_MIN.toNanos(), NO_QUORUM_AFTER_TIMEOUTS * electionTimeout.toNanos());
    this.logNoQuorumAt = noQuorumAfterNanos;
    this.checkedNanos = nowNanos;
  }

  /** Logs a change of the leader. Call it whenever the leader may have changed. */
  void leader(KnownState known) {
    if (known.leader().equals(leader)) {
      return;
    }
    if (!leader.isNone()) {
      leaderlessSince = runningNanos;
      logNoQuorumAt = runningNanos + noQuorumAfterNanos;
      LOG.atWarn()
          .addKeyValue("leader", known.name(leader))
          .addKeyValue("id", leader)
          .log("lost leader");
    }
    leader = known.leader();
    if (!leader.isNone()) {
      LOG.atInfo()
          .addKeyValue("leader", known.name(leader))
          .addKeyValue("id", leader)
          .addKeyValue("term", known.term())
          .log("elected leader");
      if (loggedNoQuorum) {
        LOG.atInfo().addKeyValue("seconds", secondsSince(leaderlessSince)).log("quorum is back");
      }
      loggedNoQuorum = false;
    }
  }

  /** Logs the members of a new configuration. */
  void changed(KnownState known, Membership membership) {
    var line = LOG.atInfo().addKeyValue("voters", known.names(membership.voters()));
    List<MemberId> joining =
        membership.learners().stream().filter(id -> !membership.isStandby(id)).toList();
    if (!joining.isEmpty()) {
      line = line.addKeyValue("joining", known.names(joining));
    }
    if (!membership.standbys().isEmpty()) {
      line = line.addKeyValue("learners", known.names(membership.standbys()));
    }
    line.log("the cluster has these members");
  }

  /** Whether the next {@link #check} is due. */
  boolean isCheckDue(long nowNanos) {
    return nowNanos - checkedNanos >= CHECK_INTERVAL_NANOS;
  }

  /**
   * Compares the current state with that of the last check, and logs what changed.
   *
   * @return the reachable members, this one included
   */
  NavigableSet<MemberId> check(KnownState known, long nowNanos) {
    runningNanos += Math.min(nowNanos - checkedNanos, 2 * CHECK_INTERVAL_NANOS);
    checkedNanos = nowNanos;
    others.keySet().retainAll(known.inForce().members().keySet());
    known.inForce().members().values().stream()
        .filter(member -> !member.id().equals(self) && known.hasStarted(member.id()))
        .forEach(member -> check(member, known));
    leader(known);
    if (leader.isNone() && runningNanos >= logNoQuorumAt) {
      logNoQuorum(known);
    }
    NavigableSet<MemberId> reachable = new TreeSet<>(List.of(self));
    others.forEach((id, activity) -> {
      if (activity.messages >= 0 && !activity.silent) {
        reachable.add(id);
      }
    });
    return reachable;
  }

  /** Returns the peers that were silent at the last {@link #check}. */
  Set<MemberId> silent() {
    return others.keySet().stream()
        .filter(id -> others.get(id).silent)
        .collect(Collectors.toUnmodifiableSet());
  }

  private void check(Membership.Member member, KnownState known) {
    PeerActivity activity = others.computeIfAbsent(member.id(), id -> new PeerActivity());
    long messages = known.messages().applyAsLong(member.id());
    if (activity.lastActiveAt == 0) {
      activity.lastActiveAt = runningNanos;
    }
    if (messages >= 0 && messages != activity.messages) {
      if (activity.messages < 0) {
        // Start scripts that were written for etcd 3 wait for these words.
        LOG.atInfo()
            .addKeyValue("peer", known.name(member.id()))
            .addKeyValue("id", member.id())
            .log("established TCP streaming connection with remote peer");
      }
      if (activity.silent) {
        LOG.atInfo()
            .addKeyValue("peer", known.name(member.id()))
            .addKeyValue("id", member.id())
            .addKeyValue("seconds", secondsSince(activity.lastActiveAt))
            .log("peer became active");
      }
      activity.messages = messages;
      activity.lastActiveAt = runningNanos;
      activity.silent = false;
    } else if (!activity.silent
        && runningNanos - activity.lastActiveAt
            >= (activity.messages < 0 ? FIRST_CONTACT_WITHIN : SILENT_AFTER).toNanos()) {
      activity.silent = true;
      LOG.atWarn()
          .addKeyValue("peer", known.name(member.id()))
          .addKeyValue("id", member.id())
          .addKeyValue("urls", String.join(",", member.peerUrls()))
          .addKeyValue("seconds", secondsSince(activity.lastActiveAt))
          .log("peer became inactive");
    }
  }

  private void logNoQuorum(KnownState known) {
    logNoQuorumAt = runningNanos + REPEATED_EVERY.toNanos();
    List<MemberId> voters = known.inForce().voters();
    if (voters.isEmpty()) {
      LOG.atWarn()
          .addKeyValue("seconds", secondsSince(leaderlessSince))
          .log(
              "no leader has contacted this member since it was added: see the logs of the other"
                  + " members");
      return;
    }
    loggedNoQuorum = true;
    List<MemberId> silent =
        voters.stream().filter(id -> !id.equals(self) && !isReachable(others.get(id))).toList();
    int reachable = voters.size() - silent.size();
    var line =
        LOG.atError()
            .addKeyValue("reachable", reachable + " of " + voters.size())
            .addKeyValue("seconds", secondsSince(leaderlessSince));
    if (!silent.isEmpty()) {
      line = line.addKeyValue("silent", known.names(silent));
    }
    line.log(
        reachable < known.inForce().quorum()
            ? "no quorum: writes fail"
            : "no leader, though a quorum is reachable: writes fail");
  }

  private static boolean isReachable(PeerActivity activity) {
    return activity != null && activity.messages >= 0 && !activity.silent;
  }

  private long secondsSince(long watched) {
    return Duration.ofNanos(runningNanos - watched).toSeconds();
  }
}
