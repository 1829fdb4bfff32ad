package io.conclave.ctl.http;

import io.conclave.ctl.process.Failure;
import io.conclave.net.http.MemberUrl;
import java.util.List;
import java.util.Optional;

/**
 * A base URL at which a member, or a proxy in front of it, serves clients.
 *
 * @param url the scheme, host and port
 * @param path the prefix of all API paths, without a trailing slash
 */
record Endpoint(MemberUrl url, String path) {
  private static final String PORT = ":2379";

  /**
   * Parses an endpoint as users type it: a URL, {@code host:port}, or a bare host, which gets port
   * 2379. A URL without a port yields two endpoints: the scheme's default port, where a proxy may
   * listen, and 2379.
   *
   * @param scheme the scheme to use if the text has none
   */
  static List<Endpoint> parseLenient(String text, String scheme) throws Failure {
    if (isUnix(text)) {
      return List.of(
          parse(scheme.equals("https") ? text.replaceFirst("(?i)^unix:", "unixs:") : text));
    }
    int slashes = text.indexOf("//");
    boolean hasScheme = slashes > 0 && text.charAt(slashes - 1) == ':';
    String rest = slashes == 0 || hasScheme ? text.substring(slashes + 2) : text;
    String url = hasScheme ? text : scheme + "://" + rest;
    int path = rest.indexOf('/');
    String host = path < 0 ? rest : rest.substring(0, path);
    boolean isBareIpv6 = host.indexOf(':') != host.lastIndexOf(':') && !host.startsWith("[");
    boolean hasPort = !isBareIpv6 && host.lastIndexOf(':') > host.lastIndexOf(']');
    if (hasPort || host.isEmpty() || host.startsWith("[") && !host.endsWith("]")) {
      return List.of(parse(url));
    }
    String withPort = (isBareIpv6 ? "[" + host + "]" : host) + PORT;
    String before = url.substring(0, url.length() - rest.length());
    Endpoint usual = parse(before + withPort + rest.substring(host.length()));
    return hasScheme && !isBareIpv6 ? List.of(parse(url), usual) : List.of(usual);
  }

  /** Parses a URL. It may have a path, and a missing port defaults to that of the scheme. */
  static Endpoint parse(String text) throws Failure {
    if (isUnix(text)) {
      Optional<String> problem = MemberUrl.problemOfClientList(text);
      if (problem.isPresent()) {
        throw refused(true, text, problem.get());
      }
      return new Endpoint(MemberUrl.parse(List.of(text)).getFirst(), "");
    }
    int slashes = text.indexOf("://");
    if (slashes < 0) {
      throw refused(false, text, "it lacks a scheme, as in http://" + text);
    }
    String scheme = text.substring(0, slashes);
    int end = text.indexOf('/', slashes + 3);
    String host = text.substring(slashes + 3, end < 0 ? text.length() : end);
    String path = end < 0 ? "" : text.substring(end);
    while (path.endsWith("/")) {
      path = path.substring(0, path.length() - 1);
    }
    if (!path.chars().allMatch(c -> c > ' ' && c <= '~')) {
      throw refused(true, text, "its path has spaces or characters that are not printable ASCII");
    }
    if (host.lastIndexOf(':') <= host.lastIndexOf(']')) {
      host += scheme.equalsIgnoreCase("https") ? ":443" : ":80";
    }
    List<String> url = List.of(scheme + "://" + host);
    var problem = MemberUrl.problemOf(url);
    if (problem.isPresent()) {
      throw refused(problem.get().startsWith("URL scheme"), text, problem.get());
    }
    return new Endpoint(MemberUrl.parse(url).getFirst(), path);
  }

  /** A host may be named unix, so {@code unix:2379} is no socket. */
  private static boolean isUnix(String text) {
    return MemberUrl.isUnix(text) && !text.matches("(?i)unixs?:\\d+(/.*)?");
  }

  /**
   * Creates the failure for an invalid endpoint.
   *
   * @param isUrl whether the text is a well-formed but unusable URL, which has a different exit
   *     status
   */
  private static Failure refused(boolean isUrl, String text, String why) {
    return Failure.error(
        isUrl ? Failure.SERVER : Failure.REFUSED, "cannot use the endpoint '" + text + "': " + why);
  }

  @Override
  public String toString() {
    return url + path;
  }
}
