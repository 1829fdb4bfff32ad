package io.conclave.api.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.TestServer;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHead;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Watches over real connections (spec v2-keys §13, divergences 2 and 5). */
final class WatchStreamTest {
  private static final int QUEUE_EVENTS = 4;
  private static final int HISTORY = 1000;
  private static final String LARGE = "x".repeat(60_000);

  /** More than sockets hold. */
  private static final int TEXT_BYTES = 12_000_000;

  /** What JSON makes of a control character. */
  private static final int ESCAPED_BYTES = 6;

  /** Far more events than sockets hold. */
  private static final int EVENTS_ENOUGH = 2000;

  private static TestServer server;
  private static int port;

  /** Writes what the watches see. */
  private WireConnection writer;

  @BeforeAll
  static void start() {
    server = TestServer.start("conclave.http.watch-queue-events = " + QUEUE_EVENTS);
    port = server.clientPort();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void connect() throws IOException {
    writer = WireConnection.to(port);
  }

  @AfterEach
  void nothingIsLeftOpen() throws IOException {
    writer.close();
    awaitWatchers(0);
    server.await("connections are closed", () -> server.client().connections() == 0);
  }

  @Test
  void aLongPollTellsItsHeadAtOnceAndEndsWithItsEvent() throws IOException {
    String index = put("/poll", "x").header("X-Etcd-Index");
    try (WireConnection poll = watch("/v2/keys/poll?wait=true")) {
      WireHead head = poll.readHead();
      assertEquals(200, head.status());
      assertEquals(index, head.header("X-Etcd-Index").orElseThrow());
      assertEquals("2", head.header("X-Raft-Term").orElseThrow());
      assertEquals("application/json", head.header("Content-Type").orElseThrow());
      assertEquals("chunked", head.header("Transfer-Encoding").orElseThrow());
      WireResponse put = put("/poll", "y");
      assertEquals(put.text(), poll.readChunk());
      assertEquals("", poll.readChunk());
      awaitWatchers(0);
      assertEquals(200, poll.request("GET", "/v2/keys/poll").readResponse("GET").status());
    }
  }

  @Test
  void keysOfOpenWatchesTakeRoom() throws IOException {
    String key = "/v2/keys/" + "k".repeat(30_000) + "?wait=true";
    try (TestServer small = TestServer.start("conclave.http.watch-bytes-max = 384 KiB")) {
      try (WireConnection one = WireConnection.to(small.clientPort());
          WireConnection three = WireConnection.to(small.clientPort())) {
        assertEquals(200, one.request("GET", key).readHead().status());
        try (WireConnection two = WireConnection.to(small.clientPort())) {
          assertEquals(200, two.request("GET", key).readHead().status());
          assertTrue(three.request("GET", key).readResponse("GET").text().contains("open watches"));
          small.await("both are counted", () -> small.watchers() == 2);
        }
        small.await("one is left", () -> small.watchers() == 1);
        // The watcher goes when its reader has gone, but the room only when the connection closes.
        small.await("the room is free", () -> admits(small, key));
      }
    }
  }

  private static boolean admits(TestServer member, String watch) {
    try (WireConnection connection = WireConnection.to(member.clientPort())) {
      return connection.request("GET", watch).readHead().status() == 200;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Else clients that read nothing but the head could hold any amount of memory. */
  @Test
  void aLongTextCountsUntilAllHaveTakenIt() throws IOException {
    List<WireConnection> polls = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      polls.add(watch("/v2/keys/long?wait=true"));
      assertEquals(200, polls.getLast().readHead().status());
    }
    String written = put("/long", "%01".repeat(TEXT_BYTES / ESCAPED_BYTES)).text();
    server.await("the text is held", () -> waitingBytes() > TEXT_BYTES);
    for (WireConnection poll : polls) {
      assertEquals(written, poll.readEvent());
      assertEquals("", poll.readEvent());
      poll.close();
    }
    server.await("nothing is held", () -> waitingBytes() == 0);
  }

  private static long waitingBytes() {
    try {
      String metrics = WireConnection.ask(port, "GET", "/metrics").text();
      String value = metrics.replaceFirst("(?s).*\netcd_watch_waiting_bytes (\\S+).*", "$1");
      return (long) Double.parseDouble(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aLongPollFromThePastAnswersAtOnce() throws IOException {
    WireResponse first = put("/past", "one");
    WireResponse second = put("/past", "two");
    try (WireConnection poll =
        watch("/v2/keys/past?wait=true&waitIndex=" + first.header("X-Etcd-Index"))) {
      assertEquals(
          second.header("X-Etcd-Index"), poll.readHead().header("X-Etcd-Index").orElseThrow());
      assertEquals(first.text(), poll.readChunk());
      assertEquals("", poll.readChunk());
    }
  }

  @Test
  void aStreamFromThePastGetsAllOfItAndGoesOnLive() throws IOException {
    WireResponse first = put("/both/first", "x");
    List<String> bodies = new ArrayList<>(List.of(first.text()));
    for (int i = 0; i < 3 * QUEUE_EVENTS; i++) {
      bodies.add(put("/both/" + i, "x").text());
    }
    String from = "&waitIndex=" + first.header("X-Etcd-Index");
    try (WireConnection stream =
        watch("/v2/keys/both?wait=true&stream=true&recursive=true" + from)) {
      stream.readHead();
      for (String body : bodies) {
        assertEquals(body, stream.readChunk());
      }
      assertEquals(put("/both/live", "x").text(), stream.readChunk());
    }
  }

  @Test
  void anIndexThatIsGoneIsRefused() throws IOException {
    long gone = Long.parseLong(put("/gone", "x").header("X-Etcd-Index"));
    for (int i = 0; i < HISTORY; i++) {
      writer.request("PUT", "/v2/keys/gone?value=x");
    }
    for (int i = 0; i < HISTORY; i++) {
      assertEquals(200, writer.readResponse("PUT").status());
    }
    WireResponse refused =
        WireConnection.ask(port, "GET", "/v2/keys/gone?wait=true&waitIndex=" + gone);
    assertEquals(400, refused.status());
    assertEquals(
        "{\"errorCode\":401,"
            + "\"message\":\"The event in requested index is outdated and cleared\","
            + "\"cause\":\"the requested history has been cleared ["
            + (gone + 1)
            + "/"
            + gone
            + "]\",\"index\":"
            + (gone + HISTORY)
            + "}\n",
        refused.text());
  }

  @Test
  void aClientThatLeavesIsForgotten() throws IOException {
    try (WireConnection stream = watch("/v2/keys/left?wait=true&stream=true");
        WireConnection poll = watch("/v2/keys/left?wait=true")) {
      stream.readHead();
      poll.readHead();
      awaitWatchers(2);
    }
    awaitWatchers(0);
  }

  @Test
  void aClientThatLeavesBeforeItReadsTheHeadIsForgotten() throws IOException {
    try (WireConnection stream = WireConnection.to(port)) {
      stream.request("GET", "/v2/keys/left?wait=true&stream=true");
      awaitWatchers(1);
    }
    awaitWatchers(0);
  }

  @Test
  void aClientThatNeverReadsBlocksNobodyAndEnds() throws IOException {
    try (WireConnection idle = WireConnection.withSmallBuffer(port);
        WireConnection other = watch("/v2/keys/big?wait=true&stream=true")) {
      idle.request("GET", "/v2/keys/big?wait=true&stream=true");
      other.readHead();
      awaitWatchers(2);
      long slowBefore = slow();
      int sent = 0;
      while (slow() == slowBefore) {
        assertEquals(put("/big", LARGE).text(), other.readEvent());
        sent++;
        assertTrue(sent < EVENTS_ENOUGH, "the queue of a client that never reads is not full");
      }
      awaitWatchers(1);
      assertEquals(put("/big", "after").text(), other.readChunk());

      idle.readHead();
      int received = 0;
      while (!idle.readEvent().isEmpty()) {
        received++;
      }
      assertTrue(received >= QUEUE_EVENTS && received < sent, received + " of " + sent);
      assertTrue(received < 300, "watch-bytes-max alone allows about 350 events: " + received);
      assertEquals(200, idle.request("GET", "/v2/keys/big").readResponse("GET").status());
    }
  }

  @Test
  void aClientThatNeverReadCanLeave() throws IOException {
    try (WireConnection idle = WireConnection.withSmallBuffer(port)) {
      idle.request("GET", "/v2/keys/big?wait=true&stream=true");
      awaitWatchers(1);
      long slowBefore = slow();
      for (int sent = 0; slow() == slowBefore; sent++) {
        put("/big", LARGE);
        assertTrue(sent < EVENTS_ENOUGH, "the queue of a client that never reads is not full");
      }
    }
  }

  private static WireConnection watch(String target) throws IOException {
    return WireConnection.to(port).request("GET", target);
  }

  private WireResponse put(String key, String value) throws IOException {
    return writer.form("PUT", "/v2/keys" + key, "value=" + value);
  }

  private static long slow() {
    return server.gateways().watchStats().get().slow();
  }

  private static void awaitWatchers(int watchers) {
    server.await("watchers: " + watchers, () -> server.watchers() == watchers);
  }
}
