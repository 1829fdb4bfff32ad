package io.conclave.net.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.net.transport.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A URL on which a member listens or can be reached: scheme, host and port, nothing else. A URL may
 * instead name a Unix socket, as {@code unix://name:0}, {@code unix:///path} or {@code unix:path}.
 *
 * @param scheme {@code http} or {@code https}; {@code unix} or {@code unixs} for a Unix socket
 * @param host name or address, IPv6 without brackets; empty for all addresses of the machine. For a
 *     Unix socket, everything behind the scheme's colon
 * @param port the port's digits; as in etcd, the range is checked only when the port is bound.
 *     Empty for a Unix socket
 */
public record MemberUrl(String scheme, String host, String port) implements Comparable<MemberUrl> {
  /** Maximum number of URLs in one list. */
  public static final int LIST_MAX = 64;

  /** The error for a Unix socket at which other members would have to reach a member. */
  public static final String PEERS_NEED_TCP =
      "members reach each other only over TCP, so a Unix socket for peers suits only a lone member:"
          + " use a loopback address, such as http://127.0.0.1:2380";

  /**
   * Maximum total length of the URLs in a list. A snapshot's header holds those of every member.
   */
  private static final int LIST_CHARS_MAX = 4 << 10;

  private static final Pattern SCHEME = Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*):(.*)");
  private static final Pattern UNIX = Pattern.compile("(?is)(unixs?):(.*)");

  /** Returns why the comma-separated {@code list} is invalid, in the words of etcd 2.3.8. */
  public static Optional<String> problemOfList(String list) {
    return problemOf(items(list));
  }

  /** Like {@link #problemOfList}, but also accepts Unix sockets. */
  public static Optional<String> problemOfClientList(String list) {
    return problemOf(items(list), MemberUrl::problemOfAny);
  }

  /** Whether the comma-separated {@code list} names a Unix socket. */
  public static boolean hasUnix(String list) {
    return items(list).stream().anyMatch(MemberUrl::isUnix);
  }

  /** Whether {@code url} names a Unix socket, which only its own machine can reach. */
  public static boolean isUnix(String url) {
    return UNIX.matcher(url.strip()).matches();
  }

  /** Parses a valid comma-separated list, and sorts the URLs by their text. */
  public static List<MemberUrl> parseList(String list) {
    return parse(items(list));
  }

  /** Returns why the list, or its first invalid URL, is rejected; empty if all is valid. */
  public static Optional<String> problemOf(List<String> urls) {
    return problemOf(urls, MemberUrl::problem);
  }

  private static Optional<String> problemOf(
      List<String> urls, Function<String, Optional<String>> check) {
    if (urls.isEmpty()) {
      return Optional.of("no valid URLs given");
    }
    if (urls.size() > LIST_MAX) {
      return Optional.of("more than " + LIST_MAX + " URLs");
    }
    if (urls.stream().mapToInt(String::length).sum() > LIST_CHARS_MAX) {
      return Optional.of("URLs of more than " + LIST_CHARS_MAX + " characters");
    }
    return urls.stream().map(url -> check.apply(url.strip())).flatMap(Optional::stream).findFirst();
  }

  /** Parses valid URLs, and sorts them by their text. */
  public static List<MemberUrl> parse(List<String> urls) {
    return urls.stream().map(url -> parse(url.strip())).sorted().toList();
  }

  /**
   * Parses and sorts the URLs of a member list, and skips the invalid ones. Releases up to 1.6.0
   * stored some URLs that they could not read back, and those must not stop a start.
   */
  public static List<MemberUrl> parseStored(List<String> urls) {
    return parse(urls.stream().filter(url -> problemOfAny(url.strip()).isEmpty()).toList());
  }

  /** Like {@link #parseStored}, without Unix sockets, which another machine cannot reach. */
  public static List<MemberUrl> parseReachable(List<String> urls) {
    return parseStored(urls).stream().filter(url -> !url.isUnix()).toList();
  }

  /** Joins URLs with commas. */
  public static String join(List<MemberUrl> urls) {
    return String.join(",", urls.stream().map(MemberUrl::toString).toList());
  }

  /** Converts URLs to the URIs that a server binds. An empty host becomes {@code 0.0.0.0}. */
  public static List<URI> bindable(List<MemberUrl> urls) {
    return urls.stream().map(MemberUrl::bindable).toList();
  }

  /** Returns the file of a {@link #bindable} URI, if that names a Unix socket. */
  public static Optional<Path> socketFileOf(URI bindable) {
    return bindable.getScheme().startsWith("unix")
        ? Optional.of(Path.of(URLDecoder.decode(bindable.getRawSchemeSpecificPart(), UTF_8)))
        : Optional.empty();
  }

  /** Resolves a {@link #bindable} URI of TCP. {@link URI#getHost} fails for an underscore. */
  public static InetSocketAddress socketAddressOf(URI bindable) {
    HostPort address = HostPort.parse(bindable.getRawAuthority()).orElseThrow();
    return new InetSocketAddress(address.host(), Integer.parseInt(address.port()));
  }

  private URI bindable() {
    if (isUnix()) {
      return URI.create(scheme + ":" + URLEncoder.encode(socketFile().toString(), UTF_8));
    }
    String address = host.isEmpty() ? "0.0.0.0" : host;
    return URI.create(scheme + "://" + new HostPort(address, port));
  }

  /** Whether connections to this URL use TLS. */
  public boolean isHttps() {
    return scheme.equals("https") || scheme.equals("unixs");
  }

  public boolean isUnix() {
    return scheme.startsWith("unix");
  }

  /** Whether this URL names a Unix socket or a loopback address. No host name is resolved. */
  public boolean isLocal() {
    return isUnix()
        || host.equalsIgnoreCase("localhost")
        || IpLiteral.parse(host).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  /** Returns the file of a Unix socket. A relative path starts in the working directory. */
  public Path socketFile() {
    return Path.of(host.startsWith("//") ? host.substring(2) : host);
  }

  /** Whether both URLs name the same file, or the same host and port other than 0. */
  public boolean hasAddressOf(MemberUrl other) {
    return isUnix() && other.isUnix()
        ? socketFile()
            .toAbsolutePath()
            .normalize()
            .equals(other.socketFile().toAbsolutePath().normalize())
        : host.equals(other.host) && port.equals(other.port) && !port.equals("0");
  }

  /** {@code host:port}, IPv6 addresses in brackets. */
  public String hostPort() {
    return new HostPort(host, port).toString();
  }

  /** Returns the port as a number, or empty if it is out of range or there is none. */
  public Optional<Integer> portNumber() {
    boolean isPort = !port.isEmpty() && port.length() <= 5 && Integer.parseInt(port) <= 65535;
    return isPort ? Optional.of(Integer.parseInt(port)) : Optional.empty();
  }

  @Override
  public int compareTo(MemberUrl other) {
    return toString().compareTo(other.toString());
  }

  @Override
  public String toString() {
    return isUnix() ? scheme + ":" + host : scheme + "://" + hostPort();
  }

  private static List<String> items(String list) {
    return List.of(list.split(",", -1));
  }

  /** The order of the checks is that of etcd 2.3.8: scheme, then host and port, then path. */
  private static Optional<String> problem(String url) {
    Matcher matcher = SCHEME.matcher(url);
    if (!matcher.matches()) {
      return Optional.of(
          url.contains(":")
              ? "parse " + url + ": the URL must begin with http:// or https://"
              : "URL scheme must be http or https: " + url);
    }
    String scheme = matcher.group(1).toLowerCase(Locale.ROOT);
    if (!scheme.equals("http") && !scheme.equals("https")) {
      return Optional.of("URL scheme must be http or https: " + url);
    }
    String rest = matcher.group(2);
    String authority = authority(rest);
    Optional<HostPort> hostPort = HostPort.parse(authority);
    if (hostPort.isEmpty() || hostPort.get().port().isEmpty()) {
      return Optional.of("URL address does not have the form \"host:port\": " + url);
    }
    if (!hostPort.get().port().chars().allMatch(c -> c >= '0' && c <= '9')) {
      return Optional.of("parse " + url + ": the port is not a number");
    }
    if (!hostPort.get().isHost()) {
      return Optional.of("parse " + url + ": the host name is invalid");
    }
    return rest.length() > "//".length() + authority.length()
        ? Optional.of("URL must not contain a path: " + url)
        : Optional.empty();
  }

  private static Optional<String> problemOfAny(String url) {
    return isUnix(url) ? problemOfUnix(url) : problem(url);
  }

  private static Optional<String> problemOfUnix(String url) {
    if (url.chars().anyMatch(c -> Character.isISOControl(c) || "?#%".indexOf(c) >= 0)) {
      return Optional.of("the path of a socket must not contain ?, #, % or control characters");
    }
    try {
      return parse(url).socketFile().toString().isEmpty()
          ? Optional.of("URL lacks the path of the socket, as in unix:///run/etcd.sock: " + url)
          : Optional.empty();
    } catch (InvalidPathException unusable) {
      return Optional.of("parse " + url + ": " + unusable.getReason());
    }
  }

  private static MemberUrl parse(String url) {
    Matcher unix = UNIX.matcher(url);
    if (unix.matches()) {
      return new MemberUrl(unix.group(1).toLowerCase(Locale.ROOT), unix.group(2), "");
    }
    Matcher matcher = SCHEME.matcher(url);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(url);
    }
    HostPort hostPort = HostPort.parse(authority(matcher.group(2))).orElseThrow();
    return new MemberUrl(
        matcher.group(1).toLowerCase(Locale.ROOT), hostPort.host(), hostPort.port());
  }

  /** Returns the text between the two slashes and the path, query or fragment. */
  private static String authority(String afterScheme) {
    if (!afterScheme.startsWith("//")) {
      return "";
    }
    int end = 2;
    while (end < afterScheme.length() && "/?#".indexOf(afterScheme.charAt(end)) < 0) {
      end++;
    }
    return afterScheme.substring(2, end);
  }
}
