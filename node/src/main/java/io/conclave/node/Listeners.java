package io.conclave.node;

import com.typesafe.config.Config;
import io.conclave.metrics.Metrics;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.http.HostCheck;
import io.conclave.net.http.HostWhitelist;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.OtherProtocol;
import io.conclave.net.http.RequestHandler;
import io.conclave.net.http.Responses;
import io.conclave.net.tls.ServerTls;
import io.conclave.net.tls.ServerTls.Preferred;
import io.conclave.net.tls.UnusableFile;
import io.conclave.net.transport.MemberThreads;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import io.conclave.node.flags.TlsSide;
import io.conclave.node.peerport.AddressUnavailable;
import io.conclave.node.peerport.FrameGuard;
import io.conclave.node.peerport.PeerPort;
import io.conclave.node.peerport.PeerRoutes;
import io.conclave.node.peerport.PeerTls;
import io.conclave.persistence.snapshot.ValueWorker;
import io.conclave.persistence.values.ValueLog;
import io.conclave.raft.core.Membership;
import io.conclave.settings.PlannedHeap;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes all listening sockets of a member: HTTP servers on the client and metrics URLs,
 * and a {@link PeerPort} on the peer URLs.
 */
record Listeners(HttpServer clients, HttpServer monitoring, HttpServer peers, PeerPort peerPort) {
  private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

  /**
   * Maximum number of Artery connections: six for each member, and one more while it reconnects.
   */
  private static final int ARTERY_CONNECTIONS_MAX = 7 * Membership.MEMBERS_MAX;

  /** A warning is logged if the descriptor limit allows fewer client connections than this. */
  private static final int FEW_CLIENTS = 5000;

  private static final Duration FIRST_BYTES = Duration.ofSeconds(10);
  private static final Duration SILENCE = Duration.ofSeconds(10);

  /**
   * Minimum budget for incomplete frames: four large frames. The budget is otherwise a sixteenth of
   * the heap, which holds sixteen by default.
   */
  private static final long UNFINISHED_BYTES_MIN = 8 << 20;

  private static final String FRAMES = "pekko.remote.artery.advanced.maximum-";

  private static final String ONLY_GRPC =
      "this URL serves only gRPC: send HTTP requests to the member's --listen-client-http-urls";

  /**
   * The handlers for HTTP on each kind of URL, for the clients' other protocol (gRPC), and for the
   * peers' messages.
   */
  record Handlers(
      RequestHandler clients,
      RequestHandler peers,
      RequestHandler monitoring,
      Optional<OtherProtocol> other,
      ClientTracking tracking,
      PeerPort.Messages messages) {}

  /**
   * Listens on all URLs, the peer URLs first, as etcd does. Artery must be running.
   *
   * @return a stage that fails with {@link AddressUnavailable} or {@link HttpServer.BindFailed}, in
   *     which case no URL stays open
   */
  static CompletionStage<Listeners> open(
      ActorSystem<?> system,
      NodeGuardian.Member member,
      HttpSettings wanted,
      Handlers handlers,
      PeerPort.Events events) {
    NodeSettings settings = member.settings();
    DescriptorBudget budget = DescriptorBudget.ofProcess();
    int monitoringDescriptors =
        settings.listenMetricsUrls().isEmpty() ? 0 : budget.monitoringDescriptors();
    HttpSettings http = within(budget, monitoringDescriptors, wanted);
    Metrics metrics = Metrics.of(system);
    Certificates certificates;
    try {
      certificates = Certificates.open(settings, metrics);
    } catch (UnusableFile changed) {
      return CompletableFuture.failedFuture(changed);
    }
    system.getWhenTerminated().thenRun(certificates::close);
    // PeerTls also covers the certificate for outgoing connections, and members with http URLs.
    member
        .peerTls()
        .ifPresent(tls -> metrics.certificateExpiry.read(TlsSide.PEER.text(), tls::secondsLeft));
    // No member connects to a Unix socket, so it serves only the HTTP paths of a peer URL.
    List<URI> sockets =
        MemberUrl.bindable(settings.listenPeerUrls().stream().filter(MemberUrl::isUnix).toList());
    RequestHandler forPeers = forOwnHosts(http, settings.listenPeerUrls(), handlers.peers());
    return HttpServer.start(system, http, sockets, certificates.peers(), forPeers, Optional.empty())
        .thenComposeAsync(
            peers -> {
              PeerPort port =
                  openPeerPort(system, member, certificates, budget, peers, handlers, events);
              show(port, metrics);
              CompletableFuture<HttpServer> monitoring =
                  HttpServer.start(
                          system,
                          wanted.within(monitoringDescriptors),
                          MemberUrl.bindable(settings.listenMetricsUrls()),
                          certificates.clients(),
                          forOwnHosts(http, settings.listenMetricsUrls(), handlers.monitoring()),
                          Optional.empty())
                      .toCompletableFuture();
              return monitoring
                  .thenCompose(started ->
                      HttpServer.start(
                          system,
                          http,
                          clientServices(settings, handlers),
                          certificates.clients(),
                          handlers.tracking(),
                          System::nanoTime))
                  .whenCompleteAsync(
                      (clients, failure) -> {
                        if (failure != null) {
                          port.close(); // blocks on an event loop, so it must not run on one
                          peers.stop();
                          monitoring.thenAccept(HttpServer::stop);
                        }
                      },
                      system.executionContext())
                  .thenApply(clients -> {
                    metrics.headBytes.read(clients::headBytes);
                    ValueLog values = ValueWorker.logOf(system);
                    clients.fitInto(
                        () -> budget.clientsBeside(values.openFiles()) - monitoringDescriptors);
                    return new Listeners(clients, monitoring.join(), peers, port);
                  });
            },
            system.executionContext());
  }

  /**
   * Extends the default list of hosts to other URLs on loopback. As in etcd, {@code
   * --host-whitelist} applies only to the client URLs.
   */
  private static RequestHandler forOwnHosts(
      HttpSettings http, List<MemberUrl> urls, RequestHandler handler) {
    HostWhitelist hosts = http.access().hosts();
    return hosts.isDefault() && OwnHosts.areOnLoopback(urls)
        ? HostCheck.guard(hosts, handler)
        : handler;
  }

  /** As in etcd, URLs for HTTP leave the client URLs only gRPC. */
  private static List<HttpServer.Service> clientServices(NodeSettings settings, Handlers handlers) {
    List<URI> urls = MemberUrl.bindable(settings.listenClientUrls());
    List<URI> httpUrls = MemberUrl.bindable(settings.listenClientHttpUrls());
    if (httpUrls.isEmpty()) {
      return List.of(new HttpServer.Service(urls, handlers.clients(), handlers.other()));
    }
    RequestHandler misdirected =
        (request, client) -> Responses.now(MessageErrors.of(421, ONLY_GRPC, List.of()));
    return List.of(
        new HttpServer.Service(httpUrls, handlers.clients(), Optional.empty()),
        new HttpServer.Service(urls, misdirected, handlers.other()));
  }

  /**
   * The server certificates of the client side and the peer side, each present if that side has an
   * {@code https} URL.
   */
  private record Certificates(Optional<ServerTls> clients, Optional<ServerTls> peers) {
    static Certificates open(NodeSettings settings, Metrics metrics) throws UnusableFile {
      showUnenforcedCa(settings.clientTls(), settings.allClientUrls(), metrics);
      showUnenforcedCa(settings.peerTls(), settings.listenPeerUrls(), metrics);
      return new Certificates(
          open(settings.clientTls(), settings.clientAndMetricsUrls(), Preferred.HTTP_2, metrics),
          open(settings.peerTls(), settings.listenPeerUrls(), Preferred.HTTP_1_1, metrics));
    }

    private static void showUnenforcedCa(
        TlsSettings settings, List<MemberUrl> urls, Metrics metrics) {
      long unenforced = settings.leavesCaUnenforced(urls) ? 1 : 0;
      metrics.caUnenforced.read(settings.side().text(), () -> unenforced);
    }

    private static Optional<ServerTls> open(
        TlsSettings settings, List<MemberUrl> urls, Preferred preferred, Metrics metrics)
        throws UnusableFile {
      String side = settings.side().text();
      if (urls.stream().noneMatch(MemberUrl::isHttps)) {
        return Optional.empty();
      }
      ServerTls tls =
          ServerTls.open(
              settings.files(), settings.demandsCertificate(), settings.policy(), preferred);
      metrics.certificateExpiry.read(side, tls::secondsLeft);
      metrics.tlsRefused.read(side, tls::refused);
      return Optional.of(tls);
    }

    void close() {
      clients.ifPresent(ServerTls::close);
      peers.ifPresent(ServerTls::close);
    }
  }

  /** Limits the connections of clients to the descriptors that the metrics URLs leave. */
  private static HttpSettings within(
      DescriptorBudget budget, int monitoringDescriptors, HttpSettings wanted) {
    HttpSettings http = wanted.within(budget.clientDescriptors() - monitoringDescriptors);
    if (http.connectionsMax() < Math.min(wanted.connectionsMax(), FEW_CLIENTS)) {
      LOG.atWarn()
          .addKeyValue("descriptors", DescriptorBudget.limit())
          .addKeyValue("clients", http.connectionsMax())
          .addKeyValue("wanted", wanted.connectionsMax())
          .addKeyValue("peers", budget.peerConnectionsMax())
          .log("file descriptors limit the connections: raise ulimit -n or systemd's LimitNOFILE");
    }
    return http;
  }

  /** See {@link HttpServer#moveClients}. */
  CompletionStage<Void> moveClients() {
    return clients.moveClients();
  }

  /**
   * Stops accepting requests. Completes when those in progress have finished or the grace period is
   * over.
   */
  CompletionStage<Void> stopHttp() {
    return clients
        .stop()
        .thenCombine(peers.stop(), (first, second) -> null)
        .thenCombine(monitoring.stop(), (first, second) -> null);
  }

  /** Closes the peer port and its connections. This is the last step of a member's shutdown. */
  void closePeerPort() {
    peerPort.close();
  }

  private static void show(PeerPort port, Metrics metrics) {
    metrics.peerConnections.read(port::connections);
    metrics.arteryConnections.read(port::arteryConnections);
    metrics.unfinishedFrameBytes.read(port::unfinishedBytes);
    for (PeerPort.ResetReason why : PeerPort.ResetReason.values()) {
      String reason = why.name().toLowerCase(Locale.ROOT);
      metrics.peersRefused.read(reason, () -> port.refused(why));
    }
  }

  private static PeerPort openPeerPort(
      ActorSystem<?> system,
      NodeGuardian.Member member,
      Certificates certificates,
      DescriptorBudget budget,
      HttpServer http,
      Handlers handlers,
      PeerPort.Events events) {
    Config config = system.settings().config();
    try {
      List<PeerPort.Listen> urls = new ArrayList<>();
      for (MemberUrl url : member.settings().listenPeerUrls()) {
        if (!url.isUnix()) {
          urls.add(new PeerPort.Listen(ListenCheck.address(url), url.isHttps()));
        }
      }
      int peers = Math.min(ARTERY_CONNECTIONS_MAX, budget.peerConnectionsMax() * 3 / 4);
      return PeerPort.open(
          MemberThreads.loops(system.classicSystem()),
          urls,
          new PeerPort.Targets(
              NodeConfig.arteryLoopback(config),
              channel -> http.accept(channel, plain -> {}),
              handlers.messages(),
              certificates
                  .peers()
                  .map(https ->
                      new PeerPort.Secured(
                          channel -> http.accept(channel, https::secure),
                          member.peerTls().orElseThrow()))),
          new PeerPort.Limits(
              budget.peerConnectionsMax() - peers,
              peers,
              FIRST_BYTES,
              SILENCE,
              frames(config),
              Math.max(UNFINISHED_BYTES_MIN, PlannedHeap.maximum() / 16)),
          events);
    } catch (IOException | StartRefused failed) {
      http.stop();
      throw new CompletionException(failed);
    }
  }

  static SSLEngineProviderSetup arteryTls(PeerTls tls, Config config) {
    return SSLEngineProviderSetup.create(
        system -> tls.engines(frames(config), PeerRoutes.of(system)));
  }

  private static FrameGuard.Limits frames(Config config) {
    return new FrameGuard.Limits(
        Math.toIntExact(config.getBytes(FRAMES + "frame-size")),
        Math.toIntExact(config.getBytes(FRAMES + "large-frame-size")));
  }
}
