package io.conclave.api.v2;

import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.RequestBody;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A v2 request to change the membership, validated as far as is possible without the cluster's
 * state. The order of the checks is that of spec v2-cluster §3.
 */
sealed interface MemberRequest {
  /**
   * @param peerUrls the new member's peer URLs, sorted and not empty
   */
  record Add(List<String> peerUrls) implements MemberRequest {}

  /**
   * @param peerUrls the member's new peer URLs, sorted and not empty
   */
  record Update(MemberId id, List<String> peerUrls) implements MemberRequest {}

  record Remove(MemberId id) implements MemberRequest {}

  /** A request that is refused regardless of the cluster's state. */
  record Invalid(int status, String message) implements MemberRequest {}

  /** Maximum size of a request body, in bytes. */
  int BODY_BYTES_MAX = 64 << 10;

  /** The only accepted Content-Type. */
  String JSON = "application/json";

  /**
   * @param contentType the Content-Type header as sent, or "" if there is none
   */
  static MemberRequest add(String contentType, RequestBody body) {
    return withUrls(contentType, body, Add::new);
  }

  /**
   * @param id the member id as it appears in the path
   */
  static MemberRequest update(String id, String contentType, RequestBody body) {
    return withId(id, member -> withUrls(contentType, body, urls -> new Update(member, urls)));
  }

  /**
   * @param id the member id as it appears in the path
   */
  static MemberRequest remove(String id) {
    return withId(id, Remove::new);
  }

  private static MemberRequest withId(String id, Function<MemberId, MemberRequest> request) {
    Optional<MemberId> parsed = parse(id);
    return parsed.isPresent()
        ? request.apply(parsed.get())
        : new Invalid(404, "No such member: " + id);
  }

  private static Optional<MemberId> parse(String id) {
    try {
      return Optional.of(MemberId.parse(id));
    } catch (NumberFormatException none) {
      return Optional.empty();
    }
  }

  private static MemberRequest withUrls(
      String contentType, RequestBody body, Function<List<String>, MemberRequest> request) {
    if (!contentType.equals(JSON)) {
      return new Invalid(415, "Bad Content-Type %s, accept %s".formatted(contentType, JSON));
    }
    if (body.length() > BODY_BYTES_MAX) {
      return new Invalid(413, "the request body is larger than %d bytes".formatted(BODY_BYTES_MAX));
    }
    return switch (PeerUrlsBody.read(body.bytes())) {
      case PeerUrlsBody.Malformed(String problem) -> new Invalid(400, problem);
      case PeerUrlsBody.Urls(List<String> given) -> {
        Optional<String> problem = MemberUrl.problemOf(given);
        yield problem.isPresent()
            ? new Invalid(400, problem.get())
            : request.apply(MemberUrl.parse(given).stream().map(MemberUrl::toString).toList());
      }
    };
  }
}
