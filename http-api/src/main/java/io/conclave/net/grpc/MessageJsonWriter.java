package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.json.JsonBytes;
import io.conclave.net.grpc.MessageType.Field;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;

/** Writes messages in the JSON form that {@link MessageJson} reads, whole or in pieces. */
public final class MessageJsonWriter {
  /** Values are converted to base64 in slices of this size, a multiple of three. */
  private static final int SLICE_BYTES = 1_536;

  private final JsonBytes json;

  /**
   * Present if the writer only measures. It then adds the length of base64 instead of writing it.
   */
  private final Optional<LongAdder> measured;

  private MessageJsonWriter(JsonBytes json, Optional<LongAdder> measured) {
    this.json = json;
    this.measured = measured;
  }

  /** Appends a whole message to {@code json}. */
  public static void write(JsonBytes json, Message message) {
    new MessageJsonWriter(json, Optional.empty()).write(message);
  }

  /** Returns the length of a message in JSON. It reads no value from disk, but may take long. */
  static long length(Message message) {
    var length = new LongAdder();
    var json =
        new JsonBytes(
            2 * SLICE_BYTES,
            piece -> {
              length.add(piece.length());
              Protobuf.yieldToOthers();
            });
    new MessageJsonWriter(json, Optional.of(length)).write(message);
    return length.sum() + json.length();
  }

  private void write(Message message) {
    json.raw('{');
    boolean first = true;
    for (Field field : message.type().fields()) {
      Object value = message.valueOrNull(field);
      if (value == null || isEmpty(value)) {
        continue;
      }
      json.raw(first ? "\"" : ",\"").raw(field.name()).raw("\":");
      first = false;
      if (value instanceof List<?> list) {
        char before = '[';
        for (Object each : list) {
          json.raw(before);
          write(field, each);
          before = ',';
        }
        json.raw(']');
      } else {
        write(field, value);
      }
    }
    json.raw('}');
  }

  private static boolean isEmpty(Object value) {
    return switch (value) {
      case Long number -> number == 0;
      case Value bytes -> bytes.length() == 0;
      case List<?> list -> list.isEmpty();
      default -> false;
    };
  }

  private void write(Field field, Object value) {
    switch (field.kind()) {
      case BOOL -> json.raw((Long) value == 0 ? "false" : "true");
      case INT64 -> json.raw('"').raw(Long.toString((Long) value)).raw('"');
      case UINT64 -> json.raw('"').raw(Long.toUnsignedString((Long) value)).raw('"');
      case UINT32 -> json.number((Long) value);
      case ENUM -> writeEnum(field, (Long) value);
      case STRING -> json.raw('"').escaped((Bytes) value).raw('"');
      case BYTES -> {
        if (measured.isPresent()) {
          json.raw("\"\"");
          measured.get().add(4L * Math.ceilDiv(((Value) value).length(), 3));
        } else {
          writeBase64((Bytes) value);
        }
      }
      case MESSAGE -> write((Message) value);
    }
  }

  private void writeEnum(Field field, long number) {
    if (number >= 0 && number < field.values().size()) {
      json.string(field.values().get((int) number));
    } else {
      json.raw(Long.toString(number));
    }
  }

  private void writeBase64(Bytes value) {
    json.raw('"');
    for (int from = 0; from < value.length(); from += SLICE_BYTES) {
      Bytes slice = value.slice(from, Math.min(value.length(), from + SLICE_BYTES));
      json.raw(Bytes.adopt(Base64.getEncoder().encode(slice.unsafeArray())));
    }
    json.raw('"');
  }
}
