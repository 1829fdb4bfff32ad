package io.conclave.display;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.io.JsonStringEncoder;

/** The content of a JSON document or of a Kubernetes object. */
sealed interface Structure {
  /** A value that exceeds one of these limits is treated as text or as binary. */
  int BYTES_MAX = 2 << 20;

  int DEPTH_MAX = 64;
  int NODES_MAX = 50_000;

  record Text(String text) implements Structure {}

  /** A number, a keyword, or the description of binary data. It is shown without quotes. */
  record Literal(String text) implements Structure {}

  record Fields(Map<String, Structure> byName) implements Structure {}

  /**
   * The elements of a list.
   *
   * @param isInferred whether this is known to be a list only because a protobuf field was repeated
   */
  record Items(List<Structure> all, boolean isInferred) implements Structure {}

  /** Identifies the content, whatever the order of its fields. Without children, it is JSON. */
  default String canonical() {
    StringBuilder out = new StringBuilder();
    appendCanonical(out);
    return out.toString();
  }

  private void appendCanonical(StringBuilder out) {
    switch (this) {
      case Text(String text) -> out.append(quoted(text));
      case Literal(String text) -> out.append(text);
      case Items items -> {
        out.append('[');
        items.all.forEach(item -> item.appendCanonical(out.append(' ')));
        out.append(']');
      }
      case Fields fields -> {
        out.append('{');
        new TreeMap<>(fields.byName)
            .forEach((name, value) -> value.appendCanonical(out.append(quoted(name))));
        out.append('}');
      }
    }
  }

  /** Appends the content as indented JSON, and omits what would begin after {@code charsMax}. */
  default void print(StringBuilder out, String indent, int charsMax) {
    String inner = indent + "  ";
    if (this instanceof Fields fields && !fields.byName.isEmpty()) {
      String separator = "{\n";
      for (var rest = fields.byName.entrySet().iterator();
          rest.hasNext() && out.length() <= charsMax;
          separator = ",\n") {
        Map.Entry<String, Structure> field = rest.next();
        out.append(separator).append(inner).append(quoted(field.getKey())).append(": ");
        field.getValue().print(out, inner, charsMax);
      }
      out.append('\n').append(indent).append('}');
    } else if (this instanceof Items items && !items.all.isEmpty()) {
      for (int i = 0; i < items.all.size() && out.length() <= charsMax; i++) {
        out.append(i == 0 ? "[\n" : ",\n").append(inner);
        items.all.get(i).print(out, inner, charsMax);
      }
      out.append('\n').append(indent).append(']');
    } else {
      out.append(canonical());
    }
  }

  static String quoted(String text) {
    StringBuilder out = new StringBuilder("\"");
    JsonStringEncoder.getInstance().quoteAsString(text, out);
    return out.append('"').toString();
  }
}
