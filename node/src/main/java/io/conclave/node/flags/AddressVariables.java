package io.conclave.node.flags;

import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Limits the effect of etcd 0.4's variables for addresses. Many applications keep their endpoint in
 * {@code ETCD_ADDR}, so such a variable may not be meant for the server at all.
 */
record AddressVariables(
    Map<Flag, String> given, Set<Flag> onCommandLine, Set<Flag> mentioned, StartupLog log) {
  private static final int PORT_MAX = 65_535;

  /** Changes {@code given}, so that no such variable contradicts a setting or widens loopback. */
  static void restrict(
      Map<Flag, String> given, Set<Flag> onCommandLine, Set<Flag> mentioned, StartupLog log) {
    var variables = new AddressVariables(given, onCommandLine, mentioned, log);
    variables.restrictSide(
        Flag.ADDR, Flag.BIND_ADDR, Flag.ADVERTISE_CLIENT_URLS, Flag.LISTEN_CLIENT_URLS);
    variables.restrictSide(
        Flag.PEER_ADDR,
        Flag.PEER_BIND_ADDR,
        Flag.INITIAL_ADVERTISE_PEER_URLS,
        Flag.LISTEN_PEER_URLS);
  }

  private void restrictSide(Flag address, Flag bindAddress, Flag advertiseUrls, Flag listenUrls) {
    dropIfUnusable(bindAddress, true, List.of(listenUrls));
    dropIfUnusable(address, !given.containsKey(bindAddress), List.of(listenUrls, advertiseUrls));
    boolean lostBindAddress = mentioned.contains(bindAddress) && given.containsKey(address);
    if (given.containsKey(bindAddress) || !(isVariable(address) || lostBindAddress)) {
      return;
    }
    HostPort own = addressOf(address);
    if (isLocal(own)) {
      given.put(bindAddress, own.toString());
    } else if (lostBindAddress) {
      given.put(bindAddress, "127.0.0.1:" + own.port());
      log.warn(
          "port %s is open only on 127.0.0.1: set %s to an IP address of this machine and a port"
              .formatted(own.port(), bindAddress.variable()));
    } else {
      log.warn(
          "%s, a variable of etcd 0.4, opens port %s on all interfaces: unset it if it is meant for another program"
              .formatted(address.variable(), own.port()));
    }
  }

  private void dropIfUnusable(Flag flag, boolean isBound, List<Flag> successors) {
    Optional<String> problem =
        isVariable(flag) ? problemOf(flag, isBound, successors) : Optional.empty();
    if (problem.isPresent()) {
      given.remove(flag);
      log.warn("%s has no effect, because %s".formatted(flag.variable(), problem.get()));
    }
  }

  private Optional<String> problemOf(Flag flag, boolean isBound, List<Flag> successors) {
    HostPort own = addressOf(flag);
    if (Long.parseLong(own.port()) > PORT_MAX) {
      return Optional.of("its port is above " + PORT_MAX);
    }
    boolean isOfPeers = flag == Flag.PEER_ADDR || flag == Flag.PEER_BIND_ADDR;
    Flag otherSide = isOfPeers ? Flag.LISTEN_CLIENT_URLS : Flag.LISTEN_PEER_URLS;
    if (isBound
        && isLocal(own)
        && !given.containsKey(isOfPeers ? Flag.ADDR : Flag.PEER_ADDR)
        && new FlagValues(given)
            .urls(otherSide).stream()
                .anyMatch(url -> url.isLocal() && url.port().equals(own.port()))) {
      return Optional.of("--" + otherSide.flagName() + " has its port");
    }
    // A member must not leave the address at which peers expect it.
    int port = isOfPeers && !isLocal(own) ? 0 : Integer.parseInt(own.port());
    boolean bindsHost = flag == Flag.BIND_ADDR || flag == Flag.PEER_BIND_ADDR || isLocal(own);
    if (isBound && !canBind(bindsHost ? own.host() : "0.0.0.0", port)) {
      return Optional.of("this process cannot listen on " + own);
    }
    String founders = given.getOrDefault(Flag.INITIAL_CLUSTER, "");
    String name = given.getOrDefault(Flag.NAME, Flag.NAME.defaultText());
    String byDefault = name + "=" + Flag.INITIAL_ADVERTISE_PEER_URLS.etcd3DefaultText();
    if (flag == Flag.PEER_ADDR
        && List.of(founders.split(",", -1)).contains(byDefault)
        && !own.toString().equals("127.0.0.1:2380")) {
      return Optional.of("--initial-cluster has " + byDefault);
    }
    return successors.stream()
        .filter(given::containsKey)
        .findFirst()
        .map(successor -> "--" + successor.flagName() + " is set");
  }

  private boolean isVariable(Flag flag) {
    return given.containsKey(flag) && !onCommandLine.contains(flag);
  }

  private HostPort addressOf(Flag flag) {
    return new FlagValues(given).address(flag);
  }

  private static boolean isLocal(HostPort address) {
    return new MemberUrl("http", address.host(), address.port()).isLocal();
  }

  /** In a move in place the port is not tried, because etcd may still hold it. */
  private boolean canBind(String host, int port) {
    Path member = DataFile.MEMBER.in(new FlagValues(given).dataDirectory());
    boolean replacesEtcd = Files.exists(DataFile.SNAP.in(member).resolve("db"));
    try (var socket = new Socket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, replacesEtcd ? 0 : port));
      return true;
    } catch (IOException unavailable) {
      return false;
    }
  }
}
