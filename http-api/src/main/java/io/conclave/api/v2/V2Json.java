package io.conclave.api.v2;

import io.conclave.api.keys.OpenWatches;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import java.time.LocalDate;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.util.ByteString;

/**
 * Serializes events and errors of the v2 keys API, byte for byte as etcd 2.3.8 does: fixed field
 * order, no spaces, one final newline (spec v2-keys §6). Values are copied from the stored bytes to
 * the response without an intermediate {@link String}.
 */
public final class V2Json {
  private static final Bytes ACTION = Bytes.utf8("{\"action\":\"");
  private static final Bytes NODE = Bytes.utf8("\",\"node\":{");
  private static final Bytes PREV_NODE = Bytes.utf8(",\"prevNode\":{");
  private static final Bytes KEY = Bytes.utf8("\"key\":\"");
  private static final Bytes VALUE = Bytes.utf8("\"value\":\"");
  private static final Bytes DIR = Bytes.utf8("\"dir\":true");

  /**
   * Digits that follow the milliseconds of an expiration. It is reported one nanosecond late, so
   * that it has nine fractional digits as in etcd: clients cut the microseconds out of them.
   */
  private static final String SUB_MILLI_DIGITS = "000001";

  private static final Bytes EXPIRATION = Bytes.utf8("\"expiration\":\"");
  private static final Bytes TTL = Bytes.utf8("\"ttl\":");
  private static final Bytes NODES = Bytes.utf8("\"nodes\":[");
  private static final Bytes MODIFIED_INDEX = Bytes.utf8("\"modifiedIndex\":");
  private static final Bytes CREATED_INDEX = Bytes.utf8("\"createdIndex\":");
  private static final Bytes ERROR_CODE = Bytes.utf8("{\"errorCode\":");
  private static final Bytes MESSAGE = Bytes.utf8(",\"message\":\"");
  private static final Bytes CAUSE = Bytes.utf8("\",\"cause\":\"");
  private static final Bytes INDEX = Bytes.utf8("\",\"index\":");
  private static final Bytes END = Bytes.utf8("}\n");

  private static final int NODE_BYTES_EXPECTED = 160;

  /** Maximum size of a node's JSON, not counting its key and value. */
  private static final int NODE_BYTES_MAX = 256;

  /** Maximum size of an error's JSON, not counting its cause. */
  private static final int ERROR_BYTES_MAX = 160;

  /** Maximum size of one byte of a key or value after escaping. */
  private static final int ESCAPE_BYTES_MAX = 6;

  private static final long MILLIS_A_DAY = 86_400_000;

  /** Serializes watch events, which have the same text as the response to a read or write. */
  static final OpenWatches.Writer LINES =
      new OpenWatches.Writer() {
        @Override
        public long bytesMax(KeyEvent event) {
          return V2Json.bytesMax(event);
        }

        @Override
        public ByteString write(KeyEvent event, int bytesMax) {
          return V2Json.event(event, bytesMax);
        }
      };

  private V2Json() {}

  /** Returns the body of the response to a read or write. */
  public static ByteString event(KeyEvent event) {
    return write(event).toByteString();
  }

  /** The body of an error of the keys API; its cause is left out if empty. */
  public static ByteString error(V2Error error) {
    JsonBytes json = new JsonBytes((int) bytesMax(error));
    json.raw(ERROR_CODE).number(error.code().number());
    json.raw(MESSAGE).raw(error.code().message());
    if (error.causeBytes() > 0) {
      json.raw(CAUSE);
      error.causeParts().forEach(part -> json.escaped(part.read()));
    }
    return json.raw(INDEX).number(error.index()).raw(END).toByteString();
  }

  /** Returns an upper bound on the length of {@link #error}. */
  static long bytesMax(V2Error error) {
    return ERROR_BYTES_MAX
        + error.causeParts().stream().map(Value::read).mapToLong(JsonBytes::escapedLength).sum();
  }

  /** Returns a close upper bound on the length of {@link #event}. */
  static long bytesMax(KeyEvent event) {
    long keyBytes = event.key().isRoot() ? 0 : JsonBytes.escapedLength(event.key().bytes());
    return NODE_BYTES_MAX
        + bytesMax(event.node(), keyBytes)
        + event.prevNode().map(before -> bytesMax(before, keyBytes)).orElse(0L);
  }

  /** Bounds the size of a subtree. Scans each name only once, however deep the nodes are. */
  private static long bytesMax(NodeView node, long keyBytes) {
    long bytes = NODE_BYTES_MAX + keyBytes + JsonBytes.escapedLength(node.value());
    for (NodeView child : node.nodes()) {
      bytes += bytesMax(child, keyBytes + 1 + JsonBytes.escapedLength(child.key().name()));
    }
    return bytes;
  }

  /**
   * Whether {@link #event} certainly fits in {@code bytes}. This quick check does not scan the
   * data.
   */
  static boolean isWithin(int bytes, KeyEvent event) {
    int prevBytes = event.prevNode().map(prev -> prev.content().length()).orElse(0);
    long plain = 2L * event.key().length() + event.node().content().length() + prevBytes;
    return event.node().nodes().isEmpty() && 3 * NODE_BYTES_MAX + ESCAPE_BYTES_MAX * plain <= bytes;
  }

  /**
   * @param bytesExpected initial size of the buffer, which doubles when it is full
   */
  static ByteString event(KeyEvent event, int bytesExpected) {
    return write(event, new JsonBytes(bytesExpected), List::iterator).toByteString();
  }

  private static JsonBytes write(KeyEvent event) {
    int prevBytes = event.prevNode().map(V2Json::bytesExpected).orElse(0);
    return write(event, new JsonBytes(bytesExpected(event.node()) + prevBytes), List::iterator);
  }

  /**
   * @param children iterates over the children of a directory, with their values in the heap
   */
  static JsonBytes write(
      KeyEvent event, JsonBytes json, Function<List<NodeView>, Iterator<NodeView>> children) {
    json.raw(ACTION).raw(event.action().json()).raw(NODE);
    node(event.node(), json, children);
    event
        .prevNode()
        .ifPresent(prev -> {
          json.raw(PREV_NODE);
          node(prev, json, children);
        });
    return json.raw(END);
  }

  private static int bytesExpected(NodeView node) {
    int children = node.nodes().size() * NODE_BYTES_EXPECTED;
    return NODE_BYTES_EXPECTED + node.content().length() + children;
  }

  /** Writes a node's fields and closing brace. The caller has written the opening brace. */
  private static void node(
      NodeView node, JsonBytes json, Function<List<NodeView>, Iterator<NodeView>> children) {
    Fields fields = new Fields(json);
    if (!node.key().isRoot()) {
      fields.next(KEY);
      path(node.key(), json);
    }
    if (node.hasValue()) {
      fields.next(VALUE).escaped(node.value()).raw('"');
    }
    if (node.dir()) {
      fields.next(DIR);
    }
    if (node.hasExpiration()) {
      fields.next(EXPIRATION);
      timestamp(node.expiration(), json);
      json.raw('"');
      if (node.ttl() != 0) {
        fields.next(TTL).number(node.ttl());
      }
    }
    if (!node.nodes().isEmpty()) {
      fields.next(NODES);
      for (Iterator<NodeView> rest = children.apply(node.nodes()); rest.hasNext(); ) {
        node(rest.next(), json.raw('{'), children);
        json.raw(rest.hasNext() ? ',' : ']');
      }
    }
    if (node.modifiedIndex() != 0) {
      fields.next(MODIFIED_INDEX).number(node.modifiedIndex());
    }
    if (node.createdIndex() != 0) {
      fields.next(CREATED_INDEX).number(node.createdIndex());
    }
    json.raw('}');
  }

  private static void path(KeyPath key, JsonBytes json) {
    for (Bytes component : key.components()) {
      json.raw('/').escaped(component);
    }
    json.raw('"');
  }

  /**
   * Writes a time as RFC 3339 in UTC, with nine fractional digits (see {@link #SUB_MILLI_DIGITS}).
   */
  static void timestamp(long unixMillis, JsonBytes json) {
    LocalDate day = LocalDate.ofEpochDay(Math.floorDiv(unixMillis, MILLIS_A_DAY));
    int millis = Math.floorMod(unixMillis, (int) MILLIS_A_DAY);
    json.padded(day.getYear(), 4).raw('-').padded(day.getMonthValue(), 2);
    json.raw('-').padded(day.getDayOfMonth(), 2).raw('T');
    json.padded(millis / 3_600_000, 2).raw(':');
    json.padded(millis / 60_000 % 60, 2).raw(':').padded(millis / 1000 % 60, 2);
    json.raw('.').padded(millis % 1000, 3).raw(SUB_MILLI_DIGITS).raw("Z");
  }

  /** Puts commas between the fields of an object. */
  private static final class Fields {
    private final JsonBytes json;
    private boolean first = true;

    Fields(JsonBytes json) {
      this.json = json;
    }

    JsonBytes next(Bytes name) {
      if (!first) {
        json.raw(',');
      }
      first = false;
      return json.raw(name);
    }
  }
}
