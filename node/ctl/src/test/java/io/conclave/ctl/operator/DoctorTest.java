package io.conclave.ctl.operator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.conclave.ctl.CtlOutput;
import io.conclave.diagnosis.Diagnosis;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs {@code doctor} against servers with fixed responses. */
final class DoctorTest {
  private final List<HttpServer> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop(0));
  }

  @Test
  void unusableAdvertisedUrlsAreNotALostQuorum() throws IOException {
    String advertised = serve(400, "This port speaks HTTPS");
    String endpoint =
        serve(
            200,
            """
            {"etcdserver": "3", "members": [{"id": "1", "name": "a", "role": "leader",
              "clientURLs": ["%s"], "status": {"role": "leader"}}]}
            """
                .formatted(advertised));

    assertEquals(
        List.of(
            "Needs attention: a single member, so no failure is tolerated.",
            "a at "
                + advertised
                + " requires TLS: begin the URL with https://, and give --cacert."),
        run(5, endpoint + "," + advertised, "doctor"));
  }

  @Test
  void aMemberWithoutFreeConnectionsIsNotCalledAStranger() throws IOException {
    String endpoint = serve(503, "too many connections, the limit is 700\n");
    assertEquals(
        List.of(
            "the endpoint "
                + endpoint
                + " responds with 503 (too many connections, the limit is 700): "
                + Diagnosis.FREE_CONNECTIONS),
        run(5, endpoint, "doctor"));
  }

  @Test
  void membersThatReportDifferentVersionsOfEtcdAreNoted() throws IOException {
    String report =
        """
        {"etcdserver": "%s", "members": [
          {"id": "1", "name": "a", "role": "leader", "clientURLs": ["%s"], "status": {"role": "leader"}},
          {"id": "2", "name": "b", "role": "follower", "clientURLs": ["%s"], "status": {"role": "follower"}}]}
        """;
    String first = serve(200, report.formatted("3.7.1", "", ""));
    String second = serve(200, report.formatted("3.5.33", "", ""));
    String endpoint = serve(200, report.formatted("3.7.1", first, second));
    List<String> lines = run(5, endpoint, "doctor");
    assertTrue(
        lines.stream().anyMatch(line -> line.contains("(3.5.33 at b; 3.7.1 at a)")),
        lines::toString);
  }

  @Test
  void anEtcdIsNamed() throws IOException {
    String etcd = serveEtcd();
    List<String> lines = run(5, etcd, "doctor");
    assertEquals(1, lines.size(), lines::toString);
    assertTrue(
        lines.getFirst().startsWith("the endpoint " + etcd + " is etcd 3.4.23, not Conclave"),
        lines::toString);
  }

  @Test
  void theMembersBesideAnEtcdAreExamined() throws IOException {
    String etcd = serveEtcd();
    String member =
        serve(
            200,
            """
            {"etcdserver": "3", "members": [{"id": "1", "name": "a", "role": "leader",
              "clientURLs": [], "status": {"role": "leader"}}]}
            """);
    List<String> lines = run(5, etcd + "," + member, "doctor");
    assertTrue(lines.getFirst().contains("a single member"), lines::toString);
    assertTrue(lines.stream().anyMatch(line -> line.contains(etcd + " is etcd ")), lines::toString);
  }

  /** Serves as an etcd with the v2 API, which lists members but has no diagnosis. */
  private String serveEtcd() throws IOException {
    String url =
        serve(200, "{\"etcdserver\":\"3.4.23\", \"members\": [{\"id\": \"2\"}, {\"id\": \"3\"}]}");
    servers
        .getLast()
        .createContext(
            Diagnosis.PATH,
            exchange -> {
              try (exchange) {
                exchange.sendResponseHeaders(404, -1);
              }
            });
    return url;
  }

  private static List<String> run(int status, String endpoints, String command) {
    return CtlOutput.run(status, "--timeout", "60s", "--endpoints", endpoints, command)
        .lines()
        .toList();
  }

  private String serve(int status, String body) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    servers.add(server);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("X-Etcd-Cluster-Id", "1");
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
          }
        });
    server.start();
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }
}
