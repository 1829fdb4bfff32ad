package io.conclave.member.recovery;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Records which leader wrote each part of a member's log, also after the entries were compacted. By
 * Raft's log matching (§5.3), a log that has one entry of another log has all earlier ones too. So
 * one {@link Mark} shows whether this member has all writes of another directory.
 *
 * <p>Sides that have parted use the same terms for different entries. One of them has restarted
 * since, which changes the wall offset in its stamps, so a term and an offset identify a leader.
 * Offsets are only tested for equality, and wrong clocks do no harm.
 *
 * <p>Nothing is known about the terms that a received snapshot has skipped. Not thread-safe.
 */
public final class Ancestry {
  private static final int SPANS_MAX = 1024;
  private static final int SPAN_BYTES_MIN = 11;

  /** The offset of a forced start's entries, which copy the stamp of an earlier leader. */
  private static final long FORCED = Long.MIN_VALUE;

  private final List<Span> spans;
  private long commit;

  /** The entries from {@code first} to {@code last}, which have this term and wall offset. */
  public record Span(long term, long offset, long first, long last) {
    private boolean isOf(long otherTerm, long otherOffset) {
      return term == otherTerm && offset == otherOffset;
    }

    private Span endingAt(long index) {
      return new Span(term, offset, first, index);
    }
  }

  /**
   * Identifies an entry of a log.
   *
   * @param commit how much of the log up to that entry is known to be committed
   */
  public record Mark(long term, long offset, long index, long commit) {
    /** Stands for writes that cannot be identified. No log includes them. */
    public static final Mark UNKNOWN = new Mark(0, 0, 0, 0);

    /**
     * Returns the mark for an entry that may have been committed without its member's knowledge.
     */
    public Mark asCommitted() {
      return new Mark(term, offset, index, index);
    }

    void write(BinaryWriter out) {
      out.writeVarint(term).writeLong(offset).writeVarint(index).writeVarint(commit);
    }

    static Mark read(BinaryReader in) {
      return new Mark(in.readNatural(), in.readLong(), in.readNatural(), in.readNatural());
    }

    boolean hasLeaderOf(Mark other) {
      return term == other.term && offset == other.offset;
    }

    /** Compares two marks that have the same leader. */
    boolean isAfter(Mark other) {
      return index == other.index ? commit > other.commit : index > other.index;
    }
  }

  /** Continues the result of an earlier {@link #committed} with the recovered log. */
  public Ancestry(List<Span> recorded, RecoveredState log) {
    this.spans = upTo(recorded, log.covered().index());
    this.commit = Math.max(log.hardState().commit(), log.covered().index());
    if (log.before().index() == log.covered().index()) {
      log.snapshot().ifPresent(this::add);
    }
    log.entries().forEach(this::add);
  }

  /** Observes an event on its way to the journal. */
  public void persisting(JournalEvent event) {
    if (event instanceof JournalEvent.Restored restored) {
      truncateAfter(commit);
      add(restored.snapshot());
    } else if (event instanceof JournalEvent.Appended appended) {
      truncateAfter(appended.before().index());
      appended.entries().forEach(this::add);
    }
    commit = Math.max(commit, event.hardState().commit());
  }

  public void applied(long index) {
    commit = Math.max(commit, index);
  }

  private void add(SnapshotMeta snapshot) {
    add(snapshot.position(), snapshot.stamp().wallOffset());
  }

  private void add(LogEntry entry) {
    // An elected leader begins its term with an empty entry.
    boolean beginsUnelected =
        !spans.isEmpty()
            && lastIndex() + 1 == entry.index()
            && spans.getLast().term < entry.term()
            && entry.requestId().equals(RequestId.NONE)
            && !(entry.payload() instanceof LogEntry.Payload.Empty);
    boolean isForced = beginsUnelected || ForcedStart.hasWritten(entry);
    add(entry.position(), isForced ? FORCED : entry.stamp().wallOffset());
  }

  private void add(LogPosition at, long offset) {
    if (at.index() <= lastIndex()) {
      return;
    }
    if (!spans.isEmpty() && spans.getLast().isOf(at.term(), offset)) {
      spans.add(spans.removeLast().endingAt(at.index()));
    } else {
      spans.add(new Span(at.term(), offset, at.index(), at.index()));
    }
    if (spans.size() > SPANS_MAX) {
      spans.removeFirst();
    }
  }

  private long lastIndex() {
    return spans.isEmpty() ? 0 : spans.getLast().last;
  }

  private void truncateAfter(long index) {
    if (index < lastIndex()) {
      List<Span> kept = upTo(spans, index);
      spans.clear();
      spans.addAll(kept);
    }
  }

  private static List<Span> upTo(List<Span> spans, long index) {
    return spans.stream()
        .filter(span -> span.first <= index)
        .map(span -> span.last <= index ? span : span.endingAt(index))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /**
   * Returns the spans to store. The last one has only its first entry, because the log completes it
   * at the next start. So the result changes only with the leader.
   */
  public List<Span> committed() {
    List<Span> known = upTo(spans, commit);
    if (!known.isEmpty()) {
      Span current = known.removeLast();
      known.add(current.endingAt(current.first));
    }
    return known;
  }

  /**
   * Returns the mark of this directory's newest write, or of the next entry that is known. It is
   * empty if the directory has no writes.
   */
  public Optional<Mark> markOf(Holdings data) {
    if (!data.hasWrites()) {
      return Optional.empty();
    }
    long wanted = Math.min(data.newest().index(), lastIndex());
    for (Span span : spans) {
      if (span.last >= wanted) {
        long index = Math.max(wanted, span.first);
        return Optional.of(new Mark(span.term, span.offset, index, Math.min(commit, index)));
      }
    }
    return Optional.of(Mark.UNKNOWN);
  }

  /**
   * Whether this member is known to have every acknowledged write up to {@code mark}. Entries that
   * an elected leader has replaced were never acknowledged (§5.4), unlike those that a forced start
   * has left out.
   */
  boolean includes(Mark mark) {
    List<Span> known = upTo(spans, commit);
    for (int at = 0; at < known.size(); at++) {
      Span span = known.get(at);
      boolean endsByElection =
          at + 1 < known.size()
              && known.get(at + 1).first == span.last + 1
              && known.get(at + 1).term > span.term
              && known.get(at + 1).offset != FORCED;
      if (mark.index > 0
          && span.isOf(mark.term, mark.offset)
          && (endsByElection ? mark.commit : mark.index) <= span.last) {
        return true;
      }
    }
    return false;
  }

  public static Bytes encode(List<Span> spans) {
    BinaryWriter out = new BinaryWriter(24 * spans.size() + 1).writeVarint(spans.size());
    for (Span span : spans) {
      out.writeVarint(span.term)
          .writeLong(span.offset)
          .writeVarint(span.first)
          .writeVarint(span.last);
    }
    return out.finish();
  }

  /** Reads the result of {@link #encode}. A later version may append fields. */
  public static List<Span> decode(Bytes bytes) {
    return new BinaryReader(bytes)
        .readList(
            SPAN_BYTES_MIN,
            in -> new Span(in.readNatural(), in.readLong(), in.readNatural(), in.readNatural()));
  }
}
