package io.conclave.raft.member;

import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.tree.Command;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.KeySpaceBatch;
import io.conclave.raft.core.Bytes;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.peer.PeerMessage.LeaseResponse;
import java.util.List;

/** What a member is asked for within its own process. Deadlines are on its monotonic clock. */
public sealed interface Request {
  /** The member ends, and nothing was done. */
  default void failed(Failure why) {}

  /**
   * Replicate a command, or change the configuration of the cluster by one step, and tell the
   * outcome once this member has applied it. Forwarded to the leader where needed, and proposed
   * again only while it is certain that it can't have been committed. A change waits for an earlier
   * one that is under way.
   *
   * @param content a change adds a learner, removes a member or gives one other peer URLs; the
   *     leader itself promotes learners
   * @param deadlineNanos afterwards the outcome is unknown
   */
  record Propose(Proposal.Content content, long deadlineNanos, Proposer proposer)
      implements Request {
    /**
     * @param command encoded by the key space's command codec
     */
    public Propose(Bytes command, long deadlineNanos, Proposer proposer) {
      this(new Proposal.Command(command), deadlineNanos, proposer);
    }

    @Override
    public void failed(Failure why) {
      proposer.failed(why);
    }
  }

  /** Answer with a tree that holds every write acknowledged before now, anywhere. */
  record Read(long deadlineNanos, Reader reader) implements Request {
    @Override
    public void failed(Failure why) {
      reader.failed(why);
    }
  }

  /** Whoever waits for a linearizable read; told exactly once, on the member's thread. */
  interface Reader {
    /** {@code tree} has applied exactly up to {@code position}. */
    void applied(KeySpace tree, LogPosition position);

    void failed(Failure why);
  }

  /**
   * Renew leases, or ask the leader how long they last. Renewals also succeed while disks are full.
   * Only a cluster at {@link KeySpaceBatch#LEASE_CLOCK_VERSION} responds to the question.
   *
   * @param renews true to renew them, false to ask
   * @param leases at most {@link Command.KeepAlive#LEASES_MAX}
   */
  record Leases(boolean renews, List<Long> leases, long deadlineNanos, LeaseCaller caller)
      implements Request {
    @Override
    public void failed(Failure why) {
      caller.failed(why);
    }
  }

  /** Receives exactly one result of {@link Leases}, on the member's or the key space's thread. */
  interface LeaseCaller {
    void responded(LeaseResponse response);

    void failed(Failure why);
  }

  /**
   * Hand leadership over, if this member leads.
   *
   * @param to {@link MemberId#NONE} for whoever is most up to date
   * @param ended runs when another one leads, or when that is not to be had
   */
  record HandOver(MemberId to, long deadlineNanos, Runnable ended) implements Request {
    @Override
    public void failed(Failure why) {
      ended.run();
    }
  }

  /** Pekko Cluster can't reach this peer: ask it what became of all that was sent to it. */
  record PeerSilent(MemberId peer) implements Request {}

  /** A connection from another member broke, perhaps the leader's: find out soon. */
  record ConnectionLost() implements Request {}
}
