package io.conclave.testkit.torture;

import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Three v3 keys in one directory that clients only change together: one transaction sets all to the
 * same value, or deletes all. A read or a watch response that shows them in different states has
 * seen half of a transaction.
 */
record KeyGroup(String directory) {
  /** The directory that contains all groups. */
  static final String ROOT = "/torture/v3";

  static final int SIZE = 3;

  /**
   * A key in a range response or in a watch event.
   *
   * @param value empty for a deletion
   * @param revision its {@code mod_revision}
   */
  record Entry(String key, String value, long revision) {
    static Entry of(JsonNode keyValue) {
      return new Entry(
          V3Requests.decode(keyValue.path("key")),
          V3Requests.decode(keyValue.path("value")),
          keyValue.path("mod_revision").asLong(0));
    }

    static List<Entry> ofRange(JsonNode response) {
      return response.path("kvs").valueStream().map(Entry::of).toList();
    }

    KeyGroup group() {
      return new KeyGroup(key.substring(0, key.lastIndexOf('/')));
    }
  }

  static KeyGroup named(String name) {
    return new KeyGroup(ROOT + "/" + name);
  }

  /** Whether each group that occurs has all its keys once, with one value and one revision. */
  static boolean areWhole(List<Entry> entries) {
    return entries.stream().collect(Collectors.groupingBy(Entry::group)).entrySet().stream()
        .allMatch(group -> group.getKey().isWhole(group.getValue()));
  }

  /**
   * Joins the changes of one revision into one event, in the form that {@link WatchCheck} takes.
   */
  static KeyEvent event(List<Entry> changes) {
    String values = join(changes.stream().map(Entry::value).distinct());
    return new KeyEvent(
        changes.getFirst().revision(),
        values.isEmpty() ? "delete" : "put",
        join(changes.stream().map(Entry::key)),
        values);
  }

  String key(int number) {
    return directory + "/" + number;
  }

  /** The keys after a write of {@code value} at {@code revision}. */
  List<Entry> entries(String value, long revision) {
    return IntStream.range(0, SIZE).mapToObj(i -> new Entry(key(i), value, revision)).toList();
  }

  /**
   * @param options further JSON fields, each with a leading comma
   */
  WireRequest range(String options) {
    return V3Requests.post("kv/range", "{%s%s}", V3Requests.below(directory), options);
  }

  /**
   * @param lease 0 for none
   */
  WireRequest put(String value, long lease) {
    return V3Requests.post("kv/txn", "{'success':[%s]}", puts(value, lease));
  }

  /** Sets all keys if the comparison, in JSON, holds; otherwise reads them. */
  WireRequest putIf(String comparison, String value) {
    return V3Requests.post(
        "kv/txn",
        "{'compare':[%s],'success':[%s],'failure':[{'request_range':{%s}}]}",
        comparison,
        puts(value, 0),
        V3Requests.below(directory));
  }

  WireRequest delete() {
    return V3Requests.post("kv/deleterange", "{%s}", V3Requests.below(directory));
  }

  private boolean isWhole(List<Entry> found) {
    Entry first = found.getFirst();
    return found.size() == SIZE && found.containsAll(entries(first.value(), first.revision()));
  }

  private String puts(String value, long lease) {
    String put = "{'request_put':{'key':'%s','value':'%s','lease':%d}}";
    return IntStream.range(0, SIZE)
        .mapToObj(i -> put.formatted(V3Requests.encode(key(i)), V3Requests.encode(value), lease))
        .collect(Collectors.joining(","));
  }

  private static String join(Stream<String> parts) {
    return parts.sorted().collect(Collectors.joining(","));
  }
}
