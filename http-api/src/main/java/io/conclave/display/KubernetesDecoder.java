package io.conclave.display;

import io.conclave.base.Bytes;
import io.conclave.display.KubernetesFields.Field;
import io.conclave.display.KubernetesFields.Shape;
import io.conclave.display.Structure.Fields;
import io.conclave.display.Structure.Items;
import io.conclave.display.Structure.Literal;
import io.conclave.display.Structure.Text;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/**
 * Reads an object in Kubernetes' protobuf: four magic bytes, and an envelope with the type and the
 * object. A field that does not have the expected form is shown in the form that it has.
 */
final class KubernetesDecoder {
  private static final Bytes MAGIC = Bytes.utf8("k8s\0");
  private static final int HEX_BYTES_MAX = 16;

  private int nodes;

  private KubernetesDecoder() {}

  /** Returns empty for other values, and for an object with too many fields. */
  static Optional<Structure> decode(Bytes value) {
    return value.startsWith(MAGIC)
        ? new KubernetesDecoder().object(value.asBuffer().position(MAGIC.length()))
        : Optional.empty();
  }

  private Optional<Structure> object(ByteBuffer bytes) {
    List<WireField> envelope = split(bytes);
    if (!beginsWithPair(envelope)) {
      return Optional.empty();
    }
    List<WireField> type = split(envelope.get(0).bytes());
    List<WireField> body = split(envelope.get(1).bytes());
    if (!beginsWithPair(type) || body.isEmpty()) {
      return Optional.empty();
    }
    String version = type.get(0).text();
    String kind = type.get(1).text();
    // An extension may use the name of a built-in kind for other fields.
    boolean isBuiltIn = !version.contains(".") || version.contains(".k8s.io/");
    Map<String, Structure> object = new LinkedHashMap<>();
    object.put("apiVersion", new Text(version));
    object.put("kind", new Text(kind));
    object.putAll(message(body, isBuiltIn ? kind : KubernetesFields.ANY, 0).byName());
    return nodes > Structure.NODES_MAX ? Optional.empty() : Optional.of(new Fields(object));
  }

  /** Returns the fields of a message, or none if the bytes are not a message. */
  private List<WireField> split(ByteBuffer bytes) {
    List<WireField> fields = new ArrayList<>();
    for (ByteBuffer rest = bytes.duplicate(); rest.hasRemaining(); ) {
      Optional<WireField> next = WireField.read(rest);
      if (next.isEmpty() || ++nodes > Structure.NODES_MAX) {
        return List.of();
      }
      fields.add(next.get());
    }
    return List.copyOf(fields);
  }

  private static boolean beginsWithPair(List<WireField> fields) {
    return fields.size() >= 2 && fields.get(0).number() == 1 && fields.get(1).number() == 2;
  }

  private Fields message(List<WireField> all, String type, int depth) {
    Map<String, Structure> fields = new LinkedHashMap<>();
    Map<Long, List<WireField>> byNumber =
        all.stream()
            .collect(Collectors.groupingBy(WireField::number, TreeMap::new, Collectors.toList()));
    byNumber.forEach((number, occurrences) -> {
      Field field =
          depth == 0 && number == 1 ? KubernetesFields.METADATA : KubernetesFields.of(type, number);
      Structure value = field(field, occurrences, depth + 1);
      // Kubernetes also writes fields that are not set. An unknown one may matter, as emptyDir
      // does.
      if (field.shape() == Shape.UNKNOWN || !value.equals(new Text(""))) {
        fields.put(field.name(), value);
      }
    });
    return new Fields(fields);
  }

  private Structure field(Field field, List<WireField> occurrences, int depth) {
    if (field.shape() == Shape.MAP) {
      return map(occurrences, field.type(), depth);
    }
    List<Structure> values = values(occurrences, field.type(), depth);
    boolean isList = field.shape() == Shape.LIST;
    return isList || values.size() > 1 ? new Items(values, !isList) : values.getFirst();
  }

  private Structure map(List<WireField> entries, String type, int depth) {
    Map<String, Structure> map = new LinkedHashMap<>();
    for (WireField entry : entries) {
      List<WireField> pair = split(entry.bytes());
      if (pair.size() != 2
          || !beginsWithPair(pair)
          || map.put(pair.get(0).text(), value(pair.get(1), type, depth + 1)) != null) {
        return new Items(values(entries, KubernetesFields.ANY, depth), false);
      }
    }
    return new Fields(map);
  }

  private List<Structure> values(List<WireField> fields, String type, int depth) {
    return fields.stream().map(field -> value(field, type, depth)).toList();
  }

  private Structure value(WireField field, String type, int depth) {
    if (field.varint().isPresent()) {
      long number = field.varint().getAsLong();
      return new Literal(
          type.equals("bool") ? Boolean.toString(number != 0) : Long.toString(number));
    }
    ByteBuffer bytes = field.bytes();
    List<WireField> parts =
        depth < Structure.DEPTH_MAX && mayBeMessage(bytes, type) ? split(bytes) : List.of();
    if (parts.isEmpty()) {
      return RawBytes.isText(bytes) ? new Text(field.text()) : binary(bytes);
    }
    if (type.equals("quantity") && parts.size() == 1) {
      return value(parts.getFirst(), KubernetesFields.SCALAR, depth);
    }
    if (type.equals("time") && parts.size() <= 2 && parts.getFirst().number() == 1) {
      long seconds = parts.get(0).varint().orElse(-1);
      long nanos = parts.size() == 1 ? 0 : parts.get(1).varint().orElse(-1);
      if (seconds >= 0
          && seconds < Instant.MAX.getEpochSecond()
          && nanos >= 0
          && nanos < 1_000_000_000) {
        return new Text(Instant.ofEpochSecond(seconds, nanos).toString());
      }
    }
    return message(parts, type, depth);
  }

  /** Many words are valid messages too. A real one tends to begin with a newline: field 1's tag. */
  private static boolean mayBeMessage(ByteBuffer bytes, String type) {
    return type.equals(KubernetesFields.ANY)
        ? bytes.hasRemaining() && (bytes.get(0) == '\n' || !RawBytes.isText(bytes))
        : !type.equals(KubernetesFields.SCALAR);
  }

  private static Literal binary(ByteBuffer bytes) {
    if (bytes.remaining() <= HEX_BYTES_MAX) {
      return new Literal(
          "0x" + HexFormat.of().formatHex(Bytes.copyOf(bytes.duplicate()).unsafeArray()));
    }
    CRC32 checksum = new CRC32();
    checksum.update(bytes.duplicate());
    return new Literal("(%d bytes, CRC-32 %08x)".formatted(bytes.remaining(), checksum.getValue()));
  }
}
