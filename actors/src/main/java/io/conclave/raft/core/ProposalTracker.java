package io.conclave.raft.core;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Tracks the proposals of this member's clients from their arrival to their response.
 *
 * <p>A proposal is held while there is no leader. Each attempt to append it has its own {@link
 * RequestId}, names the term of the intended leader and is sent once. Only that leader, in that
 * term, appends it. So an attempt certainly can't commit if it was refused, or if this member has
 * applied every entry up to one of a later term without finding it. Only then is the proposal
 * retried. Installing a snapshot skips entries, so the outcome of all earlier attempts becomes
 * unknown: the snapshot may contain them.
 *
 * <p>A follower whose link to the leader is slower than its clients can run out of memory if they
 * write values of megabytes.
 *
 * @param <R> the handle through which the caller responds to a client
 */
public final class ProposalTracker<R> {
  /** The reason for which a proposal got no outcome. */
  public sealed interface Failure {
    /** The cause while a member is starting. */
    String NOT_STARTED = "etcdserver: not started";

    /** The end of an error after which the outcome of a change of the members is unknown. */
    String CHANGE_UNKNOWN =
        "the change may still take effect, so check the member list when the cluster has a leader";

    /** The error text, in etcd's words where etcd has them (spec v2-keys §19). */
    String cause();

    /** The proposal may or may not have been applied, and may still be applied later. */
    record Unknown(boolean leaderChanged, boolean leaderLost) implements Failure {
      @Override
      public String cause() {
        return timedOut(leaderChanged, leaderLost);
      }
    }

    /** The proposal was not applied and won't be: no leader accepted it before its deadline. */
    record NotTaken(boolean leaderChanged, boolean leaderLost) implements Failure {
      @Override
      public String cause() {
        return timedOut(leaderChanged, leaderLost);
      }
    }

    /**
     * The request was not applied and won't be, because this member cannot serve. Its client is to
     * repeat it at another member.
     */
    record HandedBack() implements Failure {
      /** After this text, etcd's Go client repeats even a write (ADR 22). */
      @Override
      public String cause() {
        return "there is no connection available";
      }
    }

    /** The request was not applied and won't be: this member's disk was full until its deadline. */
    record DiskFull() implements Failure {
      @Override
      public String cause() {
        return Refusal.TIMED_OUT
            + ", because the disk of this member is full: use another member, or free space";
      }
    }

    /** The command was not proposed, for a reason that may be temporary. */
    record NotYet(String cause) implements Failure {}

    /** The request was not admitted, because too many are waiting at this member. */
    record Busy() implements Failure {
      @Override
      public String cause() {
        return Refusal.OVERLOADED.cause();
      }
    }

    /** The command was not proposed, because the data that it would add does not fit in memory. */
    record NoRoom(String cause) implements Failure {}

    /** The member is stopping. The proposal may or may not have been applied, and may still be. */
    record Stopped() implements Failure {
      @Override
      public String cause() {
        return "etcdserver: server stopped";
      }
    }

    /** The proposal was refused. It was not applied and won't be. */
    record Refused(Refusal why) implements Failure {
      @Override
      public String cause() {
        return why.cause();
      }
    }

    private static String timedOut(boolean leaderChanged, boolean leaderLost) {
      if (leaderChanged) {
        return Refusal.TIMED_OUT + ", possibly due to previous leader failure";
      }
      return Refusal.TIMED_OUT + (leaderLost ? ", possibly due to connection lost" : "");
    }
  }

  /** A proposal that ended without an outcome. */
  public record Failed<R>(R reply, Failure failure) {}

  /** An entry to apply, with its reply handle if a client of this member waits for the outcome. */
  public record Attached<R>(LogEntry entry, Optional<R> reply) {}

  private static final class Pending<R> {
    final Proposal.Content content;
    final R reply;
    final long deadlineNanos;
    long attemptTerm;
    boolean leaderChanged;
    boolean leaderLost;

    /** Whether the proposal arrived while there was no leader, or has been attempted before. */
    boolean waited;

    Pending(Proposal.Content content, R reply, long deadlineNanos) {
      this.content = content;
      this.reply = reply;
      this.deadlineNanos = deadlineNanos;
    }

    long bytes() {
      return content.length();
    }
  }

  private final MemberId self;
  private final long bootNonce;
  private final long pendingBytesMax;
  private final List<Pending<R>> held = new ArrayList<>();
  private final List<Pending<R>> parked = new ArrayList<>();
  private final Map<RequestId, Pending<R>> attempted = new LinkedHashMap<>();
  private long pendingBytes;

  /**
   * Total size of timed-out attempts. If the link to the leader is slow, their messages are still
   * in a send queue, which has no limit of its own.
   */
  private long overdueBytes;

  /**
   * Counter of the newest attempt that may have timed out. Once an attempt at least this new has
   * reached the leader, all timed-out ones have left the send queue.
   */
  private long overdueUpTo;

  private long nextCounter = 1;
  private long term;
  private long ledTerm;
  private MemberId leader = MemberId.NONE;

  /**
   * @param bootNonce differs at each start, so that entries of an earlier boot never match
   * @param pendingBytesMax limit on the total size of pending commands; a larger command is
   *     accepted if nothing else is pending
   */
  public ProposalTracker(MemberId self, long bootNonce, long pendingBytesMax) {
    this.self = self;
    this.bootNonce = bootNonce;
    this.pendingBytesMax = pendingBytesMax;
  }

  /** Accepts a proposal. Returns false if it would exceed the limit on pending bytes. */
  public boolean propose(Proposal.Content content, R reply, long deadlineNanos) {
    long bytes = pendingBytes + overdueBytes + content.length();
    if (bytes > pendingBytesMax && size() > 0) {
      return false;
    }
    proposeBeyondLimit(content, reply, deadlineNanos);
    return true;
  }

  /** Accepts a proposal however many bytes are pending. */
  public void proposeBeyondLimit(Proposal.Content content, R reply, long deadlineNanos) {
    Pending<R> pending = new Pending<>(content, reply, deadlineNanos);
    pendingBytes += pending.bytes();
    pending.waited = leader.isNone();
    held.add(pending);
  }

  /**
   * Drops the proposals that have waited for a leader while their clients gave up. Call it before
   * {@link #attempts}. A new proposal always gets its first attempt, because an HTTP client may
   * close its sending side and still expect the response.
   */
  public List<Failed<R>> dropAbandoned(Predicate<R> isAbandoned) {
    if (leader.isNone() || held.isEmpty()) {
      return List.of();
    }
    List<Failed<R>> failed = new ArrayList<>();
    dropNotTaken(held, pending -> pending.waited && isAbandoned.test(pending.reply), failed);
    return failed;
  }

  /**
   * Starts an attempt for each held proposal, if there is a leader, and returns the inputs for the
   * core. Call it after each change and on each tick.
   */
  public List<Input> attempts() {
    if (leader.isNone() || held.isEmpty()) {
      return List.of();
    }
    List<Input> attempts = new ArrayList<>(held.size());
    for (Pending<R> pending : held) {
      RequestId id = new RequestId(self, bootNonce, nextCounter++);
      pending.attemptTerm = term;
      attempted.put(id, pending);
      pending.waited = true;
      attempts.add(new Input.Propose(term, new Proposal(id, pending.content)));
    }
    held.clear();
    return attempts;
  }

  public void roleChanged(Effect.RoleChanged change) {
    boolean lost = change.leader().isNone();
    boolean changed = change.term() != ledTerm && !lost;
    ledTerm = lost ? ledTerm : change.term();
    term = change.term();
    leader = change.leader();
    for (Pending<R> pending : attempted.values()) {
      pending.leaderLost |= lost;
      pending.leaderChanged |= changed;
    }
    if (lost || changed) {
      held.forEach(pending -> pending.waited = true);
    }
    if (changed) {
      overdueBytes = 0;
      retry();
    }
  }

  /**
   * Handles an attempt that will never be appended. If the refusal is permanent, returns the
   * failure. Otherwise the proposal is retried with the next leader, which may be known already, or
   * after {@link #retry}.
   */
  public Optional<Failed<R>> refused(Effect.ProposalRefused refused) {
    arrived(refused.id());
    Pending<R> pending = attempted.remove(refused.id());
    if (pending != null && !refused.why().isTemporary()) {
      return Optional.of(fail(pending, new Failure.Refused(refused.why())));
    }
    if (pending != null) {
      (pending.attemptTerm == term ? parked : held).add(pending);
    }
    return Optional.empty();
  }

  private void arrived(RequestId attempt) {
    if (attempt.counter() >= overdueUpTo
        && attempt.origin().equals(self)
        && attempt.bootNonce() == bootNonce) {
      overdueBytes = 0;
    }
  }

  /** Keeps the chosen proposals from their next attempt until {@link #retry}. */
  public void postpone(Predicate<R> chosen) {
    if (!leader.isNone()) {
      held.removeIf(pending -> chosen.test(pending.reply) && park(pending));
    }
  }

  private boolean park(Pending<R> pending) {
    pending.waited = true;
    return parked.add(pending);
  }

  /** Removes and returns those chosen proposals of which no attempt can still be applied. */
  public List<R> withdraw(Predicate<R> chosen) {
    List<Failed<R>> failed = new ArrayList<>();
    dropNotTaken(held, pending -> chosen.test(pending.reply), failed);
    dropNotTaken(parked, pending -> chosen.test(pending.reply), failed);
    return failed.stream().map(Failed::reply).toList();
  }

  /** Allows refused proposals to be retried with the same leader. Call it periodically. */
  public void retry() {
    held.addAll(parked);
    parked.clear();
  }

  /** Pairs these entries, which are the next to apply, with the replies that wait for them. */
  public List<Attached<R>> attachReplies(List<LogEntry> entries) {
    List<Attached<R>> attached = new ArrayList<>(entries.size());
    long newest = 0;
    for (LogEntry entry : entries) {
      if (entry.term() > newest) {
        newest = entry.term();
        holdAgainBefore(newest);
      }
      arrived(entry.requestId());
      Pending<R> pending = attempted.remove(entry.requestId());
      if (pending != null) {
        pendingBytes -= pending.bytes();
      }
      attached.add(
          new Attached<>(entry, pending == null ? Optional.empty() : Optional.of(pending.reply)));
    }
    return attached;
  }

  /**
   * Requeues the attempts of terms before {@code later}, which can't commit once an entry of that
   * term has.
   */
  private void holdAgainBefore(long later) {
    for (Iterator<Pending<R>> each = attempted.values().iterator(); each.hasNext(); ) {
      Pending<R> pending = each.next();
      if (pending.attemptTerm < later) {
        held.add(pending);
        each.remove();
      }
    }
  }

  /**
   * Fails all attempts with an unknown outcome, because the installed snapshot may contain them.
   */
  public List<Failed<R>> snapshotInstalled() {
    List<Failed<R>> failed = new ArrayList<>();
    for (Pending<R> pending : attempted.values()) {
      failed.add(fail(pending, new Failure.Unknown(pending.leaderChanged, pending.leaderLost)));
    }
    attempted.clear();
    return failed;
  }

  /** Removes and returns the proposals whose deadline has passed. */
  public List<Failed<R>> expire(long nowNanos) {
    List<Failed<R>> failed = new ArrayList<>();
    Predicate<Pending<R>> isLate = pending -> nowNanos - pending.deadlineNanos >= 0;
    dropNotTaken(held, isLate, failed);
    dropNotTaken(parked, isLate, failed);
    for (Iterator<Pending<R>> each = attempted.values().iterator(); each.hasNext(); ) {
      Pending<R> pending = each.next();
      if (nowNanos - pending.deadlineNanos >= 0) {
        each.remove();
        failed.add(fail(pending, new Failure.Unknown(pending.leaderChanged, pending.leaderLost)));
        overdueBytes += pending.bytes();
        overdueUpTo = nextCounter - 1;
      }
    }
    return failed;
  }

  private void dropNotTaken(
      List<Pending<R>> waiting, Predicate<Pending<R>> shouldDrop, List<Failed<R>> failed) {
    waiting.removeIf(pending ->
        shouldDrop.test(pending)
            && failed.add(
                fail(pending, new Failure.NotTaken(pending.leaderChanged, pending.leaderLost))));
  }

  private Failed<R> fail(Pending<R> pending, Failure failure) {
    pendingBytes -= pending.bytes();
    return new Failed<>(pending.reply, failure);
  }

  /** Removes all proposals because this member is stopping. Attempted ones may still be applied. */
  public List<R> abandon() {
    List<R> all = new ArrayList<>(size());
    held.forEach(pending -> all.add(pending.reply));
    parked.forEach(pending -> all.add(pending.reply));
    attempted.values().forEach(pending -> all.add(pending.reply));
    held.clear();
    parked.clear();
    attempted.clear();
    pendingBytes = 0;
    return all;
  }

  /** Number of pending proposals. */
  public int size() {
    return held.size() + parked.size() + attempted.size();
  }
}
