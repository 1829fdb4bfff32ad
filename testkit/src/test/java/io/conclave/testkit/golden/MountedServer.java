package io.conclave.testkit.golden;

import io.conclave.net.http.Responses;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.server.Directives;
import org.apache.pekko.http.javadsl.server.Route;

/**
 * An in-process member whose clients reach it through Pekko HTTP's own server, in which {@code
 * RunningMember.route()} is mounted. The member advertises that server as its client URL.
 */
final class MountedServer implements ServerUnderTest {
  private final InProcessServer member = new InProcessServer();
  private final ServerBinding binding;
  private volatile Route route = Directives.reject();

  MountedServer(ActorSystem<?> host) throws IOException {
    binding =
        Http.get(host)
            .newServerAt("127.0.0.1", 0)
            .bind(
                Directives.extractRequest(request -> route)
                    .orElse(Directives.complete(Responses.notFound())))
            .toCompletableFuture()
            .join();
  }

  @Override
  public void start(List<String> arguments) throws IOException {
    List<String> flags = new ArrayList<>(arguments);
    flags.addAll(List.of("--advertise-client-urls", clientUrl().toString()));
    member.start(flags);
    route = member.running().route();
  }

  @Override
  public URI clientUrl() {
    return URI.create("http://127.0.0.1:" + binding.localAddress().getPort());
  }

  @Override
  public URI peerUrl() {
    return member.peerUrl();
  }

  @Override
  public void restart(boolean kill) {
    throw new UnsupportedOperationException("restarts do not concern the HTTP server");
  }

  @Override
  public Instant now() {
    return member.now();
  }

  @Override
  public void sleep(Duration time) throws InterruptedException {
    member.sleep(time);
  }

  @Override
  public void elapse(Duration time) {
    member.elapse(time);
  }

  @Override
  public void requireAlive() {}

  @Override
  public String lastWords() {
    return "";
  }

  @Override
  public void close() throws IOException {
    member.close();
    binding.terminate(Duration.ofMillis(1)).toCompletableFuture().join();
  }
}
