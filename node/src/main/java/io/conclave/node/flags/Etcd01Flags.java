package io.conclave.node.flags;

import static java.util.Map.entry;

import io.conclave.base.Bytes;
import io.conclave.go.GoText;
import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A command line of etcd 0.1, translated into the current flags (spec v1 §13). A command line is
 * read this way if it has a flag that only etcd 0.1 had. Flags that exist in both versions then
 * have their old meaning.
 *
 * @param flags the equivalent current flags; the map is mutable
 * @param cluster client or peer URLs of a running cluster that this member joins; empty if it
 *     founds a cluster
 * @param anew whether the data of an earlier start is to be deleted
 */
record Etcd01Flags(Map<Flag, String> flags, List<MemberUrl> cluster, boolean anew) {
  /** All flags of etcd 0.1, and whether each takes a value. */
  private static final Map<String, Boolean> TAKES_VALUE =
      Map.ofEntries(
          entry("c", true),
          entry("s", true),
          entry("h", true),
          entry("cl", true),
          entry("sl", true),
          entry("n", true),
          entry("C", true),
          entry("CF", true),
          entry("d", true),
          entry("w", true),
          entry("m", true),
          entry("r", true),
          entry("maxsize", true),
          entry("cors", true),
          entry("clientCert", true),
          entry("clientKey", true),
          entry("clientCAFile", true),
          entry("serverCert", true),
          entry("serverKey", true),
          entry("serverCAFile", true),
          entry("i", false),
          entry("f", false),
          entry("snapshot", false),
          entry("v", false),
          entry("vv", false),
          entry("version", false));

  private static final String ALL_ADDRESSES = "0.0.0.0";
  private static final Set<String> WILDCARD_HOSTS = Set.of("", ALL_ADDRESSES, "::");
  private static final String LOOPBACK = "127.0.0.1";

  /** The port used for the route lookup. Any port works, because nothing is sent. */
  private static final int DISCARD = 9;

  /** Maximum size of the {@code -CF} file, which lists the machines of a cluster. */
  private static final int FILE_BYTES_MAX = 64 << 10;

  /**
   * Whether a command line is one of etcd 0.1.
   *
   * @throws StartRefused if it mixes flags that only etcd 0.1 had with flags that only later
   *     versions have
   */
  static boolean isEtcd01CommandLine(List<String> arguments) throws StartRefused {
    Optional<String> first = Optional.empty();
    Optional<String> later = Optional.empty();
    for (int i = 0; i < arguments.size() && arguments.get(i).matches("--?[^-=].*"); i++) {
      String text = arguments.get(i).replaceFirst("--?", "");
      String name = text.split("=", 2)[0];
      Optional<Flag> today = Flag.named(name);
      Boolean takesValue = TAKES_VALUE.get(name);
      if (takesValue == null) {
        later = later.or(() -> today.map(Flag::flagName));
      } else if (today.isEmpty() && !name.equals("h")) {
        first = first.or(() -> Optional.of(name));
      }
      boolean followed =
          takesValue == null
              ? today.isPresent() && !today.get().kind().isBoolean()
              : takesValue.booleanValue();
      if (followed && !text.contains("=")) {
        i++;
      }
    }
    if (first.isPresent() && later.isPresent()) {
      throw StartRefused.flags(
          "-%s is a flag of etcd 0.1 and --%s one of etcd 2: they can't stand together"
              .formatted(first.get(), later.get()));
    }
    return first.isPresent();
  }

  /**
   * Translates a command line for which {@link #isEtcd01CommandLine} holds.
   *
   * @param environment the environment variables, which may name the data directory
   * @throws StartRefused if the command line is invalid
   */
  static Etcd01Flags read(List<String> arguments, Map<String, String> environment)
      throws StartRefused {
    GoArguments read =
        GoArguments.read(
            arguments, name -> Optional.ofNullable(TAKES_VALUE.get(name)).map(takes -> !takes));
    Optional<String> problem =
        read.problem().or(() -> read.positional().map(other -> "'" + other + "' is not a flag"));
    if (problem.isPresent()) {
      throw StartRefused.flags(problem.get());
    }
    var given = new HashMap<String, String>();
    for (String flag : read.flags()) {
      String[] parts = flag.substring(2).split("=", 2);
      given.put(parts[0], parts[1]);
    }
    Etcd01Flags first = translate(given);
    if (!given.containsKey("d")
        && !environment.getOrDefault(Flag.DATA_DIR.variable(), "").isEmpty()) {
      first.flags().remove(Flag.DATA_DIR);
    }
    return first;
  }

  private static Etcd01Flags translate(Map<String, String> given) throws StartRefused {
    requireWhole(given, "client");
    requireWhole(given, "server");
    String clientScheme = given.containsKey("clientCert") ? "https" : "http";
    String peerScheme = given.containsKey("serverCert") ? "https" : "http";
    HostPort client = address(given, "c", "4001");
    HostPort peer = address(given, "s", "7001");
    String name = given.getOrDefault("n", peer.toString());
    List<MemberUrl> cluster = cluster(given, peerScheme);
    String own = ownAddress(cluster);
    String peerUrl = reachable(peerScheme, peer, own);

    var flags = new EnumMap<Flag, String>(Flag.class);
    flags.put(Flag.NAME, name);
    flags.put(Flag.DATA_DIR, given.getOrDefault("d", given.getOrDefault("n", "default") + ".etcd"));
    flags.put(Flag.LISTEN_CLIENT_URLS, listened(given, "cl", clientScheme, client));
    flags.put(Flag.ADVERTISE_CLIENT_URLS, reachable(clientScheme, client, own));
    flags.put(Flag.LISTEN_PEER_URLS, listened(given, "sl", peerScheme, peer));
    flags.put(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrl);
    flags.put(Flag.INITIAL_CLUSTER, name + "=" + peerUrl);
    if (cluster.isEmpty()) {
      // A member that starts afresh at the same address founds a different cluster. The old
      // cluster's members must not mistake it for a member that has lost its log.
      flags.put(Flag.INITIAL_CLUSTER_TOKEN, "etcd-cluster-" + UUID.randomUUID());
    }
    copy(given, "m", Flag.WATCH_HISTORY, flags);
    copy(given, "cors", Flag.CORS, flags);
    copy(given, "clientCert", Flag.CERT_FILE, flags);
    copy(given, "clientKey", Flag.KEY_FILE, flags);
    copy(given, "clientCAFile", Flag.CA_FILE, flags);
    copy(given, "serverCert", Flag.PEER_CERT_FILE, flags);
    copy(given, "serverKey", Flag.PEER_KEY_FILE, flags);
    copy(given, "serverCAFile", Flag.PEER_CA_FILE, flags);
    if (isOn(given, "v") || isOn(given, "vv")) {
      flags.put(Flag.DEBUG, "true");
    }
    if (isOn(given, "version")) {
      flags.put(Flag.VERSION, "true");
    }
    check(flags);
    boolean anew = isOn(given, "i") || isOn(given, "f");
    return new Etcd01Flags(flags, cluster, anew);
  }

  private static void copy(
      Map<String, String> given, String name, Flag today, Map<Flag, String> flags) {
    if (given.containsKey(name)) {
      flags.put(today, given.get(name));
    }
  }

  private static boolean isOn(Map<String, String> given, String name) throws StartRefused {
    String text = given.getOrDefault(name, "false");
    return GoText.bool(text)
        .orElseThrow(
            () -> StartRefused.flags("invalid boolean value \"%s\" for -%s".formatted(text, name)));
  }

  private static void check(Map<Flag, String> flags) throws StartRefused {
    for (Map.Entry<Flag, String> flag : flags.entrySet()) {
      Optional<String> problem = flag.getKey().kind().problemOf(flag.getKey(), flag.getValue());
      if (problem.isPresent()) {
        throw StartRefused.flags(
            "invalid value \"%s\" for what is --%s today: %s"
                .formatted(flag.getValue(), flag.getKey().flagName(), problem.get()));
      }
    }
  }

  /**
   * Parses an address flag: either a port on the host that {@code -h} names, or {@code host:port}
   * as in the released versions.
   */
  private static HostPort address(Map<String, String> given, String name, String port) {
    String text = given.getOrDefault(name, port);
    return HostPort.parse(text)
        .orElseGet(() -> new HostPort(given.getOrDefault("h", ALL_ADDRESSES), text));
  }

  private static String listened(
      Map<String, String> given, String name, String scheme, HostPort address) {
    String host = given.getOrDefault(name, address.host());
    return new MemberUrl(scheme, host, address.port()).toString();
  }

  /**
   * Returns the URL to advertise. Clients can't connect to a wildcard address, so it is replaced by
   * this machine's own.
   */
  private static String reachable(String scheme, HostPort address, String own) {
    boolean all = WILDCARD_HOSTS.contains(address.host());
    return new MemberUrl(scheme, all ? own : address.host(), address.port()).toString();
  }

  /**
   * Returns this machine's address as the cluster's members see it: loopback if they are local or
   * there are none.
   */
  private static String ownAddress(List<MemberUrl> cluster) {
    for (MemberUrl url : cluster) {
      try (var toward = new DatagramSocket()) {
        toward.connect(
            // only looks up the route, and sends nothing
            new InetSocketAddress(url.host(), DISCARD));
        if (toward.getLocalAddress() instanceof Inet4Address own && !own.isAnyLocalAddress()) {
          return own.getHostAddress();
        }
      } catch (SocketException | UncheckedIOException unreachable) {
        // The attempt to join will report this.
      }
    }
    return LOOPBACK;
  }

  private static void requireWhole(Map<String, String> given, String side) throws StartRefused {
    boolean certificate = given.containsKey(side + "Cert");
    if (certificate != given.containsKey(side + "Key")
        || !certificate && given.containsKey(side + "CAFile")) {
      throw StartRefused.flags(
          "-%1$sCert and -%1$sKey belong together, and -%1$sCAFile needs them".formatted(side));
    }
  }

  private static List<MemberUrl> cluster(Map<String, String> given, String scheme)
      throws StartRefused {
    String list = given.getOrDefault("C", "");
    if (given.containsKey("CF")) {
      list = list + "," + content(Path.of(given.get("CF")));
    }
    var urls = new ArrayList<String>();
    for (String address : list.split("[,\\s]+")) {
      if (!address.isEmpty()) {
        urls.add(address.contains("://") ? address : scheme + "://" + address);
      }
    }
    if (urls.isEmpty()) {
      return List.of();
    }
    Optional<String> problem = MemberUrl.problemOf(urls);
    if (problem.isPresent()) {
      throw StartRefused.flags("-C should name machines as host:port,...: " + problem.get());
    }
    return MemberUrl.parse(urls);
  }

  private static String content(Path file) throws StartRefused {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] read = in.readNBytes(FILE_BYTES_MAX + 1);
      if (read.length > FILE_BYTES_MAX) {
        throw StartRefused.because("%s has more than %d bytes", file, FILE_BYTES_MAX);
      }
      return TextFile.decode(Bytes.adopt(read))
          .orElseThrow(() -> StartRefused.because("%s is not valid UTF-8: save it as UTF-8", file));
    } catch (IOException e) {
      throw StartRefused.because("cannot read -CF: %s", StartRefused.problemOf(e));
    }
  }

  /** Returns the equivalent current command line, except for {@code -C} and {@code -i}. */
  String asCurrentCommandLine() {
    return flags.entrySet().stream()
        .map(flag -> "--" + flag.getKey().flagName() + "=" + flag.getValue())
        .collect(Collectors.joining(" "));
  }
}
