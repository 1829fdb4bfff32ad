package io.conclave.junit;

import io.conclave.junit.bridge.Server;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** One member of a {@link ConclaveCluster}. It keeps its name, ports and data across restarts. */
public final class Member {
  private static final String HOST = "127.0.0.1";

  private final Members cluster;
  private final String name;
  private final URI clientEndpoint;
  private final URI peerEndpoint;

  /** The URL at which the server itself listens, behind the relay. */
  private final URI listenUrl;

  private final ClientRelay relay;
  private volatile Optional<Server> server = Optional.empty();

  Member(Members cluster, String name, String clientScheme) {
    Server.Factory factory = ServerLoader.factory();
    this.cluster = cluster;
    this.name = name;
    this.clientEndpoint = URI.create(clientScheme + "://" + HOST + ":" + factory.freePort());
    this.peerEndpoint = URI.create("http://" + HOST + ":" + factory.freePort());
    this.listenUrl = URI.create(clientScheme + "://" + HOST + ":" + factory.freePort());
    this.relay =
        new ClientRelay(
            new InetSocketAddress(HOST, clientEndpoint.getPort()),
            new InetSocketAddress(HOST, listenUrl.getPort()));
  }

  /** Returns the name that the member list shows, such as {@code etcd0}. */
  public String name() {
    return name;
  }

  /** Returns the URL for clients of the v1, v2 and v3 APIs. */
  public URI clientEndpoint() {
    return clientEndpoint;
  }

  /** Returns the URL at which the other members reach this one. */
  public URI peerEndpoint() {
    return peerEndpoint;
  }

  /** Returns false after a kill or a stop, and if the member has ended by itself. */
  public boolean isRunning() {
    return state().isPresent();
  }

  /**
   * Ends the member as a crash does: the connections of its clients are reset, requests in progress
   * get no response, and a leader does not hand over. It has no effect on a member that has ended.
   */
  public void kill() {
    cluster.log().action("kill " + name);
    Members.inParallel(List.of(this), Member::killServer);
  }

  /**
   * Stops the member as SIGTERM does: a leader hands over, requests in progress finish, and watches
   * end. It has no effect on a member that has ended.
   */
  public void stop() {
    cluster.log().action("stop " + name);
    Members.inParallel(List.of(this), Member::stopServer);
  }

  /**
   * Starts the member again with the same data and ports; a running member is stopped first. It
   * returns when the member accepts connections and, if it can reach a quorum, serves requests.
   */
  public void restart() {
    if (isRunning()) {
      stop();
    }
    cluster.start(List.of(this));
  }

  /**
   * Cuts the network between this member and its clients. Connections stay open and new ones are
   * accepted, but no bytes pass until the fault is closed. The member still reaches its peers.
   */
  public Fault cutClients() {
    return cluster.logged("cut " + name + " off from its clients", relay.stall());
  }

  /** Returns the member's name. */
  @Override
  public String toString() {
    return name;
  }

  /** Starts the server unless it runs, and waits until it accepts connections. */
  synchronized void startServer(List<String> commonFlags, Path directory) {
    if (isRunning()) {
      return;
    }
    killServer(); // it may have ended by itself
    List<String> flags = new ArrayList<>();
    flags.add("--name=" + name);
    flags.add("--data-dir=" + directory.resolve(name));
    flags.add("--listen-client-urls=" + listenUrl);
    flags.add("--advertise-client-urls=" + clientEndpoint);
    flags.add("--listen-peer-urls=" + peerEndpoint);
    flags.add("--initial-advertise-peer-urls=" + peerEndpoint);
    flags.addAll(commonFlags);
    Server started =
        ServerLoader.factory()
            .start(
                flags, port -> cluster.mayReach(this, port), line -> cluster.log().add(name, line));
    server = Optional.of(started);
    cluster.await(
        name + " has not started",
        () -> {
          requireNoFailure();
          return started.state();
        });
    relay.listen();
  }

  synchronized void killServer() {
    relay.reset();
    server.ifPresent(Server::kill);
    server = Optional.empty();
  }

  synchronized void stopServer() {
    server.ifPresent(Server::stop);
    server = Optional.empty();
    relay.stopListening();
  }

  /** Throws if the member has ended by itself since its last start. */
  void requireNoFailure() {
    Optional<String> failure = server.flatMap(Server::failure);
    if (failure.isPresent()) {
      throw cluster.failure(name + " has ended: " + failure.get());
    }
  }

  Optional<Server> server() {
    return server;
  }

  Optional<Server.State> state() {
    return server.flatMap(Server::state);
  }

  ClientRelay relay() {
    return relay;
  }
}
