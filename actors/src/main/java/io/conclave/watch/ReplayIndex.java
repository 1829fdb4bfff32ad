package io.conclave.watch;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.EventHistory;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Lets v1 and v2 watches that start in the past skip the events of other keys. The first such watch
 * sums up each block of the history by hashes of paths, which take a few bytes for each event. Not
 * thread-safe.
 */
final class ReplayIndex {
  private static final int BLOCK_EVENTS = 256;

  private final TreeMap<Long, Block> blocks = new TreeMap<>();

  /**
   * The sorted hashes of a complete block.
   *
   * @param first is the block's first event, which shows whether the history has been replaced
   * @param changed has the paths of the events, and all directories above them
   * @param removed has the paths of removed directories, and the root for a bulk delete
   */
  @SuppressWarnings("ArrayRecordComponent") // Blocks are never compared.
  private record Block(WeakReference<KeyEvent> first, int[] changed, int[] removed) {
    static Block of(List<LiveEvent> events) {
      return new Block(
          new WeakReference<>(events.getFirst().event()),
          sorted(events.stream().flatMapToInt(live -> IntStream.of(hashes(live.event().key())))),
          sorted(
              events.stream()
                  .map(LiveEvent::event)
                  .filter(event ->
                      event.action().removes()
                          && event.prevNode().filter(before -> before.dir()).isPresent())
                  .map(event -> hashes(event.key()))
                  .mapToInt(path -> path[path.length - 1])));
    }

    private static int[] sorted(IntStream hashes) {
      return hashes.sorted().distinct().toArray();
    }

    boolean mayConcern(int[] path) {
      for (int hash : path) {
        if (Arrays.binarySearch(removed, hash) >= 0) {
          return true;
        }
      }
      return Arrays.binarySearch(changed, path[path.length - 1]) >= 0;
    }
  }

  /**
   * Returns the events from {@code first} on, except for blocks that cannot concern a watch of
   * {@code key}. Any thread may read the stream.
   *
   * @param first an unsigned index that the history {@linkplain EventHistory#from reaches}
   */
  Stream<LiveEvent> candidates(EventHistory history, KeyPath key, long first) {
    long newest = history.newestIndex();
    if (Long.compareUnsigned(first, newest) > 0) {
      return Stream.empty();
    }
    blocks.headMap(history.oldestIndex() / BLOCK_EVENTS).clear();
    int[] path = hashes(key);
    long[] starts =
        LongStream.rangeClosed(first / BLOCK_EVENTS, newest / BLOCK_EVENTS)
            .map(number -> number * BLOCK_EVENTS)
            .filter(start ->
                start < first || start + BLOCK_EVENTS > newest || mayConcern(history, start, path))
            .toArray();
    return LongStream.of(starts)
        .boxed()
        .flatMap(start ->
            history.between(Math.max(start, first), Math.min(start + BLOCK_EVENTS - 1, newest)));
  }

  private boolean mayConcern(EventHistory history, long start, int[] path) {
    Block block = blocks.get(start / BLOCK_EVENTS);
    KeyEvent first = block == null ? null : block.first.get();
    if (block == null
        || first == null
        || !block.first.refersTo(history.eventAt(first.index()).orElse(null))) {
      List<LiveEvent> events = history.between(start, start + BLOCK_EVENTS - 1).toList();
      if (events.isEmpty()) {
        return false;
      }
      block = Block.of(events);
      blocks.put(start / BLOCK_EVENTS, block);
    }
    return block.mayConcern(path);
  }

  /** Returns the hashes of the root, of each further directory above a path, and of the path. */
  private static int[] hashes(KeyPath path) {
    int[] hashes = new int[path.depth() + 1];
    int depth = 0;
    for (Bytes name : path.components()) {
      hashes[depth + 1] = 1_000_003 * hashes[depth] + name.hashCode();
      depth++;
    }
    return hashes;
  }
}
