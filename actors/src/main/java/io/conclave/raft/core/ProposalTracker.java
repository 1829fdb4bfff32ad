package io.conclave.raft.core;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The proposals of this member's clients, from their arrival to the answer.
 *
 * <p>A proposal is held while there is no leader. Each attempt to have it appended has a {@link
 * RequestId} of its own, names the term of the leader it is meant for and is made once; only that
 * leader, in that term, appends it. So it is certain that an attempt can't commit any more when it
 * was refused, or when this member has applied, one by one, all entries up to one of a later term
 * without meeting it. Only then is it tried again. Installing a snapshot breaks that chain:
 * everything attempted before is unknown then, because the snapshot may contain it.
 *
 * <p>A follower whose link to the leader is slower than its clients can run out of memory if they
 * write values of megabytes.
 *
 * @param <R> whom to answer
 */
public final class ProposalTracker<R> {
  /** Why a proposal got no outcome. */
  public sealed interface Failure {
    /** In etcd's words where it has some (spec v2-keys §19). */
    String cause();

    /** It may or may not have been applied, or be applied later. */
    record Unknown(boolean leaderChanged, boolean leaderLost) implements Failure {
      @Override
      public String cause() {
        return timedOut(leaderChanged, leaderLost);
      }
    }

    /** It was not applied and won't be: nobody took it until its deadline. */
    record NotTaken(boolean leaderChanged, boolean leaderLost) implements Failure {
      @Override
      public String cause() {
        return timedOut(leaderChanged, leaderLost);
      }
    }

    /** It was not proposed, for this reason, which may pass. */
    record NotYet(String cause) implements Failure {}

    /** It was not proposed: what it would add has no room in memory. */
    record NoRoom(String cause) implements Failure {}

    /** The member stops; it may or may not have been applied, or be applied later. */
    record Stopped() implements Failure {
      @Override
      public String cause() {
        return "etcdserver: server stopped";
      }
    }

    /** It was not applied and won't be. */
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

  /** A proposal that is over without an outcome. */
  public record Failed<R>(R reply, Failure failure) {}

  /** An entry to apply and whom to tell its outcome, if somebody waits for it here. */
  public record Attached<R>(LogEntry entry, Optional<R> reply) {}

  private static final class Pending<R> {
    final Proposal.Content content;
    final R reply;
    final long deadlineNanos;
    long attemptTerm;
    boolean leaderChanged;
    boolean leaderLost;

    /** It was not attempted at once, or has to be attempted again. */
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
   * Of attempts that nobody waits for any more. While the way to the leader is slow their messages
   * are still here, in a queue that has no limit of its own.
   */
  private long overdueBytes;

  /** The newest attempt that may be among them: when one as new has arrived, all have. */
  private long overdueUpTo;

  private long nextCounter = 1;
  private long term;
  private long ledTerm;
  private MemberId leader = MemberId.NONE;

  /**
   * @param bootNonce different at each start, so that no entry of an earlier one matches
   * @param pendingBytesMax of commands waiting at the same time; a single larger one passes
   */
  public ProposalTracker(MemberId self, long bootNonce, long pendingBytesMax) {
    this.self = self;
    this.bootNonce = bootNonce;
    this.pendingBytesMax = pendingBytesMax;
  }

  /** Takes a proposal; false if too much waits already. */
  public boolean propose(Proposal.Content content, R reply, long deadlineNanos) {
    Pending<R> pending = new Pending<>(content, reply, deadlineNanos);
    long bytes = pendingBytes + overdueBytes + pending.bytes();
    if (bytes > pendingBytesMax && size() > 0) {
      return false;
    }
    pendingBytes += pending.bytes();
    pending.waited = leader.isNone();
    held.add(pending);
    return true;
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
    List<Failed<R>> over = new ArrayList<>();
    dropNotTaken(held, pending -> pending.waited && isAbandoned.test(pending.reply), over);
    return over;
  }

  /** What to step the core with now; call it after each change and on each tick. */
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
    if (changed) {
      overdueBytes = 0;
      retry();
    }
  }

  /**
   * An attempt that will never be appended: tried again with the next leader, who may lead already,
   * or after {@link #retry}, or over if that would not help.
   */
  public Optional<Failed<R>> refused(Effect.ProposalRefused refused) {
    arrived(refused.id());
    Pending<R> pending = attempted.remove(refused.id());
    if (pending != null && !refused.why().passes()) {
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

  /** Lets refused proposals be tried again with the same leader; call it now and then. */
  public void retry() {
    held.addAll(parked);
    parked.clear();
  }

  /** Finds who waits for these entries, which are the next to apply. */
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

  /** An entry of {@code later} follows: what was meant for an earlier term can't commit. */
  private void holdAgainBefore(long later) {
    for (Iterator<Pending<R>> each = attempted.values().iterator(); each.hasNext(); ) {
      Pending<R> pending = each.next();
      if (pending.attemptTerm < later) {
        held.add(pending);
        each.remove();
      }
    }
  }

  /** A snapshot replaced the tree: whatever was attempted may be in it, and is over. */
  public List<Failed<R>> snapshotInstalled() {
    List<Failed<R>> over = new ArrayList<>();
    for (Pending<R> pending : attempted.values()) {
      over.add(fail(pending, new Failure.Unknown(pending.leaderChanged, pending.leaderLost)));
    }
    attempted.clear();
    return over;
  }

  /** Proposals that are over because their deadline has passed. */
  public List<Failed<R>> expire(long nowNanos) {
    List<Failed<R>> over = new ArrayList<>();
    Predicate<Pending<R>> isLate = pending -> nowNanos - pending.deadlineNanos >= 0;
    dropNotTaken(held, isLate, over);
    dropNotTaken(parked, isLate, over);
    for (Iterator<Pending<R>> each = attempted.values().iterator(); each.hasNext(); ) {
      Pending<R> pending = each.next();
      if (nowNanos - pending.deadlineNanos >= 0) {
        each.remove();
        over.add(fail(pending, new Failure.Unknown(pending.leaderChanged, pending.leaderLost)));
        overdueBytes += pending.bytes();
        overdueUpTo = nextCounter - 1;
      }
    }
    return over;
  }

  private void dropNotTaken(
      List<Pending<R>> waiting, Predicate<Pending<R>> isOver, List<Failed<R>> over) {
    waiting.removeIf(
        pending ->
            isOver.test(pending)
                && over.add(
                    fail(
                        pending, new Failure.NotTaken(pending.leaderChanged, pending.leaderLost))));
  }

  private Failed<R> fail(Pending<R> pending, Failure failure) {
    pendingBytes -= pending.bytes();
    return new Failed<>(pending.reply, failure);
  }

  /** Gives up everything, because this member stops; whatever was attempted may be applied. */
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

  /** Proposals waiting now. */
  public int size() {
    return held.size() + parked.size() + attempted.size();
  }
}
