package io.conclave.raft.core;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tracks writes that the journal has not confirmed yet, and holds back the messages that depend on
 * them. Vote requests, votes and append acknowledgements promise that a term, a vote or an entry
 * survives a crash, so they may be sent only after the sync.
 *
 * <p>One journal event is in flight at a time. Everything that accumulates meanwhile goes into the
 * next one (group commit). The log can be truncated during a write: entry 5 of term 1 is being
 * written when another entry 5 replaces it. The late confirmation must not count for the new entry,
 * so a truncation also lowers the index that the event in flight will confirm.
 */
final class DiskQueue {
  private record DeferredSend(Effect.Send send, long index, long hardStateVersion) {
    private boolean replaces(DeferredSend older, long handed) {
      boolean sharesSync = index == older.index || (index > older.index && older.index > handed);
      return sharesSync
          && hardStateVersion == older.hardStateVersion
          && send.to().equals(older.send.to())
          && send.message().getClass() == older.send.message().getClass();
    }
  }

  private final RaftOptions.Batching limits;
  private final RaftLog log;

  /** Last index that the event in flight will make durable; empty if no event is in flight. */
  private OptionalLong writingTo = OptionalLong.empty();

  private final List<DeferredSend> deferredSends = new ArrayList<>();
  private long version;
  private long handedVersion;
  private long durableVersion;
  private int ticksWaited;
  private int ticksInFlight;
  private int ticksOfLastEvent;

  /** A received snapshot that has replaced the log but has not been passed to the journal yet. */
  private Optional<SnapshotMeta> restored = Optional.empty();

  DiskQueue(RaftOptions.Batching limits, RaftLog log) {
    this.limits = limits;
    this.log = log;
  }

  /**
   * Records that the term or vote changed. Messages queued from now on also wait for that write.
   */
  void hardStateChanged() {
    version++;
  }

  /**
   * Queues {@code message} until the term, the vote and the entries up to {@code index} are
   * durable. While the disk is stalled, the leader keeps repeating its request, so a new response
   * replaces an equivalent one at the end of the queue. It also replaces one whose entries have not
   * gone to the journal yet, because an acknowledgement covers all earlier ones.
   */
  void sendWhenDurable(MemberId to, RaftMessage message, long index) {
    DeferredSend deferred = new DeferredSend(new Effect.Send(to, message), index, version);
    if (!deferredSends.isEmpty() && deferred.replaces(deferredSends.getLast(), log.handed())) {
      deferredSends.removeLast();
    }
    deferredSends.add(deferred);
  }

  /** Drops all queued messages. Called when the term changes, which makes them obsolete. */
  void dropDeferredSends() {
    deferredSends.clear();
  }

  void truncatedFrom(long index) {
    if (writingTo.isPresent()) {
      writingTo = OptionalLong.of(Math.min(writingTo.getAsLong(), index - 1));
    }
    deferredSends.removeIf(deferred -> deferred.index() >= index);
  }

  /**
   * Records that {@code snapshot} replaces the log, of which only the committed part stays valid.
   * Must be called before the log changes. The next journal event is then a {@code Restored}.
   */
  void restored(SnapshotMeta snapshot) {
    truncatedFrom(log.commit() + 1);
    restored = Optional.of(snapshot);
  }

  /** Returns the next journal event, if there is something to write and no event is in flight. */
  Optional<Effect.Persist> next(HardState now) {
    boolean dirty = handedVersion < version || restored.isPresent();
    boolean more = log.handed() < log.lastIndex();
    if (writingTo.isPresent() || !(dirty || more)) {
      return Optional.empty();
    }
    LogPosition before = log.positionAt(log.handed());
    List<LogEntry> entries =
        restored.isPresent()
            ? List.of()
            : log.slice(
                before.index() + 1,
                log.lastIndex(),
                limits.persistEntriesMax(),
                limits.persistBytesMax());
    log.handedTo(before.index() + entries.size());
    // A commit beyond what the journal holds would read as lost entries after a crash.
    long commit = Math.min(now.commit(), log.handed());
    HardState handed = new HardState(now.term(), now.vote(), commit);
    JournalEvent event;
    if (restored.isPresent()) {
      event = new JournalEvent.Restored(handed, restored.get());
      restored = Optional.empty();
    } else if (entries.isEmpty()) {
      event = new JournalEvent.HardStateSaved(handed);
    } else {
      event = new JournalEvent.Appended(handed, before, entries);
    }
    handedVersion = version;
    writingTo = OptionalLong.of(log.handed());
    return Optional.of(new Effect.Persist(event));
  }

  void persisted() {
    log.persistedTo(writingTo.orElseThrow());
    writingTo = OptionalLong.empty();
    durableVersion = handedVersion;
    ticksOfLastEvent = ticksInFlight;
    ticksInFlight = 0;
    ticksWaited = 0;
  }

  /** Removes and returns the queued messages whose writes are now durable, in queue order. */
  List<Effect.Send> released() {
    if (deferredSends.isEmpty()) {
      return List.of();
    }
    List<Effect.Send> released = new ArrayList<>();
    for (Iterator<DeferredSend> each = deferredSends.iterator(); each.hasNext(); ) {
      DeferredSend deferred = each.next();
      if (deferred.index() <= log.persisted() && deferred.hardStateVersion() <= durableVersion) {
        released.add(deferred.send());
        each.remove();
      }
    }
    return released;
  }

  /** Whether the current term and vote are still on their way to the disk. */
  boolean awaitsHardState() {
    return durableVersion < version;
  }

  void advanced() {
    ticksWaited = 0;
  }

  boolean isIdle() {
    return writingTo.isEmpty();
  }

  void tick() {
    ticksWaited = writingTo.isEmpty() ? 0 : ticksWaited + 1;
    ticksInFlight = writingTo.isEmpty() ? 0 : ticksInFlight + 1;
  }

  int ticksOfLastEvent() {
    return ticksOfLastEvent;
  }

  /** Number of ticks for which an event has been in flight without any sync finishing. */
  int ticksWaited() {
    return ticksWaited;
  }
}
