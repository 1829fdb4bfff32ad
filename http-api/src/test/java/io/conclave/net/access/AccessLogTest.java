package io.conclave.net.access;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import io.conclave.keyspace.key.KeyRange;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

final class AccessLogTest implements AccessLog.Output {
  private static final ObjectMapper JSON = JsonMappers.create();

  private final List<String> written = new CopyOnWriteArrayList<>();
  private volatile boolean isFull;
  private final Semaphore attempts = new Semaphore(0);

  @Override
  public void write(Bytes lines) throws IOException {
    boolean fails = isFull;
    if (!fails) {
      synchronized (attempts) {
        written.addAll(lines.utf8().lines().toList());
      }
    }
    attempts.release();
    if (fails) {
      throw new IOException("No space left on device");
    }
  }

  @Override
  public void close() {}

  private static AccessLine line(boolean isWrite, AccessLine.Result result, KeyRange... keys) {
    var line = new AccessLine(Bytes.utf8("call"), isWrite);
    Stream.of(keys).forEach(range -> line.addKeys("get", range, ""));
    line.end(result, "0", "");
    return line;
  }

  private static KeyRange range(String key, String end) {
    return new KeyRange(Bytes.utf8(key), Bytes.utf8(end));
  }

  @Test
  void anyBytesStayInsideTheirField() throws IOException {
    String text = "\"},\n{\r\\\0\033[2J\177\u0085\u2028\u202e\u00e4\ud83d\ude00";
    byte[] all = new byte[256];
    IntStream.range(0, all.length).forEach(i -> all[i] = (byte) i);
    AccessLine line =
        line(false, AccessLine.Result.OK, new KeyRange(Bytes.utf8(text), Bytes.adopt(all)));
    line.setClient(text, InetAddress.getLoopbackAddress());
    var json = new AccessJson();
    json.write(line);
    String formatted = json.drain().utf8();

    assertTrue(formatted.matches("[ -~\u00e4\ufffd\ud83d\ude00]*\n"), formatted);
    JsonNode parsed = JSON.readTree(formatted);
    assertEquals(text, parsed.path("user").asString());
    assertEquals(text, parsed.at("/keys/0/key").asString());
    assertArrayEquals(all, parsed.at("/keys/0/range_end_base64").binaryValue());
  }

  @ParameterizedTest
  @CsvSource({
    "/a/x, '', true",
    "/a, '', false",
    "/, /a/, false",
    "/, /a/0, true",
    "/a/x, /z, true",
    "/a0, /z, false"
  })
  void aRangeCountsIfItOverlapsAPrefix(String key, String end, boolean counts) {
    var filter = new AccessFilter(AccessFilter.Level.ALL, List.of(Bytes.utf8("/a/")));
    assertEquals(
        counts,
        filter.accepts(line(false, AccessLine.Result.OK, range("/0", ""), range(key, end))));
    assertTrue(filter.accepts(line(false, AccessLine.Result.OK, KeyRange.ALL)));
  }

  @ParameterizedTest
  @CsvSource({"REFUSALS, 1", "WRITES, 2", "ALL, 4"})
  void eachLevelIncludesTheLowerOnes(AccessFilter.Level level, int count) {
    List<AccessLine> lines =
        List.of(
            line(false, AccessLine.Result.REFUSED),
            line(true, AccessLine.Result.FAILED),
            line(false, AccessLine.Result.OK),
            line(false, AccessLine.Result.FAILED));
    assertEquals(
        lines.subList(0, count),
        lines.stream().filter(new AccessFilter(level, List.of())::accepts).toList());
  }

  @Test
  void aFullDiskLosesLinesAndTheFileSaysHowMany() throws Exception {
    var everything = new AccessFilter(AccessFilter.Level.ALL, List.of());
    AccessLog log = AccessLog.start(new AccessLog.Settings(everything, this), () -> 7);
    for (int i = 0; i < 3; i++) {
      isFull = i < 2;
      log.add(line(true, AccessLine.Result.OK));
      attempts.acquire();
    }
    log.close();
    assertEquals(2, log.lostLines());
    assertEquals(2, written.size());
    assertEquals(7, JSON.readTree(written.getFirst()).path("revision").asLong());
    assertEquals(2, JSON.readTree(written.getLast()).path("lost").asLong());
  }

  @Test
  void theQueueIsBoundedAndWrittenLinesLeaveIt() throws Exception {
    var everything = new AccessFilter(AccessFilter.Level.ALL, List.of());
    AccessLog log = AccessLog.start(new AccessLog.Settings(everything, this), () -> 7);
    KeyRange large = range("k".repeat(1 << 20), "");
    synchronized (attempts) {
      for (int i = 0; i < 40; i++) {
        log.add(line(true, AccessLine.Result.OK, large));
      }
    }
    long lost = log.lostLines();
    assertTrue(lost >= 8 && lost < 39, "lost " + lost);
    attempts.acquire(40 - (int) lost);
    log.add(line(true, AccessLine.Result.OK, large));
    log.close();
    assertEquals(lost, log.lostLines());
    assertEquals(41 - lost, written.stream().filter(line -> !line.contains("\"lost\"")).count());
  }

  @Test
  void aLineAboveTheWholeQueueOmitsReadsFirst() throws IOException {
    var everything = new AccessFilter(AccessFilter.Level.ALL, List.of());
    AccessLog log = AccessLog.start(new AccessLog.Settings(everything, this), () -> 7);
    AccessLine line = line(true, AccessLine.Result.OK);
    line.addKeys("get", range("k".repeat(33 << 20), ""), "success");
    line.addKeys("delete", range("/secret", ""), "success");
    log.add(line);
    log.close();
    JsonNode json = JSON.readTree(written.getFirst());
    assertEquals(List.of("/secret"), json.path("keys").findValuesAsString("key"));
    assertEquals(1, json.path("omitted_keys").asInt());
  }

  @Test
  void aLineKeepsItsFields() throws Exception {
    AccessLine line = line(true, AccessLine.Result.OK, range("a", "b"));
    line.setClient("anna", InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    line.timeMillis = 1;
    line.setRevision(7);
    var json = new AccessJson();
    json.write(line);
    assertEquals(
        """
        {"time":"1970-01-01T00:00:00.001Z","user":"anna","address":"127.0.0.1","call":"call",\
        "keys":[{"op":"get","key":"a","range_end":"b"}],"result":"ok","status":"0","revision":7}
        """,
        json.drain().utf8());
  }
}
