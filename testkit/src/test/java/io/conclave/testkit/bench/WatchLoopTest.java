package io.conclave.testkit.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WatchLoopTest {
  private static final String EVENT = "3\r\n{}\n\r\n";
  private static final String HEAD = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

  private final List<OutputStream> watching = new ArrayList<>();
  private long index = 7;

  @Test
  void streamsGetEveryWriteOnce() throws Exception {
    try (ScriptedServer server = new ScriptedServer((line, out) -> answer(line, out, EVENT))) {
      LoadResult result = watch(server, true, Duration.ofSeconds(10));
      assertEquals(Map.of(), result.failures());
      assertEquals(3, result.first().count());
      assertEquals(3 * (index - 7), result.steady().count());
      assertTrue(result.perSecond() > 0);
    }
  }

  @Test
  void pollsAskAgainFromTheIndexBehindTheLastWrite() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((line, out) -> answer(line, out, EVENT + "0\r\n\r\n"))) {
      LoadResult result = watch(server, false, Duration.ofSeconds(10));
      assertEquals(Map.of(), result.failures());
      assertEquals(3, result.first().count());
      assertEquals(3 * (index - 7), result.steady().count());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"WATCH_KEYS", "WATCH_POLL_KEYS"})
  void withAKeyEachAWriteConcernsOneWatcher(Workload workload) throws Exception {
    Map<String, OutputStream> byKey = new ConcurrentHashMap<>();
    ScriptedServer.Script keyEach =
        (line, out) -> {
          String key = line.split("[ ?]")[1];
          if (line.startsWith("GET ")) {
            byKey.put(key, out);
            send(out, HEAD);
          } else {
            send(byKey.get(key), EVENT + (workload.polls() ? "0\r\n\r\n" : ""));
            send(out, written());
          }
          return true;
        };
    try (ScriptedServer server = new ScriptedServer(keyEach)) {
      LoadShape shape = new LoadShape(3, true, Duration.ofMillis(150), Duration.ofSeconds(10));
      LoadResult result = new WatchLoop(server.target(), workload, 8, shape).call();
      assertEquals(Map.of(), result.failures());
      assertEquals(3, byKey.size());
      assertEquals(index - 7, result.steady().count());
    }
  }

  private synchronized String written() {
    return "HTTP/1.1 200 OK\r\nX-Etcd-Index: " + ++index + "\r\nContent-Length: 0\r\n\r\n";
  }

  @Test
  void anEventThatNeverComesIsATimeoutOfEachWatcher() throws Exception {
    try (ScriptedServer server = new ScriptedServer((line, out) -> answer(line, out, ""))) {
      LoadResult result = watch(server, true, Duration.ofMillis(100));
      assertEquals(Set.of(Failure.TIMEOUT), result.failures().keySet());
      assertTrue(result.failures().get(Failure.TIMEOUT) >= 3, "the writer may be late, too");
      assertEquals(0, result.steady().count());
    }
  }

  @Test
  void aRefusedWatchIsCountedByItsStatus() throws Exception {
    ScriptedServer.Script refusing =
        (line, out) -> {
          send(out, "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n");
          return true;
        };
    try (ScriptedServer server = new ScriptedServer(refusing)) {
      LoadResult result = watch(server, true, Duration.ofSeconds(10));
      assertEquals(Set.of(Failure.STATUS_4XX), result.failures().keySet());
    }
  }

  private static LoadResult watch(ScriptedServer server, boolean streaming, Duration timeout)
      throws IOException {
    LoadShape shape = new LoadShape(3, true, Duration.ofMillis(150), timeout);
    Workload workload = streaming ? Workload.WATCH : Workload.WATCH_POLL;
    return new WatchLoop(server.target(), workload, 8, shape).call();
  }

  private synchronized boolean answer(String line, OutputStream out, String event)
      throws IOException {
    if (line.startsWith("GET ")) {
      boolean again = line.contains("waitIndex=");
      assertTrue(!again || line.contains("waitIndex=" + (index + 1) + " "), line);
      watching.add(out);
      send(out, HEAD);
      return true;
    }
    String answer = written();
    List<OutputStream> now = List.copyOf(watching);
    if (event.endsWith("0\r\n\r\n")) {
      watching.clear();
    }
    for (OutputStream watcher : now) {
      send(watcher, event);
    }
    send(out, answer);
    return true;
  }

  private static void send(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.US_ASCII));
    out.flush();
  }
}
