package io.conclave.raft.core;

import static java.util.Objects.requireNonNull;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * The entries that a leader has compacted although a follower lacks them. They wait on the disk, in
 * consecutive parts that end where the log begins. A follower can therefore continue from its
 * snapshot, however long the transfer took. Losing the backlog only costs another snapshot.
 */
final class Backlog {
  /** A part fills this many messages. The heap holds one part for each follower that reads them. */
  private static final int PART_MESSAGES = 8;

  /** A smaller store is sent within a second or so, and needs no backlog for absent followers. */
  private static final long LARGE_STORE_BYTES = 64 << 20;

  private final MemberState member;

  /** The parts by their first index. */
  private final TreeMap<Long, Part> parts = new TreeMap<>();

  /** The parts that were requested from the disk, by their first index; empty until they arrive. */
  private final Map<Long, Optional<RaftLog>> loaded = new TreeMap<>();

  private long writtenBytes;
  private long storeBytes;
  private boolean hasRoom = true;

  /**
   * @param offset the size of all parts that were written before this one
   */
  private record Part(LogPosition before, LogPosition last, long offset) {}

  Backlog(MemberState member) {
    this.member = member;
  }

  void diskSpace(boolean enough) {
    hasRoom = enough;
  }

  void storeSize(long bytes) {
    storeBytes = bytes;
  }

  /** Returns the lowest index that is here or in the log. */
  long firstIndex() {
    return parts.isEmpty() ? member.log.firstIndex() : parts.firstKey();
  }

  /** Returns the index from which entries are kept for a peer; none if it needs a snapshot. */
  LongStream firstKeptFor(Progress peer) {
    long index = peer.match() + 1 >= firstIndex() ? peer.match() + 1 : peer.next();
    long bytesMax = Math.min(allowance(peer), member.options.compaction().laggingBytesMax());
    return index >= firstIndex() && bytesFrom(index) < bytesMax
        ? LongStream.of(index)
        : LongStream.empty();
  }

  /**
   * A link that is faster than the writes transfers the store before as much is written again. The
   * rest of the allowance covers the age of the snapshot and the time to install it.
   */
  private long allowance(Progress peer) {
    long logBytes = member.options.compaction().logBytesMax();
    if (peer.isCatchingUp()) {
      return 2 * (Math.max(storeBytes, LARGE_STORE_BYTES) + logBytes);
    }
    return storeBytes < LARGE_STORE_BYTES ? 0 : storeBytes / 2;
  }

  private long bytesFrom(long index) {
    return index >= member.log.firstIndex()
        ? 0
        : writtenBytes - parts.floorEntry(index).getValue().offset;
  }

  /** Takes over the entries up to {@code last} that a peer lacks. The log must drop them next. */
  void keepUpTo(long last) {
    RaftOptions.Batching limits = member.options.batching();
    for (long next = Math.max(trim(), member.log.firstIndex()); next <= last; ) {
      List<LogEntry> entries =
          member.log.slice(
              next,
              last,
              PART_MESSAGES * limits.messageEntriesMax(),
              PART_MESSAGES * limits.messageBytesMax());
      LogPosition before = member.log.positionAt(next - 1);
      parts.put(next, new Part(before, entries.getLast().position(), writtenBytes));
      writtenBytes += entries.stream().mapToLong(RaftLog::sizeOf).sum();
      member.emit(new Effect.WriteBacklog(before, entries));
      next += entries.size();
    }
  }

  void tick() {
    if (!parts.isEmpty()) {
      trim();
    }
  }

  /** Drops the parts that no peer needs, and returns the lowest index that one does. */
  private long trim() {
    LongStream lacking = hasRoom ? member.rules().firstLacking() : LongStream.empty();
    long needed = lacking.min().orElse(Long.MAX_VALUE);
    dropBefore(needed);
    return needed;
  }

  /** Drops the parts that end before {@code index}. */
  void dropBefore(long index) {
    long first = firstIndex();
    while (!parts.isEmpty() && parts.firstEntry().getValue().last.index() < index) {
      loaded.remove(parts.pollFirstEntry().getKey());
    }
    if (firstIndex() > first) {
      member.emit(new Effect.DeleteBacklog(firstIndex()));
    }
  }

  /**
   * Returns the log, or the part that has the entry at {@code index}. The result is empty while
   * that part is being read, and if the entry is gone.
   */
  Optional<RaftLog> logAt(long index) {
    if (index >= member.log.firstIndex()) {
      return Optional.of(member.log);
    }
    if (index < firstIndex()) {
      return Optional.empty();
    }
    long first = parts.floorKey(index);
    if (!loaded.containsKey(first)) {
      loaded.put(first, Optional.empty());
      member.emit(new Effect.ReadBacklog(first));
    }
    return loaded.get(first);
  }

  /** Frees the heap of the parts that have the next entry of none of these peers. */
  void unloadUnused(Collection<Progress> peers) {
    loaded
        .keySet()
        .removeIf(first ->
            peers.stream()
                .noneMatch(peer ->
                    peer.next() >= first
                        && peer.next() <= requireNonNull(parts.get(first)).last.index()));
  }

  void read(Input.BacklogRead result) {
    Part part = parts.get(result.first());
    if (part == null) {
      return;
    }
    long last = part.last.index();
    if (result.entries().size() == last - part.before.index()) {
      loaded.replace(
          result.first(),
          Optional.of(new RaftLog(part.before, Stamp.ZERO, result.entries(), last, last)));
    } else {
      dropBefore(last + 1);
    }
  }

  /**
   * Returns the index, at most {@code index}, at which to probe a peer whose entry there has at
   * most {@code term}. Only the terms at the ends of the parts are known, so it may be lower than
   * needed.
   */
  long latestWithTermAtMost(long index, long term) {
    long at = index;
    for (Part part : parts.headMap(index + 1, true).descendingMap().values()) {
      if (part.last.term() <= term || at > part.last.index()) {
        return at;
      }
      if (part.before.term() <= term) {
        return part.before.index();
      }
      at = part.before.index() - 1;
    }
    return at;
  }
}
