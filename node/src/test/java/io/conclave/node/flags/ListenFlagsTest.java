package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.StartupLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The flags for Unix sockets, separate HTTP URLs and the limits of HTTP/2. */
final class ListenFlagsTest {
  private static NodeSettings settings(String... arguments) throws StartRefused {
    StartupLog log = new CapturedLog().log();
    Request request = CommandLine.read(List.of(arguments), Map.of(), log);
    if (request instanceof Request.Misused misused) {
      throw StartRefused.flags(misused.problem());
    }
    return NodeSettings.from(((Request.Start) request).values(), log);
  }

  @ParameterizedTest
  @CsvSource({"unix://name:0,name:0", "unixs:///run/a b+c,/run/a b+c", "unix:in/here,in/here"})
  void aClientUrlMayNameAUnixSocket(String url, String file) throws Exception {
    NodeSettings settings =
        settings("--listen-client-urls=" + url, "--advertise-client-urls=" + url);
    assertEquals(url, MemberUrl.join(settings.advertiseClientUrls()));
    assertEquals(
        Optional.of(Path.of(file)),
        MemberUrl.socketFileOf(MemberUrl.bindable(settings.listenClientUrls()).getFirst()));
  }

  @ParameterizedTest
  @CsvSource({
    "'--initial-cluster=a=unix://a:1,b=unix://b:1',use a loopback address",
    "--listen-metrics-urls=unix://,lacks the path",
    "--listen-metrics-urls=unix:a?b,must not contain",
    "--listen-client-http-urls=https://localhost:2379,cannot bind both"
  })
  void unusableUrlsAreRefusedWithTheirReason(String flag, String reason) {
    String message = assertThrows(StartRefused.class, () -> settings(flag)).getMessage();
    assertTrue(message.contains(reason), message);
  }

  @Test
  void theLimitsOfHttp2BecomeSettings() throws Exception {
    assertEquals(
        Map.of(
            "conclave.http.streams-max", 100, "conclave.http.ping-timeout", Duration.ofSeconds(20)),
        settings(
                "--max-concurrent-streams=100",
                "--grpc-keepalive-interval=0s",
                "--grpc-keepalive-timeout=20s")
            .http2Settings());
    assertEquals(Map.of(), settings("--max-concurrent-streams=4294967295").http2Settings());
  }
}
