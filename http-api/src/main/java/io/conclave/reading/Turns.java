package io.conclave.reading;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the waiting reads of a pool start. Not thread-safe.
 *
 * <p>The client with the fewest running reads goes first, and equal clients take turns. A read
 * cannot be paused, so turns alone would let a small list wait for a whole scan. A client without a
 * running read may therefore use a spare thread. The hosts of one client take turns within its
 * share.
 */
final class Turns {
  /**
   * For this long after two clients have read, each leaves a quarter of the threads, and so of the
   * processors, to the others.
   */
  static final long CONTENTION_NANOS = 1_000_000_000;

  private final int threads;
  private final int spareThreads;

  /** The clients with unfinished reads. The one that has waited longest for a turn comes first. */
  private final LinkedHashMap<Object, Backlog> backlogs = new LinkedHashMap<>();

  private int running;
  private long contendedUntil;

  /**
   * One read.
   *
   * @param client equal for the reads that have one share, such as those of a {@linkplain
   *     io.conclave.net.clients.ClientId#tenant tenant}
   * @param isSerial whether the client may run only one read at a time
   */
  record Turn(Object client, String host, boolean isSerial, Runnable read) {}

  private static final class Backlog {
    /** The waiting reads of each host, in the order of the hosts' next turns. */
    final LinkedHashMap<String, Queue<Turn>> waiting = new LinkedHashMap<>(2);

    final boolean isSerial;
    int running;

    Backlog(boolean isSerial) {
      this.isSerial = isSerial;
    }

    Turn takeNext() {
      Queue<Turn> ofHost = waiting.pollFirstEntry().getValue();
      Turn next = ofHost.remove();
      if (!ofHost.isEmpty()) {
        waiting.putLast(next.host(), ofHost);
      }
      return next;
    }
  }

  Turns(int threads, int spareThreads, long nanos) {
    this.threads = threads;
    this.spareThreads = spareThreads;
    this.contendedUntil = nanos;
  }

  /** Queues a read, and returns the reads that start now. */
  List<Turn> add(Turn turn, long nanos) {
    backlogs
        .computeIfAbsent(turn.client(), client -> new Backlog(turn.isSerial()))
        .waiting
        .computeIfAbsent(turn.host(), host -> new ArrayDeque<>(2))
        .add(turn);
    return start(nanos);
  }

  /** Records the end of a read, and returns the reads that start now. */
  List<Turn> finish(Turn turn, long nanos) {
    Backlog backlog = Objects.requireNonNull(backlogs.remove(turn.client()));
    running--;
    backlog.running--;
    if (backlog.running > 0 || !backlog.waiting.isEmpty()) {
      backlogs.putLast(turn.client(), backlog);
    }
    return start(nanos);
  }

  private List<Turn> start(long nanos) {
    if (backlogs.size() > 1) {
      contendedUntil = nanos + CONTENTION_NANOS;
    }
    int share = nanos - contendedUntil < 0 ? threads - Math.ceilDiv(threads, 4) : threads;
    List<Turn> started = new ArrayList<>();
    for (Backlog next = next(); next != null && mayStart(next, share); next = next()) {
      running++;
      next.running++;
      started.add(next.takeNext());
    }
    return started;
  }

  private boolean mayStart(Backlog backlog, int share) {
    return backlog.running == 0
        ? running < threads + spareThreads
        : running < threads && backlog.running < share;
  }

  /** Passes over at most one client for each thread, however many are waiting. */
  private @Nullable Backlog next() {
    Backlog best = null;
    for (Backlog each : backlogs.values()) {
      if (each.running == 0) {
        return each;
      }
      if (!each.isSerial
          && !each.waiting.isEmpty()
          && (best == null || each.running < best.running)) {
        best = each;
      }
    }
    return best;
  }
}
