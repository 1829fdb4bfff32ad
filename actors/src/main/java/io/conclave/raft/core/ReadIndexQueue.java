package io.conclave.raft.core;

import static io.conclave.base.Require.require;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The leader's queue of ReadIndex requests, which wait until a majority has confirmed that it still
 * leads. Only the newest request of each member is kept, since its response covers all earlier
 * ones. One heartbeat round is in progress at a time. Requests that arrive meanwhile share the next
 * one, because only a round that began after a request arrived can confirm it (§8, thesis §6.4).
 */
final class ReadIndexQueue {
  /**
   * A confirmed round.
   *
   * @param requestNumbers the newest request number of each requesting member
   */
  record Confirmed(Map<MemberId, Long> requestNumbers, long index) {}

  private final Map<MemberId, Long> waiting = new TreeMap<>();
  private Map<MemberId, Long> underWay = Map.of();
  private long newest;
  private long confirmed;
  private long index;

  void add(MemberId from, long question) {
    waiting.merge(from, question, Math::max); // messages may overtake each other
  }

  /** The newest round; every heartbeat carries it. */
  long newest() {
    return newest;
  }

  boolean isUnderWay() {
    return newest > confirmed;
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  /**
   * Begins a round.
   *
   * @param withReads whether the round covers the waiting requests; false while the leader has
   *     committed no entry of its own term
   * @param commit the current commit index, which becomes the read index of the round
   */
  void begin(boolean withReads, long commit) {
    require(!isUnderWay(), "ReadIndex round %d is still in progress", newest);
    newest++;
    index = commit;
    underWay = Map.of();
    if (withReads) {
      underWay = new TreeMap<>(waiting);
      waiting.clear();
    }
  }

  /**
   * Completes the round in progress if {@code round}, which a majority has acknowledged, has
   * reached it.
   */
  Optional<Confirmed> confirm(long round) {
    if (!isUnderWay() || round < newest) {
      return Optional.empty();
    }
    confirmed = newest;
    return Optional.of(new Confirmed(underWay, index));
  }
}
