package io.conclave.member.loop;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.TakeoverRules;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Creates the proposals that a member makes by itself. At each start it publishes its name and
 * client URLs. Then, if it leads and the cluster version is not set yet, it proposes that version
 * (spec v2-cluster §7, v2-keys §14). Only then is it ready to serve, so that the first client write
 * of a fresh member gets index 4. As leader it also proposes the Sync that expires keys, and any
 * member may propose a compaction. At most one proposal of each kind is pending.
 */
final class OwnProposals {
  /** The version of the v2 API that all members of a cluster speak. */
  private static final String CLUSTER_VERSION = "2.3.0";

  private final MemberIdentity identity;
  private final long timeoutNanos;
  private Pending introduction = Pending.NONE;
  private Pending sync = Pending.NONE;
  private Pending compaction = Pending.NONE;
  private Pending jump = Pending.NONE;
  private boolean published;

  /**
   * A pending proposal. It ends when the loop's own tree includes it, not when its outcome is
   * reported: until then, the same proposal would still seem to be due.
   */
  private static final class Pending implements Proposer {
    private static final Pending NONE = new Pending();

    static {
      NONE.failed = true;
    }

    /** Index of the proposal's entry once it is applied. Set on the key space's thread. */
    private volatile long appliedAt = Long.MAX_VALUE;

    private boolean failed;

    @Override
    public void applied(Outcome outcome, LogPosition position) {
      appliedAt = position.index();
    }

    @Override
    public void failed(Failure why) {
      failed = true;
    }

    private boolean isShownBy(MemberLoop.Applied now) {
      return appliedAt <= now.position().index();
    }

    private boolean isUnderWay(MemberLoop.Applied now) {
      return !failed && !isShownBy(now);
    }
  }

  OwnProposals(MemberIdentity identity, long timeoutNanos) {
    this.identity = identity;
    this.timeoutNanos = timeoutNanos;
  }

  VersionPolicy versions() {
    return identity.versions();
  }

  /** Returns the next startup proposal, if one is needed and none is pending. */
  Optional<Request.Propose> introduce(MemberLoop.Applied now, boolean leads, long nowNanos) {
    if (isIntroduced(now.tree()) || introduction.isUnderWay(now)) {
      return Optional.empty();
    }
    // A held member that joins learns the cluster's version only after it has first published.
    published |=
        introduction.isShownBy(now) && !versions().mayBeTooOld(identity.self(), now.tree());
    if (published && (!leads || !now.tree().clusterVersion().isEmpty())) {
      return Optional.empty();
    }
    introduction = new Pending();
    Command next =
        published
            ? new Command.SetClusterVersion(CLUSTER_VERSION)
            : new Command.Publish(
                identity.self(),
                identity.name(),
                identity.clientUrls(),
                versions().publishedIn(now.tree()));
    return Optional.of(propose(next, introduction, nowNanos));
  }

  /** Whether the member has published its attributes and the cluster version is set. */
  boolean isIntroduced(KeySpace tree) {
    return published && !tree.clusterVersion().isEmpty();
  }

  /**
   * Returns a Sync proposal if the tree needs one and none is pending. Call it only on the leader.
   */
  Optional<Request.Propose> sync(MemberLoop.Applied now, long clusterTime, long nowNanos) {
    return now.tree().wantsSync(clusterTime) ? anyEntry(now, nowNanos) : Optional.empty();
  }

  /**
   * Returns a Sync proposal unless one is pending. It is harmless at any time, and on any member.
   */
  Optional<Request.Propose> anyEntry(MemberLoop.Applied now, long nowNanos) {
    if (sync.isUnderWay(now)) {
      return Optional.empty();
    }
    sync = new Pending();
    return Optional.of(propose(new Command.Sync(), sync, nowNanos));
  }

  /** Whether the member has caught up since its start, and has no compaction pending. */
  boolean mayCompact(MemberLoop.Applied now) {
    return isIntroduced(now.tree()) && !compaction.isUnderWay(now);
  }

  /** Returns the proposal of a compaction. Call it only if {@link #mayCompact}. */
  Request.Propose compact(long revision, long nowNanos) {
    compaction = new Pending();
    return propose(new Command.AutoCompact(revision), compaction, nowNanos);
  }

  /**
   * Returns the proposal of a jump past the store index of a side that yields, if one is needed and
   * none is pending. Call it only on the leader.
   */
  Optional<Request.Propose> jumpPast(
      long passed, MemberLoop.Applied now, long wallMillis, long nowNanos) {
    OptionalLong distance = TakeoverRules.jumpPast(passed, now.tree(), wallMillis);
    if (distance.isEmpty()
        || jump.isUnderWay(now)
        || !isIntroduced(now.tree())
        || !now.tree().supports(CommandVersion.SKIP_INDEXES)) {
      return Optional.empty();
    }
    jump = new Pending();
    return Optional.of(propose(new Command.SkipIndexes(distance.getAsLong()), jump, nowNanos));
  }

  private Request.Propose propose(Command command, Pending pending, long nowNanos) {
    return new Request.Propose(CommandCodec.encode(command), nowNanos + timeoutNanos, pending);
  }
}
