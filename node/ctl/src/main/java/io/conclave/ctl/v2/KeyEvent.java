package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.process.Console;
import java.io.PrintStream;
import java.util.regex.Pattern;

/**
 * A response of the v2 keys API: the action, the resulting node and the previous node.
 *
 * @param index the store's index at the time of the response, or when a watch began
 */
public record KeyEvent(Json json, String index) {
  private static final String SHOWN_WITHOUT_VALUE = "delete";

  /** Matches the JSON escape of U+FFFD, unless its backslash is itself escaped. */
  private static final Pattern ESCAPED_REPLACEMENT =
      Pattern.compile("(?<!\\\\)((?:\\\\\\\\)*)\\\\ufffd");

  String action() {
    return json.at("action").text();
  }

  Json node() {
    return json.at("node");
  }

  String key() {
    return node().at("key").text();
  }

  public Bytes value() {
    return Bytes.utf8(node().at("value").text());
  }

  public boolean isDirectory() {
    return node().at("dir").isTrue();
  }

  long modifiedIndex() {
    return node().at("modifiedIndex").number();
  }

  /** Prints the event in one of the formats of {@code --output}. */
  void print(Console console, String format) {
    boolean deleted = action().equals(SHOWN_WITHOUT_VALUE);
    PrintStream out = console.out();
    switch (format) {
      case "simple" -> {
        if (deleted) {
          printPreviousValue(console);
        } else {
          console.line(value());
        }
      }
      case "extended" -> {
        out.println("Key: " + key());
        out.println("Created-Index: " + node().at("createdIndex").number());
        out.println("Modified-Index: " + modifiedIndex());
        if (json.at("prevNode").isObject()) {
          printPreviousValue(console);
        }
        out.println("TTL: " + node().at("ttl").number());
        out.println("Index: " + index);
        if (!deleted) {
          out.println();
          console.line(value());
        }
      }
      case "json" -> console.line(asJson());
      default -> console.err().println("Unsupported output format: " + format);
    }
  }

  private void printPreviousValue(Console console) {
    console.out().print("PrevNode.Value: ");
    console.line(Bytes.utf8(json.at("prevNode").at("value").text()));
  }

  /**
   * Formats the event with the fields and order of etcd's client, which differ slightly from the
   * API's.
   */
  private Bytes asJson() {
    String text =
        "{\"action\":"
            + json.at("action").raw().utf8()
            + ",\"node\":"
            + node(json.at("node"))
            + ",\"prevNode\":"
            + node(json.at("prevNode"))
            + "}";
    return Bytes.utf8(text);
  }

  private static String node(Json node) {
    if (!node.isObject()) {
      return "null";
    }
    var text = new StringBuilder("{\"key\":").append(raw(node, "key"));
    if (node.at("dir").isTrue()) {
      text.append(",\"dir\":true");
    }
    text.append(",\"value\":").append(raw(node, "value")).append(",\"nodes\":null");
    text.append(",\"createdIndex\":").append(node.at("createdIndex").number());
    text.append(",\"modifiedIndex\":").append(node.at("modifiedIndex").number());
    if (!node.at("expiration").text().isEmpty()) {
      text.append(",\"expiration\":").append(raw(node, "expiration"));
    }
    long ttl = node.at("ttl").number();
    return text.append(ttl == 0 ? "" : ",\"ttl\":" + ttl).append('}').toString();
  }

  /**
   * Returns a field as the member wrote it, except that U+FFFD is unescaped, as etcd's client
   * prints it.
   */
  private static String raw(Json node, String name) {
    Bytes raw = node.at(name).raw();
    return raw.isEmpty() ? "\"\"" : ESCAPED_REPLACEMENT.matcher(raw.utf8()).replaceAll("$1\ufffd");
  }
}
