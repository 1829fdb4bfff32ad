package io.conclave.ctl.grpc;

import io.conclave.client.UnixSocket;
import io.conclave.net.http.MemberUrl;
import java.util.List;
import java.util.Locale;

/**
 * An endpoint of the v3 commands.
 *
 * @param text the endpoint as the user wrote it
 * @param host the host, or the path of a Unix socket
 * @param port the port, or {@link #UNIX}
 */
record Address(String text, String host, int port, boolean usesTls) {
  static final int UNIX = -1;

  /**
   * Parses {@code host:port}, a host, or a URL with the scheme http, https, unix or unixs.
   *
   * @param tlsByDefault whether TLS is used if the scheme does not decide
   * @throws IllegalArgumentException with the reason
   */
  static Address parse(String text, boolean tlsByDefault) {
    String lower = text.toLowerCase(Locale.ROOT);
    if (lower.startsWith("unix:") || lower.startsWith("unixs:")) {
      String path = text.substring(text.indexOf(':') + 1);
      return new Address(
          text,
          path.startsWith("//") ? path.substring(2) : path,
          UNIX,
          tlsByDefault || lower.startsWith("unixs:"));
    }
    int slashes = text.indexOf("://");
    String scheme = slashes >= 0 ? lower.substring(0, slashes) : tlsByDefault ? "https" : "http";
    String host = text.substring(slashes < 0 ? 0 : slashes + 3).split("/", 2)[0];
    if (host.lastIndexOf(':') <= host.lastIndexOf(']')) {
      host += slashes < 0 ? ":2379" : scheme.equals("https") ? ":443" : ":80";
    }
    List<String> urls = List.of(scheme + "://" + (host.startsWith(":") ? "127.0.0.1" : "") + host);
    var problem = MemberUrl.problemOf(urls);
    if (problem.isPresent()) {
      throw new IllegalArgumentException(problem.get());
    }
    MemberUrl url = MemberUrl.parse(urls).getFirst();
    if (url.portNumber().isEmpty()) {
      throw new IllegalArgumentException("the port is out of range");
    }
    return new Address(text, url.host(), url.portNumber().get(), url.isHttps());
  }

  /** Returns the name that the server's certificate must have. */
  String serverName() {
    return port == UNIX ? UnixSocket.serverName(host) : host;
  }

  /** Returns the URL of a TCP endpoint without its path. */
  MemberUrl url() {
    return MemberUrl.parse(List.of((usesTls ? "https://" : "http://") + authority())).getFirst();
  }

  /** Returns the path below which a proxy serves the member, without a final slash. */
  String path() {
    return text.replaceFirst("^([^/]*//)?[^/]*", "").replaceFirst("/$", "");
  }

  String authority() {
    return port == UNIX ? "localhost" : (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
