package io.conclave.ctl.archive.store;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Chooses the proxy of a request from Java's properties or else from the usual variables. */
record ProxyRules(Map<String, String> variables, Properties properties) {
  private static final Pattern ADDRESS = Pattern.compile("(\\[[^]]+]|[^:/@]+)(?::(\\d{1,5}))?");
  private static final Pattern SEPARATOR = Pattern.compile("[,|\\s]+");
  private static final Pattern PROXY_URL =
      Pattern.compile(
          "(?i)(?:http://)?(?:(?![a-z0-9]+://)([^:]*)(?::(.*))?@)?" + ADDRESS.pattern() + "/?");
  private static final Pattern NETWORK = Pattern.compile("(.+)/(\\d{1,3})");
  private static final String LOOPBACK = "127.0.0.0/8,::1,";

  /** An HTTP proxy. The user is empty if it needs no credentials. */
  record Route(InetSocketAddress address, String user, String password) {}

  Optional<Route> route(URI target) throws IOException {
    String scheme = target.getScheme();
    String host = target.getHost().toLowerCase(Locale.ROOT);
    int defaultPort = scheme.equals("https") ? 443 : 80;
    int port = target.getPort() < 0 ? defaultPort : target.getPort();
    String exceptions = properties.getProperty("http.nonProxyHosts", variable("no_proxy"));
    try {
      String prefix = scheme + ".proxy";
      String proxy = properties.getProperty(prefix + "Host", "");
      if (!proxy.isEmpty() && !lists(exceptions, host, port)) {
        int proxyPort = Integer.parseInt(properties.getProperty(prefix + "Port", "" + defaultPort));
        return Optional.of(
            new Route(
                InetSocketAddress.createUnresolved(proxy, proxyPort),
                properties.getProperty(prefix + "User", ""),
                properties.getProperty(prefix + "Password", "")));
      }
      String url = variable(scheme + "_proxy");
      boolean direct =
          url.isEmpty() || host.equals("localhost") || lists(LOOPBACK + exceptions, host, port);
      return direct ? Optional.empty() : Optional.of(parse(url));
    } catch (IllegalArgumentException malformed) {
      // The cause is left out, because it may quote a password.
      throw new IOException(
          "the proxy is invalid: set %s_PROXY to http://[USER:PASSWORD@]HOST:PORT"
              .formatted(scheme.toUpperCase(Locale.ROOT)));
    }
  }

  private String variable(String name) {
    String value = variables.getOrDefault(name, "");
    return (value.isBlank() ? variables.getOrDefault(name.toUpperCase(Locale.ROOT), "") : value)
        .strip();
  }

  private static Route parse(String url) {
    var parts = PROXY_URL.matcher(url);
    if (!parts.matches()) {
      throw new IllegalArgumentException("not the URL of an HTTP proxy");
    }
    int port = parts.group(4) == null ? 80 : Integer.parseInt(parts.group(4));
    return new Route(
        InetSocketAddress.createUnresolved(parts.group(3), port),
        decode(parts.group(1)),
        decode(parts.group(2)));
  }

  private static String decode(@Nullable String text) {
    return text == null ? "" : URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  private static boolean lists(String entries, String host, int port) {
    return SEPARATOR
        .splitAsStream(entries.toLowerCase(Locale.ROOT))
        .anyMatch(entry -> covers(entry, host, port));
  }

  private static boolean covers(String entry, String host, int port) {
    var network = NETWORK.matcher(entry);
    if (network.matches()) {
      return sharePrefix(network.group(1), host, Integer.parseInt(network.group(2)));
    }
    var listed = ADDRESS.matcher(entry);
    if (!listed.matches()) {
      // An IPv6 address needs no brackets here.
      return sharePrefix(entry, host, 128);
    }
    if (listed.group(2) != null && Integer.parseInt(listed.group(2)) != port) {
      return false;
    }
    String name = listed.group(1).replaceFirst("^\\*?\\.", "");
    if (name.contains("*")) {
      return host.matches(Pattern.quote(name).replace("*", "\\E.*\\Q"));
    }
    return sharePrefix(name, host, 128) || ("." + host).endsWith("." + name);
  }

  /** Compares IP addresses, and resolves no names. */
  private static boolean sharePrefix(String first, String second, int bits) {
    byte[] one = NetUtil.createByteArrayFromIpAddressString(first);
    byte[] other = NetUtil.createByteArrayFromIpAddressString(second);
    if (one == null || other == null || one.length != other.length) {
      return false;
    }
    int differing = new BigInteger(1, one).xor(new BigInteger(1, other)).bitLength();
    return differing <= Math.max(0, one.length * 8 - bits);
  }
}
