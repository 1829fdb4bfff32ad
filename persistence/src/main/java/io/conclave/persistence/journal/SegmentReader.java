package io.conclave.persistence.journal;

import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.journal.RecordFormat.Mark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/** Reads one segment from its header to its end, and runs all checks that need no other segment. */
public final class SegmentReader {
  /** Receives events in order of their sequence numbers. */
  public interface EventVisitor {
    /** Receives one event; {@code payload} is valid only during the call. */
    void event(long sequenceNr, ByteBuffer payload) throws IOException;

    EventVisitor NONE = (sequenceNr, payload) -> {};
  }

  private final Path log;
  private final EventVisitor visitor;
  private Mark.Header header;
  private long lastBefore = -1;
  private long last = -1;
  private boolean closed;
  private long nextNumber = 1;
  private long newest;

  private SegmentReader(Path log, EventVisitor visitor) {
    this.log = log;
    this.visitor = visitor;
  }

  /**
   * Reads the segment in {@code directory}.
   *
   * @return empty if the segment has neither a header nor later records: its creation was
   *     interrupted
   * @throws DamagedData if other records follow a broken one, or a complete record is out of place
   */
  static Optional<Segment> read(Path directory, EventVisitor visitor) throws IOException {
    Optional<Path> log = Segment.log(directory);
    if (log.isEmpty()) {
      return Optional.empty();
    }
    try (LogReader reader = new LogReader(log.get())) {
      return new SegmentReader(log.get(), visitor).read(reader);
    }
  }

  private Optional<Segment> read(LogReader reader) throws IOException {
    while (true) {
      switch (reader.next()) {
        case LogReader.Item.Found(long start, ByteBuffer content) -> {
          batch(start, content);
          newest = start;
        }
        case LogReader.Item.End(long start) -> {
          return segment(start, Optional.empty());
        }
        case LogReader.Item.Broken(long start, String reason) -> {
          if (closed || reader.recordBeginsAfter(start, this::isOurs)) {
            throw damage(start, reason + ", followed by more records");
          }
          return segment(start, Optional.of(reason));
        }
      }
    }
  }

  private Optional<Segment> segment(long end, Optional<String> flaw) {
    return header == null
        ? Optional.empty()
        : Optional.of(
            new Segment(log, header, lastBefore, last, closed, newest, end, nextNumber, flaw));
  }

  private void batch(long start, ByteBuffer content) throws IOException {
    long number = BatchFormat.number(content);
    if (number != nextNumber) {
      throw damage(start, "write " + number + " instead of " + nextNumber);
    }
    if (closed) {
      throw damage(start, "a record after the closed mark");
    }
    boolean wellFormed = BatchFormat.visit(content, (key, value) -> put(start, key, value));
    if (!wellFormed) {
      throw damage(start, "a malformed write");
    }
    nextNumber += BatchFormat.count(content);
  }

  private void put(long start, ByteBuffer key, ByteBuffer value) throws IOException {
    if (RecordFormat.isEventKey(key)) {
      event(start, key.getLong(0), value);
      return;
    }
    Mark mark =
        RecordFormat.mark(header == null ? 0 : header.journalId(), key, value)
            .orElseThrow(() -> damage(start, "an unknown mark or one with a wrong checksum"));
    if ((mark instanceof Mark.Header) != (header == null)) {
      throw damage(start, header == null ? "a record before the header" : "a second header");
    }
    switch (mark) {
      case Mark.Header first -> header = first;
      case Mark.Begin(long before) -> {
        check(start, last == -1, "a second begin mark");
        lastBefore = before;
        last = before;
      }
      case Mark.Seal(long sealed) ->
          check(start, last > lastBefore && sealed == last, "a seal for event " + sealed);
      case Mark.Closed(long named) -> {
        check(start, last > lastBefore && named == last, "a closed mark for event " + named);
        closed = true;
      }
    }
  }

  private void event(long start, long sequenceNr, ByteBuffer value) throws IOException {
    check(start, header != null && last >= 0, "an event before the begin mark");
    check(start, sequenceNr == last + 1, "event " + sequenceNr);
    Optional<ByteBuffer> payload = RecordFormat.eventPayload(header.journalId(), sequenceNr, value);
    check(start, payload.isPresent(), "event " + sequenceNr + " with a wrong checksum");
    last = sequenceNr;
    visitor.event(sequenceNr, payload.get());
  }

  /**
   * Checks whether a candidate found after a broken record is a real record of this journal. A
   * client can put any bytes into a value, but cannot forge the salted checksums.
   */
  private boolean isOurs(ByteBuffer content) {
    if (BatchFormat.number(content) <= nextNumber) {
      return false;
    }
    boolean[] forged = new boolean[1];
    try {
      boolean whole =
          BatchFormat.visit(
              content, (key, value) -> forged[0] |= header != null && !isGenuine(key, value));
      return whole && !forged[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean isGenuine(ByteBuffer key, ByteBuffer value) {
    return RecordFormat.isEventKey(key)
        ? RecordFormat.eventPayload(header.journalId(), key.getLong(0), value).isPresent()
        : RecordFormat.mark(header.journalId(), key, value).isPresent();
  }

  private void check(long start, boolean holds, String finding) throws DamagedData {
    if (!holds) {
      throw damage(start, finding + " after event " + last);
    }
  }

  private DamagedData damage(long start, String finding) {
    return new DamagedData(
        "The journal is damaged: " + log + " has at byte " + start + " " + finding + ".");
  }
}
