package io.conclave.api.v1;

import io.conclave.api.keys.EventValues;
import io.conclave.api.keys.OpenWatches;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.json.JsonBytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.V2Error;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.http.ReadMemory;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.http.Responses;
import io.conclave.net.wire.StreamedBody;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Iterator;
import java.util.List;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * Builds the responses of the v1 API as the etcd server of July 2013 wrote them: flat JSON objects
 * without a newline, as plain text, and without etcd's own headers (spec v1 §2, §10).
 */
final class V1Responses {
  /** Maximum size of a JSON object, not counting its key and values. */
  private static final int OBJECT_BYTES_MAX = 256;

  private static final Bytes NOT_EQUAL = Bytes.utf8("!=");
  private static final Bytes TEST_AND_SET = Bytes.utf8("TestAndSet: ");

  private static final DateTimeFormatter LOCAL_TIME =
      DateTimeFormatter.ISO_OFFSET_DATE_TIME.withZone(ZoneId.systemDefault());

  /** Serializes watch events, which have the same text as the response to the write. */
  static final OpenWatches.Writer EVENTS =
      new OpenWatches.Writer() {
        @Override
        public long bytesMax(KeyEvent event) {
          return V1Responses.bytesMax(event);
        }

        @Override
        public ByteString write(KeyEvent event, int bytesMax) {
          return V1Responses.write(event, bytesMax);
        }
      };

  private final ResponseBudget budget;
  private final LongResponses longResponses;

  V1Responses(LongResponses longResponses) {
    this.longResponses = longResponses;
    this.budget = longResponses.budget();
  }

  /** The errors whose number or message differs from v2. */
  enum Code {
    COMPARE_FAILED(101, "The given PrevValue is not equal to the value of the key"),
    NOT_A_FILE(102, "Not A File"),
    VALUE_REQUIRED(200, "Value is Required in POST form"),
    WATCH_ENDED(500, "watcher is cleared due to etcd recovery");

    private final int number;
    private final String message;

    Code(int number, String message) {
      this.number = number;
      this.message = message;
    }
  }

  /** Builds the response to a write. As in v2, it omits the values if the budget is exhausted. */
  HttpResponse written(KeyEvent event) {
    long bytesMax = bytesMax(event);
    return budget.buildWithinBudget(
        bytesMax,
        () -> text(write(event, (int) bytesMax)),
        why -> {
          KeyEvent done = event.withoutValues();
          return budget.countedAnyway(text(write(done, (int) bytesMax(done))));
        });
  }

  /** Builds the response to the read of a file. */
  HttpResponse file(KeyEvent event, ReadMemory memory) {
    long bytesMax = bytesMax(event);
    return memory.build(bytesMax, () -> text(write(event, (int) bytesMax)));
  }

  /** Builds the response that lists the children of a directory, always as an array. */
  HttpResponse listing(KeyEvent directory, ReadMemory memory) {
    List<NodeView> nodes = directory.node().nodes();
    if (EventValues.isLongListing(directory)) {
      StreamedBody body =
          EventValues.inPieces(
              longResponses,
              memory,
              directory,
              (json, children) -> write(children.apply(nodes), directory.index(), json));
      return Responses.streamed(HttpResponse.create(), Responses.TEXT, body);
    }
    long bytesMax = 2 + nodes.stream().mapToLong(V1Responses::bytesMax).sum();
    return memory.build(
        bytesMax,
        () ->
            text(
                write(nodes.iterator(), directory.index(), new JsonBytes((int) bytesMax))
                    .toByteString()));
  }

  /** Builds the response for an error that has the same message in v1 and v2. */
  HttpResponse error(V2Error error) {
    V2Error.Code code = error.code();
    return error(code.httpStatus(), code.number(), code.message(), cause(error));
  }

  HttpResponse error(Code code, Bytes cause) {
    return error(400, code.number, code.message, List.of(cause));
  }

  /**
   * Builds the response to a failed comparison. It has the two values in the opposite order to v2.
   *
   * @param error the v2 error, whose cause is {@code [given != actual]} in five parts
   */
  HttpResponse compareFailed(V2Error error) {
    List<Bytes> parts = cause(error);
    List<Bytes> cause = List.of(TEST_AND_SET, parts.get(3), NOT_EQUAL, parts.get(1));
    return error(400, Code.COMPARE_FAILED.number, Code.COMPARE_FAILED.message, cause);
  }

  /** Builds an error response. The cause is omitted if it does not fit in the response budget. */
  private HttpResponse error(int status, int number, String message, List<Bytes> cause) {
    long bytesMax = OBJECT_BYTES_MAX + cause.stream().mapToLong(JsonBytes::escapedLength).sum();
    return budget.buildWithinBudget(
        bytesMax,
        () -> Responses.of(status, Responses.TEXT, write(number, message, cause, (int) bytesMax)),
        why -> error(status, number, message, List.of()));
  }

  private static List<Bytes> cause(V2Error error) {
    return error.causeParts().stream().map(Value::read).toList();
  }

  static HttpResponse text(ByteString body) {
    return Responses.of(200, Responses.TEXT, body);
  }

  private static ByteString write(int number, String message, List<Bytes> cause, int bytesMax) {
    JsonBytes json = new JsonBytes(bytesMax);
    json.raw("{\"errorCode\":").number(number).raw(",\"message\":").string(message);
    if (cause.stream().anyMatch(part -> !part.isEmpty())) {
      json.raw(",\"cause\":\"");
      cause.forEach(json::escaped);
      json.raw('"');
    }
    return json.raw('}').toByteString();
  }

  private static long bytesMax(KeyEvent event) {
    return bytesMax(event.node())
        + event.prevNode().map(before -> JsonBytes.escapedLength(before.value())).orElse(0L);
  }

  private static long bytesMax(NodeView node) {
    return OBJECT_BYTES_MAX
        + JsonBytes.escapedLength(node.key().bytes())
        + JsonBytes.escapedLength(node.value());
  }

  private static JsonBytes write(Iterator<NodeView> nodes, long index, JsonBytes json) {
    json.raw('[');
    while (nodes.hasNext()) {
      write("GET", nodes.next(), Bytes.EMPTY, false, index, json);
      if (nodes.hasNext()) {
        json.raw(',');
      }
    }
    return json.raw(']');
  }

  private static ByteString write(KeyEvent event, int bytesMax) {
    JsonBytes json = new JsonBytes(bytesMax);
    Bytes before = event.prevNode().map(NodeView::value).orElse(Bytes.EMPTY);
    NodeView node = event.node();
    if (event.action().removes()) {
      write("DELETE", withExpirationOf(event, node), before, false, event.index(), json);
    } else {
      String action = event.action() == KeyEvent.Action.GET ? "GET" : "SET";
      write(action, node, before, event.created(), event.index(), json);
    }
    return json.toByteString();
  }

  /**
   * Returns a removed node as v1 reports it: with its expiration time, but without a remaining TTL.
   */
  private static NodeView withExpirationOf(KeyEvent event, NodeView removed) {
    return event
        .prevNode()
        .map(before ->
            new NodeView(
                removed.key(),
                false,
                Bytes.EMPTY,
                before.dir(),
                before.hasExpiration(),
                before.expiration(),
                0,
                List.of(),
                0,
                0))
        .orElse(removed);
  }

  private static void write(
      String action, NodeView node, Bytes before, boolean created, long index, JsonBytes json) {
    json.raw("{\"action\":\"").raw(action).raw("\",\"key\":\"").escaped(node.key().bytes());
    json.raw('"');
    if (node.dir()) {
      json.raw(",\"dir\":true");
    }
    value(",\"prevValue\":\"", before, json);
    value(",\"value\":\"", node.value(), json);
    if (created) {
      json.raw(",\"newKey\":true");
    }
    if (node.hasExpiration()) {
      // One nanosecond late, as in v2.
      String time = LOCAL_TIME.format(Instant.ofEpochMilli(node.expiration()).plusNanos(1));
      json.raw(",\"expiration\":\"").raw(time).raw('"');
      // The v1 server rounded the remaining time down, whereas v2 rounds it up.
      if (node.ttl() > 1) {
        json.raw(",\"ttl\":").number(node.ttl() - 1);
      }
    }
    json.raw(",\"index\":").number(index).raw('}');
  }

  private static void value(String name, Bytes value, JsonBytes json) {
    if (!value.isEmpty()) {
      json.raw(name).escaped(value).raw('"');
    }
  }
}
