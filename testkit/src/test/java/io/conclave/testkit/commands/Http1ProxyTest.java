package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import io.conclave.testkit.commands.Etcdctl.Running;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The commands that use both APIs work through a proxy that does not pass on gRPC. */
@Tag("slow")
@Tag("gate")
class Http1ProxyTest {
  private static final String PATH = "/store";
  private final CountDownLatch watched = new CountDownLatch(1);

  @Test
  void compareUndoAndLockUseTheJsonGateway() throws Exception {
    var proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    try (var cluster = ConclaveCluster.start(1)) {
      URI member = cluster.member(0).clientEndpoint();
      proxy.createContext(PATH, exchange -> forward(exchange, member));
      proxy.setExecutor(Thread.ofPlatform().daemon()::start);
      proxy.start();
      String url = "http://localhost:" + proxy.getAddress().getPort() + PATH;
      String direct = "--command-timeout 60s --user root:pw --endpoints " + member + " ";
      String proxied = "--total-timeout 60s --timeout 60s --no-sync -u root:pw -C " + url + " ";
      succeeds(start("3", direct + "put key value"));
      succeeds(start("2", proxied + "user add root:pw"));
      succeeds(start("3", direct + "auth enable"));
      Outcome anonymous = start("3", direct.replace("--user root:pw ", "") + "get key").awaitEnd();
      assertTrue(anonymous.err().contains("user name is empty"), anonymous::toString);
      succeeds(start("2", proxied + "compare " + url + " " + member));
      succeeds(start("3", direct + "del key"));
      String undo = "undo key --since 1h --action delete --yes";
      succeeds(start("3", direct.replace(member.toString(), url) + undo));
      assertEquals("key\nvalue\n", start("3", direct + "get key").awaitEnd().out());
      try (Running holder = start("3", direct + "lock mutex --ttl 600")) {
        holder.awaitOutput("mutex/");
        try (Running waiter = start("2", proxied + "lock --ttl 86400 mutex true")) {
          assertTrue(watched.await(1, TimeUnit.MINUTES), "the lock did not wait for its holder");
          assertEquals(0, holder.signal().status());
          assertEquals(new Outcome(0, "", ""), waiter.awaitEnd());
        }
      }
      // The command lasts for a renewal.
      succeeds(start("3", direct.replace(member.toString(), url) + "lock --ttl 30 mutex sleep 6"));
      assertEquals(List.of(), cluster.leases());
    } finally {
      proxy.stop(0);
    }
  }

  private void forward(HttpExchange exchange, URI member) throws IOException {
    String target = exchange.getRequestURI().toString().substring(PATH.length());
    var upstream = (HttpURLConnection) URI.create(member + target).toURL().openConnection();
    try (exchange) {
      upstream.setRequestMethod(exchange.getRequestMethod());
      exchange
          .getRequestHeaders()
          .forEach((name, values) -> upstream.setRequestProperty(name, values.getFirst()));
      byte[] request = exchange.getRequestBody().readAllBytes();
      if (request.length > 0) {
        upstream.setDoOutput(true);
        upstream.getOutputStream().write(request);
      }
      int status = upstream.getResponseCode();
      upstream
          .getHeaderFields()
          .forEach((name, values) -> {
            if (name != null && name.startsWith("X-")) {
              exchange.getResponseHeaders().put(name, values);
            }
          });
      exchange.sendResponseHeaders(status, 0);
      if (target.equals("/v3/watch")) {
        watched.countDown();
      }
      InputStream body = status < 400 ? upstream.getInputStream() : upstream.getErrorStream();
      byte[] buffer = new byte[4096];
      for (int count = body.read(buffer); count >= 0; count = body.read(buffer)) {
        exchange.getResponseBody().write(buffer, 0, count);
        exchange.getResponseBody().flush();
      }
    } finally {
      upstream.disconnect();
    }
  }

  private static Running start(String api, String command) {
    return new Running(
        Map.of("ETCDCTL_API", api), InputStream.nullInputStream(), SideBySide.words(command));
  }

  private static void succeeds(Running command) throws Exception {
    Outcome outcome = command.awaitEnd();
    assertEquals(0, outcome.status(), outcome::toString);
  }
}
