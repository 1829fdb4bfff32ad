package io.conclave.display;

import io.conclave.base.Bytes;
import io.conclave.display.Structure.Fields;
import io.conclave.display.Structure.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A stored value whose format has been recognized. */
public final class DecodedValue {
  private static final int TEXT_SHOWN_MAX = 128 << 10;
  private static final int HEX_BYTES_SHOWN_MAX = 16 << 10;
  private static final int NAME_LENGTH_MAX = 300;

  /** Kubernetes writes the provider, its version, and the name of the key before a ciphertext. */
  private static final Pattern ENCRYPTED = Pattern.compile("k8s:enc:(\\w+):v\\d+:([ -9;-~]*):");

  final Bytes bytes;
  final Format format;
  final Optional<Structure> structure;
  private final String description;

  enum Format {
    TEXT,
    JSON,
    KUBERNETES,
    ENCRYPTED,
    BINARY
  }

  /** The beginning of a value, as the web page shows it. */
  public record View(String text, boolean isHex, boolean isCut) {}

  private DecodedValue(
      Bytes bytes, Format format, Optional<Structure> structure, String description) {
    this.bytes = bytes;
    this.format = format;
    this.structure = structure;
    this.description = description;
  }

  public static DecodedValue of(Bytes value) {
    Matcher encrypted = ENCRYPTED.matcher(RawBytes.text(value, 0, NAME_LENGTH_MAX));
    if (encrypted.lookingAt()) {
      String description =
          "encrypted by Kubernetes with %s key %s"
              .formatted(encrypted.group(1), encrypted.group(2));
      return new DecodedValue(value, Format.ENCRYPTED, Optional.empty(), description);
    }
    boolean isText = RawBytes.isText(value.asBuffer());
    Optional<Structure> structure = Optional.empty();
    if (value.length() <= Structure.BYTES_MAX) {
      structure = isText ? JsonDecoder.decode(value) : KubernetesDecoder.decode(value);
    }
    if (structure.isEmpty()) {
      return isText
          ? new DecodedValue(value, Format.TEXT, structure, "text")
          : new DecodedValue(value, Format.BINARY, structure, "binary value");
    }
    if (structure.get() instanceof Fields object
        && object.byName().containsKey("apiVersion")
        && object.byName().get("kind") instanceof Text(String kind)
        && object.byName().get("metadata") instanceof Fields metadata) {
      // This bookkeeping repeats the name of every changed field. kubectl omits it too.
      metadata.byName().remove("managedFields");
      return new DecodedValue(value, Format.KUBERNETES, structure, title(kind, metadata));
    }
    return isText
        ? new DecodedValue(value, Format.JSON, structure, "JSON")
        : new DecodedValue(value, Format.KUBERNETES, structure, "Kubernetes object");
  }

  private static String title(String kind, Fields metadata) {
    List<String> names = new ArrayList<>();
    for (String field : List.of("namespace", "name")) {
      if (metadata.byName().get(field) instanceof Text(String name)) {
        names.add(name);
      }
    }
    return Excerpt.cut("Kubernetes " + kind + " " + String.join("/", names), NAME_LENGTH_MAX)
        .strip();
  }

  /** Estimates the heap for showing or briefly comparing values with this total length. */
  public static long workingBytes(long length) {
    return length + Math.min(32 * length, 12 << 20);
  }

  /** Names the format, and for a Kubernetes object also its kind and name. */
  public String description() {
    return description;
  }

  /** Whether the first bytes tell a reader more than the {@link #description}. */
  public boolean isPlain() {
    return format == Format.TEXT || format == Format.JSON;
  }

  /** Whether Kubernetes has encrypted this value. */
  public boolean isEncrypted() {
    return format == Format.ENCRYPTED;
  }

  /** Whether this is a Kubernetes object whose deletion has been requested. */
  public boolean isBeingDeleted() {
    return format == Format.KUBERNETES
        && structure.orElseThrow() instanceof Fields object
        && object.byName().get("metadata") instanceof Fields metadata
        && metadata.byName().get("deletionTimestamp") instanceof Text;
  }

  /** Shows the value in hex if that is requested, or if it has no readable form. */
  public View view(boolean asHex) {
    if (asHex || format == Format.BINARY || format == Format.ENCRYPTED) {
      String rows = String.join("\n", RawBytes.hexRows(bytes, 0, HEX_BYTES_SHOWN_MAX));
      return new View(rows, true, bytes.length() > HEX_BYTES_SHOWN_MAX);
    }
    Bytes text = bytes;
    if (structure.isPresent()) {
      StringBuilder indented = new StringBuilder();
      structure.get().print(indented, "", TEXT_SHOWN_MAX);
      text = Bytes.utf8(indented.toString());
    }
    return new View(RawBytes.text(text, 0, TEXT_SHOWN_MAX), false, text.length() > TEXT_SHOWN_MAX);
  }
}
