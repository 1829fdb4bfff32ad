package io.conclave.testkit.siege;

import static io.conclave.testkit.siege.Http2Text.BEGIN;
import static io.conclave.testkit.siege.Http2Text.BEGIN_WITHOUT_LIMIT;
import static io.conclave.testkit.siege.Http2Text.call;
import static io.conclave.testkit.siege.Http2Text.field;
import static io.conclave.testkit.siege.Http2Text.frame;
import static io.conclave.testkit.siege.Http2Text.open;
import static io.conclave.testkit.siege.Http2Text.send;
import static io.conclave.testkit.siege.Http2Text.stream;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchService;
import io.conclave.testkit.wire.WireConnection;
import java.io.IOException;
import java.util.List;

/** The v3 kinds of {@link Mischief}, whose clients multiplex many calls on each connection. */
final class V3Mischief {
  private static final String TOP = "/siege/v3/";

  /** The range end for all keys that begin with {@link #TOP}. */
  private static final String TOP_END = "/siege/v30";

  private V3Mischief() {}

  static void unreadResponses(SiegeClient visit) throws IOException, InterruptedException {
    String key = TOP + "unread/" + visit.number(1, 9);
    String value = "u".repeat(visit.number(1, 1_000_000));
    visit.exchange(visit.connect(), Mischief.set(key, "value=" + value));
    var query = visit.any(List.of(range(key, ""), range(TOP, TOP_END)));
    for (int i = visit.number(1, 20); i > 0; i--) {
      WireConnection client = visit.connectWithSmallBuffer();
      visit.send(client, visit.any(List.of(BEGIN, BEGIN_WITHOUT_LIMIT)));
      int calls = visit.number(1, 200);
      for (int number = 0; number < calls; number++) {
        visit.send(client, call(number, KvService.RANGE, query));
      }
    }
    visit.linger();
  }

  static void stalledWatches(SiegeClient visit) throws IOException, InterruptedException {
    var watch =
        new WatchRequest()
            .createRequest(
                new WatchCreateRequest()
                    .key(TOP)
                    .rangeEnd(TOP_END)
                    .startRevision(visit.number(1, 10_000))
                    .prevKv(true));
    for (int i = visit.number(1, 10); i > 0; i--) {
      WireConnection client = visit.connectWithSmallBuffer();
      StringBuilder watches = new StringBuilder(BEGIN_WITHOUT_LIMIT);
      int calls = visit.number(1, 100);
      for (int number = 0; number < calls; number++) {
        watches.append(open(number, WatchService.WATCH));
        watches.append(send(number, watch, false).repeat(visit.number(1, 5)));
      }
      visit.send(client, watches.toString());
    }
    String value = "value=" + "w".repeat(visit.number(1, 100_000));
    visit.flood(
        visit.connect(),
        visit.number(10, 300),
        i -> Mischief.set(TOP + "watched/" + i % 9, value + i));
    visit.linger();
  }

  static void endingLeases(SiegeClient visit) throws IOException, InterruptedException {
    WireConnection client = visit.connect();
    visit.send(client, BEGIN_WITHOUT_LIMIT);
    int first = visit.number(1, 1_000_000_000);
    int leases = visit.number(1, 2_000);
    int number = 0;
    for (int lease = first; lease < first + leases; lease++) {
      var grant = new LeaseGrantRequest().ttl(1).id(lease);
      var key = put(TOP + "leased/" + lease % 500, "l").lease(lease);
      String calls = call(number++, LeaseService.LEASE_GRANT, grant);
      visit.send(client, calls + call(number++, KvService.PUT, key));
    }
    visit.linger();
  }

  static void frames(SiegeClient visit) throws IOException, InterruptedException {
    String text = "h".repeat(100);
    String begun = frame(Http2Text.HEADERS, 0, 1, field("a", text));
    List<String> floods =
        List.of(
            frame(Http2Text.PING, 0, 0, "12345678"),
            frame(Http2Text.SETTINGS, 0, 0, ""),
            frame(Http2Text.SETTINGS, 0, 0, "\0\3\0\0\0\0\0\4\0\0\0\0"),
            frame(Http2Text.PRIORITY, 0, 3, "\0\0\0\1\1"),
            frame(Http2Text.WINDOW_UPDATE, 0, 0, "\0\0\0\1"),
            frame(Http2Text.DATA, 0, 1, ""),
            frame(77, 0, 0, text),
            frame(Http2Text.CONTINUATION, 0, 1, field("a", text)));
    for (int i = visit.number(1, 20); i > 0; i--) {
      WireConnection client = visit.connectWithSmallBuffer();
      String flood = visit.any(floods);
      String before = flood.equals(floods.getLast()) ? begun : open(0, WatchService.WATCH);
      visit.send(client, BEGIN + before);
      boolean taken = true;
      for (int sent = visit.number(1, 100); sent > 0 && taken; sent--) {
        taken = visit.send(client, flood.repeat(100));
      }
    }
  }

  static void resets(SiegeClient visit) throws IOException, InterruptedException {
    WireConnection client = visit.connect();
    visit.send(client, BEGIN);
    var query = range(TOP, TOP_END);
    String cancel = "\0\0\0\10";
    boolean taken = true;
    int calls = visit.number(10, 20_000);
    for (int number = 0; number < calls && taken; number++) {
      String reset = frame(Http2Text.RST_STREAM, 0, stream(number), cancel);
      taken = visit.send(client, call(number, KvService.RANGE, query) + reset);
    }
  }

  static void garbled(SiegeClient visit) throws IOException, InterruptedException {
    for (int i = visit.number(10, 300); i > 0; i--) {
      byte[] bytes =
          Http2Text.bytes(BEGIN + call(0, KvService.PUT, put(TOP + "garbled", "1"))).toArray();
      for (int changes = visit.number(1, 8); changes > 0; changes--) {
        bytes[visit.number(1, bytes.length) - 1] = (byte) visit.number(1, 255);
      }
      WireConnection client = visit.connect();
      visit.send(client, Bytes.adopt(bytes));
      client.endOutput();
    }
    visit.linger();
  }

  private static PutRequest put(String key, String value) {
    return new PutRequest().key(key).value(value);
  }

  /**
   * @param end the range end; empty for a single key
   */
  private static RangeRequest range(String key, String end) {
    return new RangeRequest().key(key).rangeEnd(end);
  }
}
