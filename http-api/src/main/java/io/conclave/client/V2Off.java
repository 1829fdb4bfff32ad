package io.conclave.client;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import java.util.Optional;

/**
 * The agreement between a member with {@code --enable-v2=false} and Conclave's own clients. The
 * member marks its 404 for a closed path with a header, so that it is not mistaken for a missing
 * key. It serves the list of members and their changes below {@link #MEMBERS}, with the permissions
 * that the same calls need in v3. Our clients don't use the JSON gateway for these, because that
 * can be switched off too.
 */
public final class V2Off {
  /** The name of the response header, in lower case. Its value is "off". */
  public static final String HEADER = "x-conclave-v2";

  public static final String MESSAGE =
      "the v1 and v2 APIs are switched off (--enable-v2=false): use a v3 client, such as etcdctl 3";

  /** The path that replaces {@link #V2_MEMBERS}. */
  public static final String MEMBERS = "/admin/members";

  public static final String V2_MEMBERS = "/v2/members";

  private V2Off() {}

  /** Returns the request to send instead, if {@code response} says that its path is closed. */
  static Optional<Request> replacement(Request request, Response response) {
    String target = request.target();
    int at = target.indexOf(V2_MEMBERS); // an endpoint may have a path prefix
    if (!response.headers().containsKey(HEADER) || at < 0 || at != target.indexOf("/v2/")) {
      return Optional.empty();
    }
    String moved = target.substring(0, at) + MEMBERS + target.substring(at + V2_MEMBERS.length());
    return Optional.of(new Request(request.method(), moved, request.headers(), request.body()));
  }
}
