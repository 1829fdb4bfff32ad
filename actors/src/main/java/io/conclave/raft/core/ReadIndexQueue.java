package io.conclave.raft.core;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The leader's queue of ReadIndex requests, which wait until a majority has confirmed that it still
 * leads. Only the newest request of each member is kept, since its response covers all earlier
 * ones. Only a heartbeat round that began after a request arrived can confirm it (§8, thesis §6.4).
 *
 * <p>On a quick network, the requests that arrive during a round of reads share the next one, which
 * saves messages. On a slow one they do not wait. The time decides only when a round begins, and
 * never whether a read is confirmed.
 */
final class ReadIndexQueue {
  private static final int ROUNDS_MAX = 1024;
  private static final long SLOW_ROUND_MILLIS = 10;

  /** A busy leader has single slow rounds too, and needs the saving most. */
  private static final int SLOW_ROUNDS_MIN = 8;

  /**
   * A round of heartbeats.
   *
   * @param requestNumbers the newest request number of each requesting member
   */
  record Round(long number, Map<MemberId, Long> requestNumbers, long index, long begunMillis) {}

  private final Map<MemberId, Long> waiting = new TreeMap<>();
  private final Deque<Round> underWay = new ArrayDeque<>();
  private long newest;
  private int roundsWithReads;
  private long slowRoundsInARow;

  void add(MemberId from, long question) {
    waiting.merge(from, question, Math::max); // messages may overtake each other
  }

  /** The newest round; every heartbeat carries it. */
  long newest() {
    return newest;
  }

  /** Whether requests wait that should not wait for the next regular heartbeat. */
  boolean wantsRound() {
    return !waiting.isEmpty()
        && underWay.size() < ROUNDS_MAX
        && (roundsWithReads == 0 || slowRoundsInARow >= SLOW_ROUNDS_MIN);
  }

  /**
   * Begins a round, unless too many are in progress, or one is and no request needs another.
   *
   * @param withReads whether the round covers the waiting requests; false while the leader has
   *     committed no entry of its own term
   * @param commit the current commit index, which becomes the read index of the round
   */
  void begin(boolean withReads, long commit, long nowMillis) {
    boolean covers = withReads && !waiting.isEmpty();
    if (underWay.size() >= (covers ? ROUNDS_MAX : 1)) {
      return;
    }
    Map<MemberId, Long> covered = Map.of();
    if (covers) {
      covered = new TreeMap<>(waiting);
      waiting.clear();
      roundsWithReads++;
    }
    underWay.add(new Round(++newest, covered, commit, nowMillis));
  }

  /** Completes the rounds up to the one that a majority has acknowledged, and returns them. */
  List<Round> confirm(long acknowledged, long nowMillis) {
    List<Round> confirmed = new ArrayList<>();
    while (!underWay.isEmpty() && underWay.getFirst().number() <= acknowledged) {
      Round round = underWay.removeFirst();
      roundsWithReads -= round.requestNumbers().isEmpty() ? 0 : 1;
      slowRoundsInARow =
          nowMillis - round.begunMillis() >= SLOW_ROUND_MILLIS ? slowRoundsInARow + 1 : 0;
      confirmed.add(round);
    }
    return confirmed;
  }
}
