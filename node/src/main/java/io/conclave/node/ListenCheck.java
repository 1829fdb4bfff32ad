package io.conclave.node;

import io.conclave.log.Causes;
import io.conclave.net.http.HttpServer;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.transport.SocketFile;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.peerport.AddressUnavailable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks that the listen URLs can be bound, before anything expensive is started. It binds but does
 * not listen: a client that connected just then would be accepted and cut off, and could not know
 * whether its write was done. Another process may still take a port between the check and the
 * start; binding it then fails with the same message.
 */
final class ListenCheck {
  private ListenCheck() {}

  /**
   * Binds all URLs in the given order, and releases them again. Stale socket files are deleted.
   *
   * @return the TCP addresses
   * @throws StartRefused naming the first address that can't be bound, and why
   */
  static List<InetSocketAddress> check(List<MemberUrl> urls) throws StartRefused {
    Set<String> seen = new HashSet<>();
    List<Socket> bound = new ArrayList<>();
    List<InetSocketAddress> addresses = new ArrayList<>();
    checkSocketFiles(urls.stream().filter(MemberUrl::isUnix).toList());
    try {
      for (MemberUrl url : urls) {
        // An http and an https URL of one address share a socket.
        if (url.isUnix() || !seen.add(url.hostPort())) {
          continue;
        }
        InetSocketAddress address = address(url);
        if (addresses.stream().anyMatch(other -> conflict(address, other))) {
          throw refused(address, new BindException("Address already in use"));
        }
        bound.add(bind(address));
        addresses.add(address);
      }
      return addresses;
    } finally {
      bound.forEach(ListenCheck::close);
    }
  }

  /** Checks all URLs of a member. Clients and peers can share an address only with one scheme. */
  static void check(NodeSettings settings) throws StartRefused {
    for (MemberUrl peer : settings.listenPeerUrls()) {
      for (MemberUrl client : settings.clientAndMetricsUrls()) {
        if (!peer.isUnix()
            && !client.isUnix()
            && peer.isHttps() != client.isHttps()
            && conflict(address(peer), address(client))) {
          throw refused(address(client), new BindException("Address already in use"));
        }
      }
    }
    check(all(settings));
  }

  private static void checkSocketFiles(List<MemberUrl> urls) throws StartRefused {
    for (MemberUrl url : urls) {
      try {
        if (urls.stream().filter(url::hasAddressOf).count() > 1) {
          throw new BindException("two listen URLs name this file");
        }
        SocketFile.makeRoom(url.socketFile());
      } catch (IOException why) {
        throw StartRefused.because(
            "%s", new AddressUnavailable(url.socketFile(), why).getMessage());
      }
    }
  }

  /** Whether one of the listen URLs has this port, on whatever address. */
  static boolean isListenedOn(NodeSettings settings, int port) {
    return all(settings).stream().anyMatch(url -> url.portNumber().equals(Optional.of(port)));
  }

  /** Returns all listen URLs of a member, the peer URLs first. */
  static List<MemberUrl> all(NodeSettings settings) {
    return Stream.of(settings.listenPeerUrls(), settings.clientAndMetricsUrls())
        .flatMap(List::stream)
        .toList();
  }

  /** The address to bind for {@code url}; all addresses of the machine if it names no host. */
  static InetSocketAddress address(MemberUrl url) throws StartRefused {
    int port =
        url.portNumber()
            .orElseThrow(() ->
                StartRefused.invalid("listen tcp: address %s: invalid port".formatted(url.port())));
    if (url.host().isEmpty()) {
      return new InetSocketAddress(port);
    }
    try {
      return new InetSocketAddress(InetAddress.getByName(url.host()), port);
    } catch (UnknownHostException e) {
      throw StartRefused.because("listen tcp: lookup %s: no such host", url.host());
    }
  }

  /** Describes why a server could not bind although the check had passed. */
  static String problem(Throwable failure) {
    Throwable cause = Causes.unwrapped(failure);
    if (cause instanceof AddressUnavailable) {
      return cause.getMessage();
    }
    return cause instanceof HttpServer.BindFailed bind
            && Causes.root(cause) instanceof IOException reason
        ? MemberUrl.socketFileOf(bind.url())
            .map(file -> new AddressUnavailable(file, reason))
            .orElseGet(() -> new AddressUnavailable(MemberUrl.socketAddressOf(bind.url()), reason))
            .getMessage()
        : "cannot listen: " + cause.getMessage();
  }

  /** Whether two addresses conflict, so that only one of them can be listened on. */
  private static boolean conflict(InetSocketAddress one, InetSocketAddress other) {
    boolean everywhere =
        one.getAddress().isAnyLocalAddress() || other.getAddress().isAnyLocalAddress();
    return one.getPort() != 0
        && one.getPort() == other.getPort()
        && (everywhere || one.getAddress().equals(other.getAddress()));
  }

  private static Socket bind(InetSocketAddress address) throws StartRefused {
    Socket socket = new Socket();
    try {
      socket.setReuseAddress(true);
      socket.bind(address);
      return socket;
    } catch (IOException taken) {
      close(socket);
      throw refused(address, taken);
    }
  }

  private static StartRefused refused(InetSocketAddress address, IOException why) {
    return StartRefused.because("%s", new AddressUnavailable(address, why).getMessage());
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
