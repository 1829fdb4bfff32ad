package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.Require;
import io.conclave.base.Value;
import io.conclave.net.grpc.MessageType.Field;
import io.conclave.net.grpc.MessageType.Kind;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;

/** Encodes and decodes messages in protobuf's binary format. Unknown fields are skipped. */
public final class Protobuf {
  private static final int VARINT = 0;
  private static final int FIXED64 = 1;
  private static final int LENGTH = 2;
  private static final int START_GROUP = 3;
  private static final int END_GROUP = 4;
  private static final int FIXED32 = 5;
  private static final int TAG_BITS = 3;

  /** Measuring a lazy list lets other threads run after this many elements. */
  private static final int ELEMENTS_PER_TURN = 4_096;

  private Protobuf() {}

  /** Called by the encoder during long work without output. It ends the work of a closed body. */
  static void yieldToOthers() {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException();
    }
    Thread.yield();
  }

  public static Bytes encode(Message message) {
    if (message.encoded != null) {
      return message.encoded;
    }
    int size = Math.toIntExact(size(message));
    Writer writer = new Writer(size, size, piece -> {});
    writer.write(message);
    return Bytes.adopt(writer.to);
  }

  /** Encodes a message into an array that has room for it from {@code offset} on. */
  static void encode(Message message, byte[] into, int offset) {
    Writer writer = new Writer(into, offset);
    writer.write(message);
    Require.require(
        writer.at - offset == size(message), "a message has changed since its size was computed");
  }

  /**
   * Encodes a prefix and a message in pieces of {@code pieceBytes}, of which only one exists at a
   * time.
   */
  static void encode(Bytes prefix, Message message, int pieceBytes, Consumer<Bytes> pieces) {
    Writer writer = new Writer(prefix.length() + size(message), pieceBytes, pieces);
    writer.copy(prefix);
    writer.write(message);
    pieces.accept(Bytes.adopt(writer.to));
  }

  static Message decode(MessageType type, Bytes bytes, ReadLimits limits) throws MalformedMessage {
    return new Reader(bytes, limits, false).readInto(type.create(), bytes.length(), 0);
  }

  /**
   * Decodes a request whose large values are views of it, because they are only held together,
   * until they are in a log entry. They are copies if unknown or repeated fields pad the request.
   */
  static Message decodeRequest(MessageType type, Bytes bytes, ReadLimits limits)
      throws MalformedMessage {
    var reader = new Reader(bytes, limits, true);
    Message request = reader.readInto(type.create(), bytes.length(), 0);
    return !reader.hasBorrowed || bytes.fillsArray(size(request))
        ? request
        : decodeResponse(type, bytes);
  }

  /** Decodes a server's response or a stored record, without the limit on the number of fields. */
  public static Message decodeResponse(MessageType type, Bytes bytes) throws MalformedMessage {
    return decode(type, bytes, ReadLimits.trusted());
  }

  /** Returns the encoded size. It is needed twice for each message, so it is cached. */
  static long size(Message message) {
    Message measured = message;
    while (measured.originalOrNull != null) {
      measured = measured.originalOrNull;
    }
    if (measured.encodedBytes < 0) {
      measured.encodedBytes = measure(measured);
    }
    return measured.encodedBytes;
  }

  private static long measure(Message message) {
    long size = 0;
    Object[] values = message.values;
    int[] numbers = message.type().numbers;
    for (int slot = 0; slot < values.length; slot++) {
      Object value = values[slot];
      if (value == null) {
        continue;
      }
      if (isList(value)) {
        size += sizeOfAll(numbers[slot], (List<?>) value, message.hasLazyList());
      } else if (!isDefault(value)) {
        size += size(numbers[slot], value);
      }
    }
    return size;
  }

  private static long sizeOfAll(int field, List<?> list, boolean mayBeLazy) {
    long size = 0;
    int elements = 0;
    for (Object each : list) {
      size += size(field, each);
      if (++elements % ELEMENTS_PER_TURN == 0 && mayBeLazy) {
        yieldToOthers();
      }
    }
    return size;
  }

  /** It recurses in one place only, because the JIT compiler inlines every such place. */
  private static long size(int field, Object value) {
    int tag = varintSize((long) field << TAG_BITS);
    if (value instanceof Long number) {
      return tag + varintSize(number);
    }
    long length = value instanceof Message message ? size(message) : length(value);
    return tag + varintSize(length) + length;
  }

  /** The classes come first, because a test for an interface is slow until it is optimized. */
  private static boolean isList(Object value) {
    return !(value instanceof Long || value instanceof Bytes || value instanceof Message)
        && value instanceof List;
  }

  private static int length(Object value) {
    return value instanceof Bytes bytes ? bytes.length() : ((Value) value).length();
  }

  /** Whether a field with this value is omitted, unless it is repeated. */
  private static boolean isDefault(Object value) {
    return value instanceof Long number
        ? number == 0
        : !(value instanceof Message) && length(value) == 0;
  }

  private static int varintSize(long number) {
    return (70 - Long.numberOfLeadingZeros(number | 1)) / 7;
  }

  private static final class Writer {
    private final Consumer<Bytes> fullPieces;

    /** Bytes of the message that come after the current piece. */
    private long later;

    private byte[] to;
    private int at;

    private Writer(long size, int pieceBytes, Consumer<Bytes> fullPieces) {
      this.fullPieces = fullPieces;
      this.to = new byte[(int) Math.min(size, pieceBytes)];
      this.later = size - to.length;
    }

    private Writer(byte[] into, int offset) {
      this.fullPieces = piece -> {};
      this.to = into;
      this.at = offset;
    }

    private void flushIfFull() {
      if (at == to.length) {
        Require.require(later > 0, "a message has changed since its size was computed");
        fullPieces.accept(Bytes.adopt(to));
        to = new byte[(int) Math.min(later, to.length)];
        later -= to.length;
        at = 0;
      }
    }

    private void write(Message message) {
      Object[] values = message.values;
      int[] numbers = message.type().numbers;
      for (int slot = 0; slot < values.length; slot++) {
        Object value = values[slot];
        if (value == null) {
          continue;
        }
        if (isList(value)) {
          writeAll(numbers[slot], (List<?>) value);
        } else if (!isDefault(value)) {
          write(numbers[slot], value);
        }
      }
    }

    private void writeAll(int field, List<?> list) {
      for (Object each : list) {
        write(field, each);
      }
    }

    private void write(int field, Object value) {
      varint((long) field << TAG_BITS | (value instanceof Long ? VARINT : LENGTH));
      if (value instanceof Long number) {
        varint(number);
      } else if (value instanceof Bytes bytes) {
        varint(bytes.length());
        copy(bytes);
      } else {
        Message message = (Message) value;
        varint(size(message));
        write(message);
      }
    }

    private void copy(Bytes bytes) {
      for (int copied = 0; copied < bytes.length(); ) {
        flushIfFull();
        int count = Math.min(bytes.length() - copied, to.length - at);
        bytes.copyTo(copied, to, at, count);
        at += count;
        copied += count;
      }
    }

    private void varint(long number) {
      long rest = number;
      while ((rest & ~0x7FL) != 0) {
        flushIfFull();
        to[at++] = (byte) (rest | 0x80);
        rest >>>= 7;
      }
      flushIfFull();
      to[at++] = (byte) rest;
    }
  }

  private static final class Reader {
    private final Bytes input;
    private final byte[] from;
    private final ReadLimits limits;
    private final boolean borrows;
    private boolean hasBorrowed;
    private int at;

    private Reader(Bytes input, ReadLimits limits, boolean borrows) {
      this.borrows = borrows;
      this.input = input;
      this.limits = limits;
      this.from = input.unsafeArray();
    }

    /** Merges the fields up to {@code end} into the message, as protobuf does for duplicates. */
    private Message readInto(Message message, int end, int depth) throws MalformedMessage {
      limits.checkDepth(depth);
      while (at < end) {
        long tag = tag(end);
        long number = tag >>> TAG_BITS;
        Optional<Field> known =
            number <= Integer.MAX_VALUE ? message.type().field((int) number) : Optional.empty();
        if (known.isPresent()) {
          readField(message, known.get(), wireType(tag), end, depth);
        } else {
          skipField(tag, end, depth);
        }
      }
      return message;
    }

    private void readField(Message message, Field field, int wireType, int end, int depth)
        throws MalformedMessage {
      if (field.isNumber() && wireType == VARINT) {
        message.read(field, number(field, end));
        return;
      }
      if (wireType != LENGTH || field.isNumber() && !field.repeated()) {
        throw new MalformedMessage(
            "proto: wrong wireType = %d for field %s".formatted(wireType, field.name()));
      }
      long length = varint(end);
      int begin = at;
      skip(length, end);
      int next = at;
      if (field.isNumber()) {
        for (at = begin; at < next; ) {
          limits.count();
          message.read(field, number(field, next));
        }
      } else if (field.kind() == Kind.MESSAGE) {
        at = begin;
        Message target =
            message.valueOrNull(field) instanceof Message earlier
                ? earlier
                : Schema.type(field.type()).create();
        message.read(field, readInto(target, next, depth + 1));
      } else {
        message.read(
            field, field.name().equals("value") ? value(begin, next) : input.slice(begin, next));
      }
    }

    private Bytes value(int begin, int end) {
      Bytes value = borrows ? input.borrow(begin, end) : input.share(begin, end);
      hasBorrowed |= !value.fillsArray(value.length());
      return value;
    }

    private long number(Field field, int end) throws MalformedMessage {
      long value = varint(end);
      return field.kind() == Kind.BOOL && value != 0 ? 1 : value;
    }

    private void skipField(long tag, int end, int depth) throws MalformedMessage {
      switch (wireType(tag)) {
        case VARINT -> varint(end);
        case FIXED64 -> skip(Long.BYTES, end);
        case FIXED32 -> skip(Integer.BYTES, end);
        case LENGTH -> skip(varint(end), end);
        case START_GROUP -> {
          limits.checkDepth(depth + 1);
          long endTag = tag - START_GROUP + END_GROUP;
          for (long inner = tag(end); inner != endTag; inner = tag(end)) {
            skipField(inner, end, depth + 1);
          }
        }
        default -> throw new MalformedMessage("proto: illegal wireType " + wireType(tag));
      }
    }

    private long tag(int end) throws MalformedMessage {
      limits.count();
      long tag = varint(end);
      if (tag >>> TAG_BITS == 0) {
        throw new MalformedMessage("proto: illegal tag 0");
      }
      return tag;
    }

    private static int wireType(long tag) {
      return (int) tag & (1 << TAG_BITS) - 1;
    }

    private void skip(long length, int end) throws MalformedMessage {
      if (length < 0 || length > end - at) {
        throw new MalformedMessage("unexpected EOF");
      }
      at += (int) length;
    }

    private long varint(int end) throws MalformedMessage {
      long number = 0;
      for (int shift = 0; shift < Long.SIZE; shift += 7) {
        if (at >= end) {
          throw new MalformedMessage("unexpected EOF");
        }
        byte next = from[at++];
        number |= (long) (next & 0x7F) << shift;
        if (next >= 0) {
          return number;
        }
      }
      throw new MalformedMessage("proto: integer overflow");
    }
  }
}
