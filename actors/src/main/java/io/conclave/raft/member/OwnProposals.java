package io.conclave.raft.member;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.tree.Command;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.Outcome;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.Optional;

/**
 * What a member proposes of its own accord. At each start its name and client URLs, then, if it
 * leads and nobody has decided it yet, the version of the cluster (spec v2-cluster §7, v2-keys
 * §14); only then is it ready to serve, so that the first client write of a fresh member gets index
 * 4. And, as leader, the end of keys whose time has come. One of each at a time.
 */
final class OwnProposals {
  /** The version of the v2 API that all members of a cluster speak. */
  private static final String CLUSTER_VERSION = "2.3.0";

  private final MemberIdentity identity;
  private final long patienceNanos;
  private Pending introduction = Pending.NONE;
  private Pending sync = Pending.NONE;
  private boolean published;

  /**
   * One under way. It is over when the member's own tree shows it, not when it is told to be
   * applied: till then, what was due would seem to be due still.
   */
  private static final class Pending implements Proposer {
    private static final Pending NONE = new Pending();

    static {
      NONE.failed = true;
    }

    /** Set on the thread that applies. */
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

  OwnProposals(MemberIdentity identity, long patienceNanos) {
    this.identity = identity;
    this.patienceNanos = patienceNanos;
  }

  /** Goes on with the introduction, if it waits for nothing. */
  Optional<Request.Propose> introduce(MemberLoop.Applied now, boolean leads, long nowNanos) {
    if (isIntroduced(now.tree()) || introduction.isUnderWay(now)) {
      return Optional.empty();
    }
    published |= introduction.isShownBy(now);
    if (published && (!leads || !now.tree().clusterVersion().isEmpty())) {
      return Optional.empty();
    }
    introduction = new Pending();
    Command next =
        published
            ? new Command.SetClusterVersion(CLUSTER_VERSION)
            : new Command.Publish(
                identity.self(), identity.name(), identity.clientUrls(), CommandCodec.VERSION);
    return Optional.of(propose(next, introduction, nowNanos));
  }

  /** The member has introduced itself and the version is decided. */
  boolean isIntroduced(KeySpace tree) {
    return published && !tree.clusterVersion().isEmpty();
  }

  /** For a leader, if its tree wants one. */
  Optional<Request.Propose> sync(MemberLoop.Applied now, long clusterTime, long nowNanos) {
    if (sync.isUnderWay(now) || !now.tree().wantsSync(clusterTime)) {
      return Optional.empty();
    }
    sync = new Pending();
    return Optional.of(propose(new Command.Sync(), sync, nowNanos));
  }

  private Request.Propose propose(Command command, Pending pending, long nowNanos) {
    return new Request.Propose(CommandCodec.encode(command), nowNanos + patienceNanos, pending);
  }
}
