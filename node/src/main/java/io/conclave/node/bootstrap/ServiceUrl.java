package io.conclave.node.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.net.http.HostPort;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.StartRefused;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL of a discovery service or its proxy, parsed as leniently as in etcd. It may have a user
 * and password, no port, or a host name that {@link java.net.URI} rejects, such as {@code
 * my_proxy}.
 *
 * @param path the path without trailing slashes; empty if there is none
 */
record ServiceUrl(MemberUrl endpoint, Optional<Credentials> credentials, String path) {
  private static final Pattern FORM =
      Pattern.compile("(?i:(https?))://(?:((?:[^/?#%]|%\\p{XDigit}{2})*)@)?([^/?#@]+)([^?#]*).*");

  private static final Pattern WITH_PORT = Pattern.compile(".*:\\d{1,5}");

  static ServiceUrl parse(String text, String flag) throws StartRefused {
    Matcher parts = FORM.matcher(text);
    if (parts.matches()) {
      String scheme = parts.group(1).toLowerCase(Locale.ROOT);
      String host = parts.group(3);
      String port = scheme.equals("https") ? ":443" : ":80";
      Optional<HostPort> at =
          HostPort.parse(WITH_PORT.matcher(host).matches() ? host : host + port);
      if (at.isPresent() && !at.get().host().isEmpty()) {
        return new ServiceUrl(
            new MemberUrl(scheme, at.get().host(), at.get().port()),
            Optional.ofNullable(parts.group(2)).map(ServiceUrl::credentials),
            parts.group(4).replaceFirst("/+$", ""));
      }
    }
    throw StartRefused.because("%s: %s is not an http or https URL", flag, text);
  }

  private static Credentials credentials(String userInfo) {
    String[] both = (userInfo + ":").split(":", 3);
    return new Credentials(decoded(both[0]), decoded(both[1]));
  }

  private static String decoded(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
  }
}
