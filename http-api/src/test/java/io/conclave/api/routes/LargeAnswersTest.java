package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What answers that are made and sent may take of the memory together. */
@Tag("slow")
final class LargeAnswersTest {
  private static final String SMALL = "conclave.http.answers-bytes-max = 200000";
  private static final String FITS = "abc\"".repeat(24_000); // 120,000 bytes with its escapes
  private static final String IN_PARTS = "read parts of it, or give the members a larger heap";

  private final Stopwatch clock = new Stopwatch();

  @Test
  void aLargeAnswerIsWholeAndLeavesItsPlace() throws IOException {
    try (TestServer server = TestServer.start(SMALL)) {
      assertEquals(201, put(server, "/v2/keys/a", FITS).status());
      WireResponse got = WireConnection.ask(server.clientPort(), "GET", "/v2/keys/a");
      assertEquals(200, got.status());
      assertTrue(got.text().contains("\"value\":\"" + FITS.replace("\"", "\\\"") + "\""));
      assertTrue(got.text().endsWith("}}\n"));
      server.await("its place is free", () -> taken(server) == 0);
    }
  }

  @Test
  void anAnswerWithoutRoomIsRefusedAndThatToAWriteIsShort() throws IOException {
    try (TestServer server = TestServer.start(SMALL)) {
      put(server, "/v2/keys/d/a", FITS);
      put(server, "/v2/keys/d/b", FITS);
      WireResponse listing =
          WireConnection.ask(server.clientPort(), "GET", "/v2/keys/?recursive=true");
      assertEquals(500, listing.status());
      assertTrue(listing.text().contains("\"errorCode\":300"), listing.text());
      assertTrue(listing.text().contains(IN_PARTS), listing.text());
      WireResponse written = put(server, "/v2/keys/d/a", FITS); // its answer would show both values
      assertEquals(200, written.status());
      assertEquals(
          "{\"action\":\"set\",\"node\":{\"key\":\"/d/a\",\"modifiedIndex\":6,\"createdIndex\":6}}\n",
          written.text());
      assertEquals(200, WireConnection.ask(server.clientPort(), "GET", "/v2/keys/d/a").status());
      assertEquals(200, WireConnection.ask(server.clientPort(), "GET", "/v2/keys/").status());
      server.await("all places are free", () -> taken(server) == 0);
    }
  }

  @Test
  void aWriteOfALongKeyIsNotRefusedAfterItIsApplied() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.answers-bytes-max = 1")) {
      assertEquals(201, put(server, "/v2/keys/" + "k".repeat(3_000), "1").status());
      assertEquals(200, put(server, "/v1/keys/" + "k".repeat(3_000), "2").status());
    }
  }

  @Test
  void aShortListingNeedsNoRoom() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.answers-bytes-max = 1")) {
      put(server, "/v2/keys/d/a", "1");
      put(server, "/v2/keys/d/b", "2");
      assertEquals(200, WireConnection.ask(server.clientPort(), "GET", "/v2/keys/d").status());
      assertEquals(
          200, WireConnection.ask(server.clientPort(), "GET", "/v2/keys/?recursive=true").status());
    }
  }

  @Test
  @Tag("gate")
  void whoTakesNothingOfAnAnswerLosesItsPlace() throws IOException {
    String settings = "conclave.http { answers-bytes-max = 64 MiB, idle-timeout = 1s }";
    try (TestServer server = TestServer.start(settings, clock::nanos)) {
      for (int i = 0; i < 8; i++) { // more than the kernel holds for a connection
        put(server, "/v2/keys/d/" + i, "x".repeat(1 << 20));
      }
      try (WireConnection stalled = WireConnection.withSmallBuffer(server.clientPort())) {
        assertEquals(200, stalled.request("GET", "/v2/keys/d").readHead().status());
        clock.start();
        server.await("it is cut", () -> server.client().connections() == 0);
        server.await("its place is free", () -> taken(server) == 0);
      }
    }
  }

  @Test
  void anErrorWithoutRoomForItsCauseStaysWhatItIs() throws IOException {
    try (TestServer server = TestServer.start(SMALL)) {
      put(server, "/v2/keys/a", "\u0001".repeat(50_000)); // 300,000 bytes with its escapes
      WireResponse failed = put(server, "/v2/keys/a", "x&prevValue=y");
      assertEquals(412, failed.status());
      assertTrue(failed.text().startsWith("{\"errorCode\":101,"), failed.text());
      assertTrue(failed.text().contains("the cause is omitted: "), failed.text());
      assertTrue(failed.text().length() < 400, failed.text());
    }
  }

  @Test
  @Tag("gate")
  void errorsThatNobodyReadsAreCounted() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.answers-bytes-max = 64 MiB")) {
      put(server, "/v2/keys/a", "\u0001".repeat(2 << 20));
      String compare = "value=x&prevValue=y";
      try (WireConnection stalled = WireConnection.withSmallBuffer(server.clientPort())) {
        stalled.request(
            "PUT",
            "/v2/keys/a",
            "Content-Type: application/x-www-form-urlencoded",
            "Content-Length: " + compare.length());
        stalled.send(compare);
        server.await("it has a place", () -> taken(server) > 12 << 20);
      }
      server.await("its place is free", () -> taken(server) == 0);
    }
  }

  @Test
  @Tag("gate")
  void aPlaceIsKeptUntilTheLastByteIsTaken() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.answers-bytes-max = 64 MiB")) {
      put(server, "/v2/keys/a", "x".repeat(8 << 20));
      try (WireConnection slow = WireConnection.withSmallBuffer(server.clientPort())) {
        slow.request("GET", "/v2/keys/a", "Connection: close");
        slow.readHead();
        server.await("it has a place", () -> taken(server) > 8 << 20);
        assertTrue(taken(server) > 8 << 20);
        slow.skip(8 << 20);
        server.await("its place is free", () -> taken(server) == 0);
      }
    }
  }

  /** A client may have its answer before the server knows that the kernel took the last of it. */
  private static WireResponse put(TestServer server, String target, String value)
      throws IOException {
    WireResponse answer =
        WireConnection.askForm(server.clientPort(), "PUT", target, "value=" + value);
    server.await("the place of the answer is free", () -> taken(server) == 0);
    return answer;
  }

  private static long taken(TestServer server) {
    return server.metric("etcd_http_answer_bytes");
  }
}
