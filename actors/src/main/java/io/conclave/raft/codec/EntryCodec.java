package io.conclave.raft.codec;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;

/**
 * The binary form of log entries, journal events and snapshot metadata, as stored on disk and
 * exchanged between peers.
 *
 * <p>Every value begins with the format version and a byte for its kind. Kinds and layouts may be
 * added, but never renumbered or changed; a golden test enforces that. Decoding a later version or
 * damaged bytes throws {@link MalformedData}, and the caller reports which file or peer they came
 * from. There is no checksum here, because each place that stores or sends these bytes has its own.
 */
public final class EntryCodec {
  /** The format version that is written. */
  public static final int VERSION = 1;

  private static final int KIND_APPENDED = 1;
  private static final int KIND_HARD_STATE_SAVED = 2;
  private static final int KIND_HARD_STATE = 3;
  private static final int KIND_SNAPSHOT_META = 5;
  private static final int KIND_RESTORED = 6;

  private static final int PAYLOAD_EMPTY = 0;
  private static final int PAYLOAD_COMMAND = 1;
  private static final int PAYLOAD_BOOTSTRAP = 2;
  private static final int PAYLOAD_RECONFIGURE = 3;

  private static final int HEADER_BYTES = 2;

  /** Maximum encoded size of an entry without its payload. */
  private static final int ENTRY_OVERHEAD_BYTES_MAX = 72;

  /** Minimum encoded size of an entry. */
  static final int ENTRY_BYTES_MIN = 21;

  private EntryCodec() {}

  public static Bytes encode(JournalEvent event) {
    return Bytes.join(encodeInParts(event));
  }

  /**
   * Like {@link #encode(JournalEvent)}, but large commands are parts of their own, and are not
   * copied.
   */
  public static List<Bytes> encodeInParts(JournalEvent event) {
    return switch (event) {
      case JournalEvent.Appended appended -> encodeAppended(appended);
      case JournalEvent.HardStateSaved(HardState hardState) -> {
        BinaryWriter out = begin(KIND_HARD_STATE_SAVED, 32);
        write(out, hardState);
        yield out.finishParts();
      }
      case JournalEvent.Restored(HardState hardState, SnapshotMeta snapshot) -> {
        BinaryWriter out = begin(KIND_RESTORED, 288);
        write(out, hardState);
        write(out, snapshot);
        yield out.finishParts();
      }
    };
  }

  public static JournalEvent decodeEvent(Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    int kind = readHeader(in);
    JournalEvent event =
        switch (kind) {
          case KIND_APPENDED -> readAppended(in);
          case KIND_HARD_STATE_SAVED -> new JournalEvent.HardStateSaved(readHardState(in));
          case KIND_RESTORED -> new JournalEvent.Restored(readHardState(in), readSnapshotMeta(in));
          default -> throw new MalformedData("kind " + kind + " is not a journal event");
        };
    in.requireEnd();
    return event;
  }

  public static Bytes encode(HardState hardState) {
    BinaryWriter out = begin(KIND_HARD_STATE, 32);
    write(out, hardState);
    return out.finish();
  }

  public static HardState decodeHardState(Bytes bytes) {
    BinaryReader in = expect(KIND_HARD_STATE, bytes);
    HardState hardState = readHardState(in);
    in.requireEnd();
    return hardState;
  }

  public static Bytes encode(SnapshotMeta meta) {
    BinaryWriter out = begin(KIND_SNAPSHOT_META, 256);
    write(out, meta);
    return out.finish();
  }

  public static SnapshotMeta decodeSnapshotMeta(Bytes bytes) {
    BinaryReader in = expect(KIND_SNAPSHOT_META, bytes);
    SnapshotMeta meta = readSnapshotMeta(in);
    in.requireEnd();
    return meta;
  }

  private static void write(BinaryWriter out, SnapshotMeta meta) {
    write(out, meta.position());
    MembershipCodec.write(out, meta.membership());
    out.writeLong(meta.bootstrapHash());
    write(out, meta.stamp());
  }

  private static SnapshotMeta readSnapshotMeta(BinaryReader in) {
    return new SnapshotMeta(
        readPosition(in), MembershipCodec.read(in), in.readLong(), readStamp(in));
  }

  private static List<Bytes> encodeAppended(JournalEvent.Appended appended) {
    long hint = 64;
    for (LogEntry entry : appended.entries()) {
      hint +=
          entry.payload() instanceof LogEntry.Payload.Command(Bytes command)
              ? ENTRY_OVERHEAD_BYTES_MAX + BinaryWriter.copiedBytes(command)
              : encodedBytesMax(entry);
    }
    BinaryWriter out = begin(KIND_APPENDED, (int) Math.min(hint, 1 << 30));
    write(out, appended.hardState());
    write(out, appended.before());
    out.writeVarint(appended.entries().size());
    for (LogEntry entry : appended.entries()) {
      write(out, entry);
    }
    return out.finishParts();
  }

  private static JournalEvent.Appended readAppended(BinaryReader in) {
    HardState hardState = readHardState(in);
    LogPosition before = readPosition(in);
    int count = in.readCount(ENTRY_BYTES_MIN);
    if (count == 0) {
      throw new MalformedData("an append event has no entries");
    }
    List<LogEntry> entries = new ArrayList<>(count);
    for (int i = 1; i <= count; i++) {
      entries.add(readEntry(in, before.index() + i));
    }
    return new JournalEvent.Appended(hardState, before, entries);
  }

  /** Writes an entry without its index, which follows from its position in the batch. */
  static void write(BinaryWriter out, LogEntry entry) {
    out.writeVarint(entry.term());
    write(out, entry.requestId());
    write(out, entry.stamp());
    switch (entry.payload()) {
      case LogEntry.Payload.Empty() -> out.writeByte(PAYLOAD_EMPTY);
      case LogEntry.Payload.Command(Bytes command) ->
          out.writeByte(PAYLOAD_COMMAND).writePayload(command);
      case LogEntry.Payload.Bootstrap bootstrap -> {
        out.writeByte(PAYLOAD_BOOTSTRAP);
        MembershipCodec.write(out, bootstrap.membership());
      }
      case LogEntry.Payload.Reconfigure reconfigure -> {
        out.writeByte(PAYLOAD_RECONFIGURE);
        MembershipCodec.write(out, reconfigure.membership());
        MembershipCodec.write(out, reconfigure.change());
      }
    }
  }

  static LogEntry readEntry(BinaryReader in, long index) {
    long term = in.readNatural();
    if (term < 1 || index < 1) {
      throw new MalformedData("invalid entry position " + term + "/" + index);
    }
    RequestId requestId = readRequestId(in);
    Stamp stamp = readStamp(in);
    int kind = in.readByte();
    LogEntry.Payload payload =
        switch (kind) {
          case PAYLOAD_EMPTY -> new LogEntry.Payload.Empty();
          case PAYLOAD_COMMAND -> new LogEntry.Payload.Command(in.readPayload());
          case PAYLOAD_BOOTSTRAP -> new LogEntry.Payload.Bootstrap(MembershipCodec.read(in));
          case PAYLOAD_RECONFIGURE ->
              new LogEntry.Payload.Reconfigure(
                  MembershipCodec.read(in), MembershipCodec.readChange(in));
          default -> throw new MalformedData("unknown kind of entry " + kind);
        };
    return new LogEntry(new LogPosition(term, index), requestId, stamp, payload);
  }

  /**
   * Returns a close upper bound on the bytes that {@link #write(BinaryWriter, LogEntry)} writes.
   */
  static int encodedBytesMax(LogEntry entry) {
    int payload =
        switch (entry.payload()) {
          case LogEntry.Payload.Empty() -> 0;
          case LogEntry.Payload.Command(Bytes command) -> command.length();
          case LogEntry.Payload.Bootstrap bootstrap ->
              MembershipCodec.encodedBytes(bootstrap.membership());
          case LogEntry.Payload.Reconfigure reconfigure ->
              MembershipCodec.encodedBytes(reconfigure.membership())
                  + MembershipCodec.encodedBytes(reconfigure.change());
        };
    return ENTRY_OVERHEAD_BYTES_MAX + payload;
  }

  static void write(BinaryWriter out, HardState hardState) {
    out.writeVarint(hardState.term()).writeLong(hardState.vote().value());
    out.writeVarint(hardState.commit());
  }

  static HardState readHardState(BinaryReader in) {
    return new HardState(in.readNatural(), new MemberId(in.readLong()), in.readNatural());
  }

  public static BinaryWriter write(BinaryWriter out, LogPosition position) {
    return out.writeVarint(position.term()).writeVarint(position.index());
  }

  public static LogPosition readPosition(BinaryReader in) {
    return new LogPosition(in.readNatural(), in.readNatural());
  }

  static void write(BinaryWriter out, RequestId id) {
    out.writeLong(id.origin().value()).writeLong(id.bootNonce()).writeVarint(id.counter());
  }

  static RequestId readRequestId(BinaryReader in) {
    return new RequestId(new MemberId(in.readLong()), in.readLong(), in.readVarint());
  }

  static void write(BinaryWriter out, Stamp stamp) {
    out.writeVarint(stamp.clusterTime()).writeSignedVarint(stamp.wallOffset());
  }

  static Stamp readStamp(BinaryReader in) {
    return new Stamp(in.readNatural(), in.readSignedVarint());
  }

  private static BinaryWriter begin(int kind, int bodyHint) {
    return new BinaryWriter(HEADER_BYTES + bodyHint).writeByte(VERSION).writeByte(kind);
  }

  private static BinaryReader expect(int kind, Bytes bytes) {
    BinaryReader in = new BinaryReader(bytes);
    int found = readHeader(in);
    if (found != kind) {
      throw new MalformedData("expected kind " + kind + ", found " + found);
    }
    return in;
  }

  private static int readHeader(BinaryReader in) {
    int version = in.readByte();
    if (version != VERSION) {
      throw new MalformedData(
          "format version " + version + " is not supported; this build reads " + VERSION);
    }
    return in.readByte();
  }
}
