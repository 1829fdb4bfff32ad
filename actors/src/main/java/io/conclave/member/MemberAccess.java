package io.conclave.member;

import io.conclave.base.Bytes;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.member.recovery.Conflict;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The entry point through which the API gateways send requests to the member. It counts pending
 * requests, and refuses new ones at once above the limits. It outlives the member: pending requests
 * fail when the member stops, and after a restart of the Raft subtree new ones go to its successor.
 *
 * <p>Thread-safe. Every request completes, at the latest shortly after its deadline, unless its
 * command is being applied at that moment or the member's thread is stalled. It completes on the
 * key space's or the member's thread, which callbacks must not block.
 */
public final class MemberAccess {
  /** Cause of a refusal: the limits are reached. */
  public static final String TOO_MANY_REQUESTS = new Failure.Refused(Refusal.OVERLOADED).cause();

  /** Cause of a refusal: the Raft subtree is starting, or starting again. */
  public static final String STARTING = Failure.NOT_STARTED;

  private static final Optional<Failure> TOO_MANY = Optional.of(new Failure.Busy());

  /**
   * Limits on pending requests.
   *
   * @param proposalsMax number of proposals that wait for their outcome
   * @param proposalBytesMax total size of their commands; a larger command is accepted if no other
   *     is pending
   * @param readsMax number of pending linearizable reads
   */
  public record Limits(int proposalsMax, long proposalBytesMax, int readsMax) {}

  private final Limits limits;
  private final LongAdder failedReads = new LongAdder();
  private volatile Session session = Session.ended(new Failure.NotYet(STARTING));

  public MemberAccess(Limits limits) {
    this.limits = limits;
  }

  public Limits limits() {
    return limits;
  }

  /**
   * Replicates and applies a command; see {@link Request.Propose}.
   *
   * @param command the encoded command
   * @param deadlineNanos the deadline, on {@link System#nanoTime}'s scale
   */
  public CompletionStage<MemberReply<Outcome>> propose(Bytes command, long deadlineNanos) {
    return propose(command, deadlineNanos, Requester.PATIENT);
  }

  /** Like {@link #propose(Bytes, long)}, for a client that may give up or go elsewhere. */
  public CompletionStage<MemberReply<Outcome>> propose(
      Bytes command, long deadlineNanos, Requester from) {
    return propose(new Proposal.Command(command), deadlineNanos, from);
  }

  /**
   * Proposes a configuration change that may ask the leader for the strict check; see {@link
   * Request.Propose}.
   */
  public CompletionStage<MemberReply<Outcome>> change(
      Proposal.Change change, long deadlineNanos, Requester from) {
    return propose(change, deadlineNanos, from);
  }

  private CompletionStage<MemberReply<Outcome>> propose(
      Proposal.Content content, long deadlineNanos, Requester from) {
    Session now = session;
    int bytes = content.length();
    ProposalReply reply = new ProposalReply(() -> now.releaseProposal(bytes), from);
    now.admitProposal(bytes, limits)
        .ifPresentOrElse(
            reply::failed, () -> now.send(new Request.Propose(content, deadlineNanos, reply)));
    return reply;
  }

  /** A linearizable read; see {@link Request.Read}. */
  public CompletionStage<MemberReply<KeySpace>> read(long deadlineNanos) {
    return read(deadlineNanos, Requester.PATIENT);
  }

  /** Like {@link #read(long)}, for a client that may go elsewhere. */
  public CompletionStage<MemberReply<KeySpace>> read(long deadlineNanos, Requester from) {
    Session now = session;
    ReadReply reply = new ReadReply(now.reads::decrementAndGet, from);
    now.admitRead(limits)
        .ifPresentOrElse(reply::failed, () -> now.send(new Request.Read(deadlineNanos, reply)));
    return reply;
  }

  /**
   * Renews leases; see {@link Request.Leases}. Load does not refuse a renewal, so the caller must
   * limit how many are under way.
   */
  public CompletionStage<MemberReply<LeaseResponse>> renew(List<Long> leases, long deadlineNanos) {
    Session now = session;
    LeaseReply reply = new LeaseReply(() -> {});
    now.refusal.ifPresentOrElse(
        reply::failed, () -> now.send(new Request.Leases(true, leases, deadlineNanos, reply)));
    return reply;
  }

  /** Asks the leader how long a lease lasts; see {@link Request.Leases}. It counts as a read. */
  public CompletionStage<MemberReply<LeaseResponse>> timeToLive(long lease, long deadlineNanos) {
    Session now = session;
    LeaseReply reply = new LeaseReply(now.reads::decrementAndGet);
    Request request = new Request.Leases(false, List.of(lease), deadlineNanos, reply);
    now.admitRead(limits).ifPresentOrElse(reply::failed, () -> now.send(request));
    return reply;
  }

  /**
   * Transfers leadership, if this member leads; see {@link Request.HandOver}.
   *
   * @return completes when another member leads, or at the deadline at the latest
   */
  public CompletionStage<Void> handOver(MemberId to, long deadlineNanos) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    session.send(new Request.HandOver(to, deadlineNanos, () -> ended.complete(null)));
    return ended;
  }

  /** See {@link Request.PrepareStop}. The caller must limit the wait. */
  public CompletableFuture<Void> prepareStop() {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    session.send(new Request.PrepareStop(() -> ended.complete(null)));
    return ended;
  }

  /**
   * Reports that a connection from some peer has closed. Unless the leader sends something within
   * two heartbeat intervals, the member then campaigns without waiting for its election timeout.
   */
  public void connectionLost() {
    session.send(new Request.ConnectionLost());
  }

  /**
   * Reports that Pekko Cluster can't reach this peer. It is only a hint to probe the peer; no vote
   * depends on it.
   */
  public void peerSilent(MemberId peer) {
    session.send(new Request.PeerSilent(peer));
  }

  /** See {@link Request.FoundConflict}. */
  public void found(Conflict conflict) {
    session.send(new Request.FoundConflict(conflict));
  }

  /** See {@link Request.FoundRival}. */
  public void foundRival(String address) {
    session.send(new Request.FoundRival(address));
  }

  /** See {@link Request.Abandoned}. */
  public void abandoned() {
    session.send(new Request.Abandoned());
  }

  /** See {@link Request.GiveUp}. */
  public CompletionStage<Optional<List<Conflict>>> giveUp(Predicate<Conflict> chosen) {
    var ended = new CompletableFuture<Optional<List<Conflict>>>();
    session.send(new Request.GiveUp(chosen, ended::complete));
    return ended;
  }

  /** For tests; see {@link Request.Campaign}. */
  public void campaign() {
    session.send(new Request.Campaign());
  }

  /** For tests; see {@link Request.SkipTime}. */
  public void skipTime(long clusterTime) {
    session.send(new Request.SkipTime(clusterTime));
  }

  /** Number of proposals that wait for their outcome. */
  public int proposals() {
    return session.proposals.get();
  }

  /** Bytes of the commands that wait for their outcome. */
  public long proposalBytes() {
    return session.proposalBytes.get();
  }

  /** Number of pending linearizable reads. */
  public int reads() {
    return session.reads.get();
  }

  /** Number of linearizable reads that were refused or have failed. */
  public long failedReads() {
    return failedReads.sum();
  }

  /**
   * Starts a session for a newly started member, with all counts at zero.
   *
   * @param wake makes the member call {@link Session#takeAll} soon
   */
  Session connect(Runnable wake) {
    Session next = new Session(wake, Optional.empty());
    session = next;
    return next;
  }

  /** Ends the session. Requests are refused with {@code why} until the next {@link #connect}. */
  void disconnect(Failure why) {
    Session last = session;
    session = Session.ended(why);
    last.end();
  }

  /**
   * The future of a pending request. It releases the request's share of the limits before it
   * completes, and ignores a second result.
   */
  private abstract static class PendingReply<T> extends CompletableFuture<MemberReply<T>> {
    private final Runnable release;
    final Requester from;

    private PendingReply(Runnable release, Requester from) {
      this.release = release;
      this.from = from;
    }

    public boolean repeatsElsewhere() {
      return from.repeatsElsewhere().getAsBoolean();
    }

    public void applied(T result, LogPosition position) {
      finish(new MemberReply.Done<>(result, position));
    }

    public void failed(Failure why) {
      finish(new MemberReply.Failed<>(why));
    }

    private void finish(MemberReply<T> reply) {
      if (!isDone()) {
        release.run();
        complete(reply);
      }
    }
  }

  private static final class ProposalReply extends PendingReply<Outcome> implements Proposer {
    private ProposalReply(Runnable release, Requester from) {
      super(release, from);
    }

    @Override
    public boolean isAbandoned() {
      return from.hasGone().getAsBoolean();
    }
  }

  private final class ReadReply extends PendingReply<KeySpace> implements Request.Reader {
    private final boolean movesAfterError;

    private ReadReply(Runnable release, Requester from) {
      super(release, from);
      this.movesAfterError = from.movesAfterError();
    }

    @Override
    public boolean movesAfterError() {
      return movesAfterError;
    }

    @Override
    public void failed(Failure why) {
      if (!isDone()) {
        failedReads.increment();
      }
      super.failed(why);
    }
  }

  private static final class LeaseReply extends PendingReply<LeaseResponse>
      implements Request.LeaseCaller {
    private LeaseReply(Runnable release) {
      super(release, Requester.PATIENT);
    }

    /** The response belongs to no entry of this member's log. */
    @Override
    public void responded(LeaseResponse response) {
      applied(response, LogPosition.ORIGIN);
    }
  }

  /** The request queue and the pending counts for one start of the member. */
  static final class Session {
    /**
     * Maximum number of requests in one {@link #takeAll}, so that the member handles other messages
     * in between.
     */
    private static final int BATCH_MAX = 64;

    private final Runnable wake;
    private final Queue<Request> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean woken = new AtomicBoolean();
    private final AtomicInteger proposals = new AtomicInteger();
    private final AtomicLong proposalBytes = new AtomicLong();
    private final AtomicInteger reads = new AtomicInteger();

    /**
     * The reason for which this session refuses all requests; empty for the session of a started
     * member.
     */
    private final Optional<Failure> refusal;

    private volatile boolean ended;

    private Session(Runnable wake, Optional<Failure> refusal) {
      this.wake = wake;
      this.refusal = refusal;
      this.ended = refusal.isPresent();
    }

    private static Session ended(Failure why) {
      return new Session(() -> {}, Optional.of(why));
    }

    /**
     * Counts a proposal and returns why it is refused, if it is. A refused one must be released
     * too.
     */
    private Optional<Failure> admitProposal(int bytes, Limits limits) {
      int waitingNow = proposals.incrementAndGet();
      long waitingBytes = proposalBytes.addAndGet(bytes);
      return refusal(
          waitingNow > limits.proposalsMax()
              || waitingBytes > limits.proposalBytesMax() && waitingBytes > bytes);
    }

    private void releaseProposal(int bytes) {
      proposals.decrementAndGet();
      proposalBytes.addAndGet(-bytes);
    }

    private Optional<Failure> admitRead(Limits limits) {
      return refusal(reads.incrementAndGet() > limits.readsMax());
    }

    private Optional<Failure> refusal(boolean isFull) {
      return refusal.or(() -> isFull ? TOO_MANY : Optional.empty());
    }

    private void send(Request request) {
      waiting.add(request);
      if (ended) {
        end();
      } else if (!woken.getAndSet(true)) {
        wake.run();
      }
    }

    /**
     * Passes a batch of queued requests to the member, in order. Another thread may end the session
     * meanwhile.
     */
    void takeAll(Consumer<Request> member) {
      woken.set(false);
      for (int taken = 0; taken < BATCH_MAX; taken++) {
        Request next = waiting.poll();
        if (next == null) {
          return;
        }
        try {
          member.accept(next);
        } catch (RuntimeException | Error failure) {
          next.failed(new Failure.Stopped()); // the member stops, and may not have registered it
          throw failure;
        }
      }
      if (!woken.getAndSet(true)) {
        wake.run();
      }
    }

    /** Fails all queued requests, because the member has stopped. */
    private void end() {
      ended = true;
      for (Request left = waiting.poll(); left != null; left = waiting.poll()) {
        left.failed(new Failure.Stopped());
      }
    }
  }
}
