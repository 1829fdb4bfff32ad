package io.conclave.api.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.routes.Wire.ReceivedResponse;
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
      ReceivedResponse got = Wire.ask(server.clientPort(), "GET", "/v2/keys/a");
      assertEquals(200, got.status());
      assertTrue(got.body().contains("\"value\":\"" + FITS.replace("\"", "\\\"") + "\""));
      assertTrue(got.body().endsWith("}}\n"));
      server.await("its place is free", () -> taken(server) == 0);
    }
  }

  @Test
  void anAnswerWithoutRoomIsRefusedAndThatToAWriteIsShort() throws IOException {
    try (TestServer server = TestServer.start(SMALL)) {
      put(server, "/v2/keys/d/a", FITS);
      put(server, "/v2/keys/d/b", FITS);
      ReceivedResponse listing = Wire.ask(server.clientPort(), "GET", "/v2/keys/?recursive=true");
      assertEquals(500, listing.status());
      assertTrue(listing.body().contains("\"errorCode\":300"), listing.body());
      assertTrue(listing.body().contains(IN_PARTS), listing.body());
      ReceivedResponse written =
          put(server, "/v2/keys/d/a", FITS); // its answer would show both values
      assertEquals(200, written.status());
      assertEquals(
          "{\"action\":\"set\",\"node\":{\"key\":\"/d/a\",\"modifiedIndex\":6,\"createdIndex\":6}}\n",
          written.body());
      assertEquals(200, Wire.ask(server.clientPort(), "GET", "/v2/keys/d/a").status());
      assertEquals(200, Wire.ask(server.clientPort(), "GET", "/v2/keys/").status());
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
      assertEquals(200, Wire.ask(server.clientPort(), "GET", "/v2/keys/d").status());
      assertEquals(200, Wire.ask(server.clientPort(), "GET", "/v2/keys/?recursive=true").status());
    }
  }

  @Test
  void whoTakesNothingOfAnAnswerLosesItsPlace() throws IOException {
    String settings = "conclave.http { answers-bytes-max = 64 MiB, idle-timeout = 1s }";
    try (TestServer server = TestServer.start(settings, clock::nanos)) {
      for (int i = 0; i < 8; i++) { // more than the kernel holds for a connection
        put(server, "/v2/keys/d/" + i, "x".repeat(1 << 20));
      }
      try (Wire stalled = Wire.small(server.clientPort())) {
        assertEquals(200, stalled.request("GET", "/v2/keys/d").head().status());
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
      ReceivedResponse failed = put(server, "/v2/keys/a", "x&prevValue=y");
      assertEquals(412, failed.status());
      assertTrue(failed.body().startsWith("{\"errorCode\":101,"), failed.body());
      assertTrue(failed.body().contains("the cause is omitted: "), failed.body());
      assertTrue(failed.body().length() < 400, failed.body());
    }
  }

  @Test
  void errorsThatNobodyReadsAreCounted() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.answers-bytes-max = 64 MiB")) {
      put(server, "/v2/keys/a", "\u0001".repeat(2 << 20));
      String compare = "value=x&prevValue=y";
      try (Wire stalled = Wire.small(server.clientPort())) {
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
  void aPlaceIsKeptUntilTheLastByteIsTaken() throws IOException {
    try (TestServer server = TestServer.start("conclave.http.answers-bytes-max = 64 MiB")) {
      put(server, "/v2/keys/a", "x".repeat(8 << 20));
      try (Wire slow = Wire.small(server.clientPort())) {
        slow.request("GET", "/v2/keys/a", "Connection: close");
        slow.head();
        server.await("it has a place", () -> taken(server) > 8 << 20);
        assertTrue(taken(server) > 8 << 20);
        slow.read(8 << 20);
        server.await("its place is free", () -> taken(server) == 0);
      }
    }
  }

  /** A client may have its answer before the server knows that the kernel took the last of it. */
  private static ReceivedResponse put(TestServer server, String target, String value)
      throws IOException {
    ReceivedResponse answer = Wire.askForm(server.clientPort(), "PUT", target, "value=" + value);
    server.await("the place of the answer is free", () -> taken(server) == 0);
    return answer;
  }

  private static long taken(TestServer server) {
    return server.metric("etcd_http_answer_bytes");
  }
}
