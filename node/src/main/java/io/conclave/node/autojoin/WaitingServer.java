package io.conclave.node.autojoin;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.api.Probes;
import io.conclave.log.Causes;
import io.conclave.member.recovery.JoinRules.Step;
import io.conclave.member.recovery.Wait;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.RequestTarget;
import io.conclave.net.http.Responses;
import io.conclave.net.tls.ServerTls;
import io.conclave.net.tls.UnusableFile;
import io.conclave.net.transport.EventLoops;
import io.conclave.net.transport.MemberThreads;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;

/**
 * Listens on a member's TCP URLs while it waits to join. It speaks only HTTP/1.1, so that gRPC
 * clients take the endpoint to be down, and send their calls to other members.
 */
final class WaitingServer implements AutoCloseable {
  private static final int BACKLOG = 128;
  private static final int DESCRIPTORS = 512;

  private final ActorSystem<Void> system;
  private final HttpSettings http;
  private final List<Channel> listeners = new ArrayList<>();
  private final List<ServerTls> certificates = new ArrayList<>();

  WaitingServer(Config config) {
    this.http = HttpSettings.from(config).within(DESCRIPTORS);
    Config local = ConfigFactory.parseString("pekko.actor.provider = local");
    this.system = ActorSystem.create(Behaviors.empty(), "auto-join", local.withFallback(config));
  }

  /**
   * Serves probes at all URLs of the member.
   *
   * @param report responds to a peer's query at {@link JoinProtocol#PATH}, and may block
   */
  void listen(
      NodeSettings settings, Function<String, HttpResponse> report, Supplier<Step.Hold> hold)
      throws StartRefused {
    RequestHandler probes = (request, target) -> Responses.now(response(target, hold.get()));
    listen(
        settings.listenPeerUrls(),
        settings.peerTls(),
        (request, target) ->
            target.pathText().equals(JoinProtocol.PATH)
                ? CompletableFuture.supplyAsync(
                    () -> report.apply(target.rawQuery()), Thread::startVirtualThread)
                : probes.handle(request, target));
    listen(settings.allClientUrls(), settings.clientTls(), probes);
    listen(settings.listenMetricsUrls(), settings.clientTls(), probes);
  }

  /** Serves {@code urls}, which get a limit on connections of their own. */
  private void listen(List<MemberUrl> urls, TlsSettings tls, RequestHandler handler)
      throws StartRefused {
    try {
      HttpServer server =
          HttpServer.start(system, http, List.of(), Optional.empty(), handler, Optional.empty())
              .toCompletableFuture()
              .join();
      Map<InetSocketAddress, Set<String>> schemes = new LinkedHashMap<>();
      for (URI url : MemberUrl.bindable(urls.stream().filter(one -> !one.isUnix()).toList())) {
        schemes
            .computeIfAbsent(MemberUrl.socketAddressOf(url), address -> new HashSet<>())
            .add(url.getScheme());
      }
      for (var address : schemes.entrySet()) {
        Consumer<Channel> secure = securing(address.getValue(), tls);
        listeners.add(
            MemberThreads.loops(system.classicSystem())
                .listen(address.getKey(), BACKLOG, channel -> server.accept(channel, secure))
                .toCompletableFuture()
                .join());
      }
    } catch (CompletionException | UnusableFile failed) {
      throw StartRefused.because(
          "cannot listen on %s: %s", MemberUrl.join(urls), Causes.root(failed).getMessage());
    }
  }

  private Consumer<Channel> securing(Set<String> schemes, TlsSettings tls) throws UnusableFile {
    if (!schemes.contains("https")) {
      return plain -> {};
    }
    ServerTls opened =
        ServerTls.open(
            tls.files(), tls.demandsCertificate(), tls.policy(), ServerTls.Preferred.HTTP_1_1);
    certificates.add(opened);
    return schemes.contains("http") ? opened::secureOnDemand : opened::secure;
  }

  /** Returns the response to a probe or client: the process is alive, but not ready. */
  private static HttpResponse response(RequestTarget target, Step.Hold hold) {
    String path = target.pathText();
    if (path.startsWith(Probes.LIVE)
        || (path.equals(Probes.HEALTH) && target.rawQuery().contains("serializable=true"))) {
      return Responses.of(200, Responses.TEXT, "ok\n");
    }
    if (path.equals("/metrics")) {
      return Responses.of(
          200,
          Responses.TEXT,
          "# TYPE conclave_waiting gauge\nconclave_waiting{state=\""
              + hold.state().label()
              + "\"} 1\n");
    }
    return Responses.plainError(503, describe(hold) + "\n")
        .addHeader(RawHeader.create(Wait.HEADER, hold.state().label()));
  }

  static String describe(Step.Hold hold) {
    if (hold.state() == Wait.REJOIN_LACKS_LEADER || hold.state() == Wait.HOLDS_OVERRULED_WRITES) {
      return Wait.REJOIN_PREFIX + hold.reason();
    }
    String goal =
        switch (hold.state()) {
          case JOIN_LACKS_FOUNDERS -> "all initial members";
          case JOIN_LACKS_LEADER ->
              "a quorum (if that is lost, see \"Quorum lost for good\" in docs/recovery.md)";
          default -> "its admission";
        };
    return Wait.JOIN_PREFIX + goal + ": " + hold.reason().replaceAll("\\p{Cntrl}", " ");
  }

  /** Returns when the ports are free. */
  @Override
  public void close() {
    EventLoops.close(listeners).toCompletableFuture().join();
    listeners.clear();
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
    MemberThreads.awaitClosed(system.classicSystem());
    certificates.forEach(ServerTls::close);
    certificates.clear();
  }
}
