package io.conclave.member.loop;

import io.conclave.base.Bytes;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.member.recovery.Conflict;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A request to the member from within its own process. Deadlines are on its monotonic clock. */
public sealed interface Request {
  /** Fails this request without processing it, for example because the member is stopping. */
  default void failed(Failure why) {}

  /**
   * Replicates a command or a single-step configuration change, and reports the outcome once this
   * member has applied it. It is forwarded to the leader if necessary, and proposed again only if
   * it certainly can't have been committed. A change waits for an earlier one that is in progress.
   *
   * @param content a command, or a change that adds or promotes a learner, removes a member or
   *     replaces its peer URLs
   * @param deadlineNanos the time at which the request fails, possibly with an unknown outcome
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

  /** Requests a tree that holds every write that any member has acknowledged before now. */
  record Read(long deadlineNanos, Reader reader) implements Request {
    @Override
    public void failed(Failure why) {
      reader.failed(why);
    }
  }

  /** Receives the result of a linearizable read, exactly once, on the member's thread. */
  interface Reader {
    /** {@code tree} has applied exactly up to {@code position}. */
    void applied(KeySpace tree, LogPosition position);

    void failed(Failure why);

    /** See {@link Proposer#repeatsElsewhere}. */
    default boolean repeatsElsewhere() {
      return false;
    }

    /** Whether only an error, and not its own timeout, makes the client try another member. */
    default boolean movesAfterError() {
      return false;
    }
  }

  /**
   * Renew leases, or ask the leader how long they last. Renewals also succeed while disks are full.
   * Only a cluster at {@link CommandVersion#LEASE_CLOCK} responds to the question.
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
   * Transfers leadership, if this member leads.
   *
   * @param to the target, or {@link MemberId#NONE} for an up-to-date voter, preferably a fit one
   * @param ended runs when another member leads, or when the transfer is impossible or has timed
   *     out
   */
  record HandOver(MemberId to, long deadlineNanos, Runnable ended) implements Request {
    HandOver endingBy(long nanos) {
      return nanos - deadlineNanos < 0 ? new HandOver(to, nanos, ended) : this;
    }

    @Override
    public void failed(Failure why) {
      ended.run();
    }
  }

  /**
   * The member is about to stop, and may save a snapshot to shorten its next start.
   *
   * @param ended runs when no such snapshot is left to wait for
   */
  record PrepareStop(Runnable ended) implements Request {
    @Override
    public void failed(Failure why) {
      ended.run();
    }
  }

  /** Pekko Cluster can't reach this peer, so a leader should probe it. */
  record PeerSilent(MemberId peer) implements Request {}

  /** A connection from another member broke. The member should check that its leader is alive. */
  record ConnectionLost() implements Request {}

  /** A refused member with these writes waits to join again. */
  record FoundConflict(Conflict conflict) implements Request {}

  /** A member that has removed this one runs at this peer address. */
  record FoundRival(String address) implements Request {}

  /** No leader has an entry for this member. It ends if it is still waiting for its log. */
  record Abandoned() implements Request {}

  /**
   * The operator gives up the writes of the chosen open conflicts.
   *
   * @param ended receives these conflicts, or nothing if the member does not run
   */
  record GiveUp(Predicate<Conflict> chosen, Consumer<Optional<List<Conflict>>> ended)
      implements Request {
    @Override
    public void failed(Failure why) {
      ended.accept(Optional.empty());
    }
  }

  /**
   * Makes a member that knows no leader ask for votes now instead of after its election timeout.
   * Only tests send this request.
   */
  record Campaign() implements Request {}

  /**
   * Advances cluster time at once, as if the cluster had run until then. A member ignores it unless
   * it leads and has confirmed its term, so the sender repeats it. Only tests send this request.
   *
   * @param clusterTime the time to reach, in milliseconds
   */
  record SkipTime(long clusterTime) implements Request {}
}
