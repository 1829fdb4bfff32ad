package io.conclave.ctl.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import io.conclave.ctl.CtlOutput;
import io.conclave.loopback.FreePort;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterTest {
  @Test
  void aChangeWithoutAResponseIsNotRepeatedAndMayStillTakeEffect() throws IOException {
    var requests = new AtomicInteger();
    var member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    member.createContext(
        "/v2/members",
        exchange -> {
          requests.incrementAndGet();
          exchange.close();
        });
    member.start();
    try {
      String url = "http://127.0.0.1:" + member.getAddress().getPort();
      var variables =
          Map.of(
              "ETCDCTL_API",
              "2",
              "ETCDCTL_ENDPOINTS",
              url + "," + url.replace("127.0.0.1", "localhost"));
      List<String> words = List.of("--no-sync", "member", "update", "1", "http://127.0.0.1:1");
      CtlOutput.assertContains(CtlOutput.run(1, variables, words), "may still take effect");
      assertEquals(1, requests.get());
    } finally {
      member.stop(0);
    }
  }

  @Test
  void noRequestIsSentWithoutItsTokenOrWithoutTls() throws IOException {
    List<String> tokens = new CopyOnWriteArrayList<>();
    var member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    member.createContext(
        "/",
        exchange -> {
          tokens.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
          exchange.sendResponseHeaders(401, -1);
          exchange.close();
        });
    member.start();
    try {
      String address = "127.0.0.1:" + member.getAddress().getPort();
      var variables = Map.of("ETCDCTL_AUTH_JWT_TOKEN", "stale");
      CtlOutput.run(4, variables, List.of("--no-sync", "--endpoints", address, "rm", "/k"));
      assertEquals(List.of("Bearer stale"), tokens);

      String mixed = "https://127.0.0.1:" + FreePort.take() + ",http://" + address;
      CtlOutput.assertContains(
          CtlOutput.run(4, variables, List.of("--no-sync", "--endpoints", mixed, "rm", "/k")),
          "not sent without TLS");
      assertEquals(1, tokens.size());
    } finally {
      member.stop(0);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"set /k v", "update /k v", "updatedir /d", "overruled give-up"})
  void aWriteThatTimedOutAtAMemberIsNotRepeated(String line) throws IOException {
    assertEquals(1, countAttempts(line, "etcdserver: request timed out", "may have been made"));
  }

  @Test
  void aWriteThatAMemberDidNotTakeGoesToTheNextOne() throws IOException {
    assertEquals(2, countAttempts("set /k v", new Failure.DiskFull().cause(), "error #2"));
  }

  /** Runs a write with three endpoints. One refuses connections, and two respond with an error. */
  private static int countAttempts(String line, String cause, String printed) throws IOException {
    var writes = new AtomicInteger();
    var member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    byte[] error = "{\"message\":\"Raft Error\",\"cause\":\"%s\"}".formatted(cause).getBytes(UTF_8);
    member.createContext(
        "/",
        exchange -> {
          try (exchange) {
            writes.addAndGet(exchange.getRequestMethod().equals("GET") ? 0 : 1);
            exchange.sendResponseHeaders(500, error.length);
            exchange.getResponseBody().write(error);
          }
        });
    member.start();
    try (var refusing = new Socket()) {
      refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String endpoints =
          "http://127.0.0.1:%d,http://127.0.0.1:%2$d/a,http://127.0.0.1:%2$d/b"
              .formatted(refusing.getLocalPort(), member.getAddress().getPort());
      var variables = Map.of("ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", endpoints);
      List<String> words = List.of(("--no-sync " + line).split(" "));
      CtlOutput.assertContains(CtlOutput.run(4, variables, words), printed);
      return writes.get();
    } finally {
      member.stop(0);
    }
  }

  /** The total timeout applies to a watch only until it has the member list. */
  @Test
  void theTotalTimeoutEndsACommandThatStillAsksForTheMembers() throws IOException {
    try (var silent = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {

      var variables =
          Map.of(
              "ETCDCTL_API", "2", "ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + silent.getLocalPort());
      List<String> words = List.of("--timeout", "5s", "--total-timeout", "300ms", "watch", "/k");
      CtlOutput.assertContains(CtlOutput.run(4, variables, words), "context deadline exceeded");
    }
  }
}
