package io.conclave.raft.core;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Holds this member's linearizable reads until its tree may serve them. A read first waits for the
 * leader to confirm a read index, and then until that index is applied locally.
 *
 * <p>One numbered ReadIndex request covers all reads that arrived since the previous one. Its
 * response is valid for every read registered before the request. So any later request makes up for
 * a lost one, and retrying is harmless.
 *
 * @param <R> the handle through which the caller responds to a client
 */
public final class ReadBarrier<R> {
  /**
   * Low bits of a request number, which count within one boot: enough for 10,000 requests a second
   * for three years.
   */
  private static final int REQUEST_NUMBER_BITS = 40;

  /**
   * @param requestNumber number of the first ReadIndex request that covers this read
   */
  private record Waiting<R>(R reply, long deadlineNanos, long requestNumber, long ordinal) {}

  private record Confirmed<R>(long index, Waiting<R> read) {}

  private final Deque<Waiting<R>> unconfirmed = new ArrayDeque<>();
  private final Deque<Confirmed<R>> confirmed = new ArrayDeque<>();
  private boolean leaderKnown;
  private boolean due;
  private long nextRequestNumber;
  private long applied;
  private long registered;

  /**
   * @param boot the start counter, which forms the high bits of request numbers. A late response to
   *     a request of an earlier boot therefore covers no read of this one
   */
  public ReadBarrier(long boot, long applied) {
    this.nextRequestNumber = boot << REQUEST_NUMBER_BITS;
    this.applied = applied;
  }

  public void register(R reply, long deadlineNanos) {
    unconfirmed.add(new Waiting<>(reply, deadlineNanos, nextRequestNumber, registered++));
    due = true;
  }

  /** Returns the next ReadIndex request for the core, if one is due and a leader is known. */
  public Optional<Input> nextRequest() {
    if (!due || !leaderKnown) {
      return Optional.empty();
    }
    due = false;
    return Optional.of(new Input.ReadIndex(nextRequestNumber++));
  }

  /** Schedules another request if a read still waits for its index. Call it periodically. */
  public void retry() {
    due = !unconfirmed.isEmpty();
  }

  public void roleChanged(Effect.RoleChanged change) {
    leaderKnown = !change.leader().isNone();
    retry();
  }

  public void confirmed(Effect.ReadConfirmed confirmation) {
    while (!unconfirmed.isEmpty()
        && unconfirmed.peek().requestNumber() <= confirmation.question()) {
      confirmed.add(new Confirmed<>(confirmation.index(), unconfirmed.poll()));
    }
  }

  /** Records that all entries up to {@code index} are applied. */
  public void applied(long index) {
    applied = Math.max(applied, index);
  }

  /** Removes and returns the reads that the applied tree may serve now. */
  public List<R> ready() {
    List<R> ready = new ArrayList<>();
    while (!confirmed.isEmpty() && confirmed.peek().index() <= applied) {
      ready.add(confirmed.poll().read().reply());
    }
    return ready;
  }

  /**
   * Removes and returns the chosen reads that wait for entries after {@code index}. Used when this
   * member accepts no more entries.
   */
  public List<R> abandonAfter(long index, Predicate<R> chosen) {
    return takeConfirmed(read -> read.index() > index && chosen.test(read.read().reply()));
  }

  /** Removes and returns the reads whose deadline has passed. */
  public List<R> expire(long nowNanos) {
    return take(read -> nowNanos - read.deadlineNanos() >= 0);
  }

  /** Returns the number of reads that have been registered, for {@link #withdraw}. */
  public long registered() {
    return registered;
  }

  /**
   * Removes and returns the chosen ones among the first {@code count} reads, if they still wait.
   */
  public List<R> withdraw(long count, Predicate<R> chosen) {
    return take(read -> read.ordinal() < count && chosen.test(read.reply()));
  }

  private List<R> take(Predicate<Waiting<R>> chosen) {
    List<R> taken = takeConfirmed(read -> chosen.test(read.read()));
    for (Iterator<Waiting<R>> each = unconfirmed.iterator(); each.hasNext(); ) {
      Waiting<R> read = each.next();
      if (chosen.test(read)) {
        each.remove();
        taken.add(read.reply());
      }
    }
    return taken;
  }

  /** Removes and returns all reads, because this member is stopping. */
  public List<R> abandon() {
    List<R> all = takeConfirmed(any -> true);
    unconfirmed.forEach(read -> all.add(read.reply()));
    unconfirmed.clear();
    return all;
  }

  private List<R> takeConfirmed(Predicate<Confirmed<R>> taken) {
    List<R> replies = new ArrayList<>();
    for (Iterator<Confirmed<R>> each = confirmed.iterator(); each.hasNext(); ) {
      Confirmed<R> read = each.next();
      if (taken.test(read)) {
        each.remove();
        replies.add(read.read().reply());
      }
    }
    return replies;
  }
}
