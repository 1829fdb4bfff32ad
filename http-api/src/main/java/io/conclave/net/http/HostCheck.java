package io.conclave.net.http;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.http.javadsl.model.HttpHeader;

/** Applies a {@link HostWhitelist} to the requests of a member or proxy. */
public final class HostCheck {
  /** The status of a refused request: Misdirected Request. */
  public static final int STATUS = 421;

  private static final String UNLISTED =
      "the Host header of this request is not in --host-whitelist: use a listed name, add this one"
          + " to the list, or connect with TLS";

  private static final String FOREIGN =
      "this server listens on loopback and refuses a foreign name in the Host header, because a web"
          + " page could send it: use localhost or an IP address, or list all names and addresses"
          + " that clients use in --host-whitelist (behind a proxy, at the members too)";

  private HostCheck() {}

  /** Returns a handler that passes only the allowed requests to {@code handler}. */
  public static RequestHandler guard(HostWhitelist hosts, RequestHandler handler) {
    if (hosts.names().isEmpty()) {
      return handler;
    }
    return (request, target) -> {
      String host = request.getHeader("Host").map(HttpHeader::value).orElse("");
      Optional<String> refusal = refusal(hosts, host, ClientAddress.from(request));
      return refusal.isPresent()
          ? Responses.now(MessageErrors.of(STATUS, refusal.get(), List.of()))
          : handler.handle(request, target);
    };
  }

  /** Returns why this client may not address {@code host}, or empty if it may. */
  public static Optional<String> refusal(HostWhitelist hosts, String host, ClientAddress client) {
    return client.isTls() || (hosts.isDefault() && !client.isHttp1OverTcp()) || hosts.allows(host)
        ? Optional.empty()
        : Optional.of(hosts.isDefault() ? FOREIGN : UNLISTED);
  }
}
