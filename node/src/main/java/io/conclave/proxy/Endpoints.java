package io.conclave.proxy;

import io.conclave.base.Bytes;
import io.conclave.client.AnyAddress;
import io.conclave.json.JsonMappers;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.RemoteCluster;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;

/**
 * The proxy's list of the members' client addresses. A thread of its own refreshes the list from
 * the members' peer URLs; the last list stays valid while no member responds. The peer URLs are
 * saved for the next start in {@code DATA-DIR/proxy/cluster}, in the format of etcd 2.3.8.
 * Thread-safe.
 */
final class Endpoints implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Endpoints.class);
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final String FILE = "cluster";
  private static final String PEER_URLS = "PeerURLs";

  /** Interval between refreshes while there are no endpoints, or after one has failed. */
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final Path file;
  private final Duration interval;
  private final RemoteCluster.Client questions;
  private final Semaphore failures = new Semaphore(0);
  private final AtomicBoolean used = new AtomicBoolean();
  private final Thread thread = Thread.ofVirtual().name("endpoints").unstarted(this::refreshLoop);
  private List<MemberUrl> peerUrls;
  private final List<String> problems = new ArrayList<>();
  private boolean outageLogged;

  /**
   * The endpoints in the order in which they are tried. The first gets all requests as long as it
   * responds, and {@link HealthMonitor} finds no healthier one.
   */
  private volatile List<Endpoint> inOrder = List.of();

  /**
   * @param address the host's address at the last name lookup
   */
  record Endpoint(MemberUrl url, InetSocketAddress address) {}

  private Endpoints(
      Path directory,
      List<MemberUrl> peerUrls,
      TlsSettings tls,
      Duration interval,
      Duration timeout) {
    this.file = directory.resolve(FILE);
    this.peerUrls = peerUrls;
    this.interval = interval;
    this.questions = new RemoteCluster.Client(timeout, tls, problems::add);
  }

  /**
   * Reads the peer URLs that an earlier start saved in the directory.
   *
   * @throws StartRefused if the file exists but can't be used
   */
  static Optional<List<MemberUrl>> savedPeerUrls(Path directory) throws StartRefused {
    Path file = directory.resolve(FILE);
    try {
      List<String> urls = new ArrayList<>();
      JSON.readTree(Files.readAllBytes(file))
          .path(PEER_URLS)
          .forEach(url -> urls.add(url.asString("")));
      List<MemberUrl> valid = MemberUrl.parseReachable(urls);
      if (valid.isEmpty()) {
        throw StartRefused.because(
            "%s: %s; delete the file to use --initial-cluster instead",
            file, MemberUrl.problemOf(urls).orElseThrow());
      }
      return Optional.of(valid);
    } catch (NoSuchFileException first) {
      return Optional.empty();
    } catch (IOException unreadable) {
      throw StartRefused.because("cannot read %s: %s", file, StartRefused.reason(unreadable));
    } catch (JacksonException malformed) {
      throw StartRefused.because("cannot read %s: %s", file, malformed.getMessage());
    }
  }

  /**
   * Fetches the members once, which takes at most {@code timeout} for each peer URL, and keeps
   * refreshing them in the background until closed.
   *
   * @param directory an existing directory for the saved peer URLs
   * @param tls the TLS settings for peer connections
   */
  static Endpoints find(
      Path directory,
      List<MemberUrl> peerUrls,
      TlsSettings tls,
      Duration interval,
      Duration timeout) {
    Endpoints endpoints = new Endpoints(directory, peerUrls, tls, interval, timeout);
    endpoints.refresh();
    endpoints.thread.start();
    return endpoints;
  }

  List<Endpoint> inOrder() {
    return inOrder;
  }

  /** Returns the order for a client's new request or connection. */
  List<Endpoint> use() {
    if (!used.get()) {
      used.set(true);
    }
    return inOrder;
  }

  /** Returns whether there has been a {@link #use} since the last call. */
  boolean takeUse() {
    return used.getAndSet(false);
  }

  synchronized void moveToEnd(Predicate<Endpoint> selected) {
    inOrder = inOrder.stream().sorted(Comparator.comparing(selected::test)).toList();
  }

  /** Moves a failed endpoint to the end of the order, and triggers an early refresh. */
  void failed(Endpoint endpoint) {
    moveToEnd(endpoint::equals);
    failures.release();
  }

  @Override
  public void close() {
    thread.interrupt();
  }

  private void refreshLoop() {
    try {
      while (true) {
        boolean retrySoon = inOrder.isEmpty() && RETRY_INTERVAL.compareTo(interval) < 0;
        Duration pause = retrySoon ? RETRY_INTERVAL : interval;
        if (failures.tryAcquire(pause.toMillis(), TimeUnit.MILLISECONDS)) {
          Thread.sleep(Math.min(RETRY_INTERVAL.toMillis(), interval.toMillis()));
          failures.drainPermits();
        }
        refresh();
      }
    } catch (InterruptedException closed) {
      // Closed: the thread ends.
    }
  }

  private void refresh() {
    problems.clear();
    Optional<RemoteCluster> cluster = questions.members(peerUrls);
    if (cluster.isEmpty()) {
      if (!outageLogged) {
        LOG.warn(String.join("; ", problems));
        outageLogged = true; // warn once per outage
      }
      return;
    }
    outageLogged = false;
    List<Endpoint> found = new ArrayList<>();
    List<String> peers = new ArrayList<>();
    for (RemoteCluster.Member member : cluster.get().members()) {
      member.clientUrls().forEach(url -> found.addAll(resolve(url)));
      peers.addAll(member.peerUrls());
    }
    if (!found.isEmpty()) {
      update(found);
    }
    List<MemberUrl> valid = MemberUrl.parseReachable(peers);
    if (!valid.isEmpty()) {
      savePeerUrls(valid);
    }
  }

  /**
   * Updates the list but keeps the order of known endpoints: after a switch, a follower might be
   * behind what a client has already read.
   */
  private synchronized void update(List<Endpoint> found) {
    List<Endpoint> next = new ArrayList<>(inOrder);
    next.retainAll(found);
    Collections.shuffle(found);
    found.stream().filter(endpoint -> !next.contains(endpoint)).forEach(next::add);
    if (!next.equals(inOrder)) {
      LOG.atInfo().addKeyValue("endpoints", urls(next)).log("forwarding to the members");
      inOrder = List.copyOf(next);
    }
  }

  private void savePeerUrls(List<MemberUrl> urls) {
    if (urls.equals(peerUrls) && Files.exists(file)) {
      return;
    }
    peerUrls = urls;
    try {
      List<String> texts = urls.stream().map(MemberUrl::toString).toList();
      DurableFiles.write(file, Bytes.adopt(JSON.writeValueAsBytes(Map.of(PEER_URLS, texts))));
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("problem", StartRefused.problemOf(e))
          .log("can't save the members' peer URLs for the next start");
    }
  }

  private static List<Endpoint> resolve(String url) {
    if (MemberUrl.problemOf(List.of(url)).isPresent()) {
      return List.of();
    }
    MemberUrl parsed = MemberUrl.parse(List.of(url)).getFirst();
    if (parsed.portNumber().isEmpty()) {
      return List.of();
    }
    int port = parsed.portNumber().get();
    try {
      List<Endpoint> all = new ArrayList<>();
      for (InetAddress address : AnyAddress.resolve(parsed.host())) {
        all.add(new Endpoint(parsed, new InetSocketAddress(address, port)));
      }
      return all;
    } catch (UnknownHostException unknown) {
      LOG.atWarn()
          .addKeyValue("url", url)
          .log("a member's client URL has a host that can't be resolved");
      return List.of();
    }
  }

  /** Returns the endpoints' URLs as {@code GET /v2/config/local/proxy} lists them. */
  static List<String> urls(List<Endpoint> endpoints) {
    return endpoints.stream().map(endpoint -> endpoint.url().toString()).distinct().toList();
  }
}
