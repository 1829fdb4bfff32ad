package io.conclave.http.members;

import io.conclave.http.MemberUrl;
import io.conclave.http.RequestBody;
import io.conclave.raft.core.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A request to change the cluster, as far as it can be judged by itself; the order of the checks is
 * that of spec v2-cluster §3.
 */
sealed interface MemberRequest {
  /**
   * @param peerUrls sorted, not empty
   */
  record Add(List<String> peerUrls) implements MemberRequest {}

  /**
   * @param peerUrls sorted, not empty
   */
  record Update(MemberId id, List<String> peerUrls) implements MemberRequest {}

  record Remove(MemberId id) implements MemberRequest {}

  /** It can't be taken, whatever the cluster is like. */
  record Invalid(int status, String message) implements MemberRequest {}

  /** Longest body that is read. */
  int BODY_BYTES_MAX = 64 << 10;

  /** The only Content-Type that is taken. */
  String JSON = "application/json";

  /**
   * @param contentType as it was sent, "" without one
   */
  static MemberRequest add(String contentType, RequestBody body) {
    return withUrls(contentType, body, Add::new);
  }

  /**
   * @param id as it stands in the path
   */
  static MemberRequest update(String id, String contentType, RequestBody body) {
    return withId(id, member -> withUrls(contentType, body, urls -> new Update(member, urls)));
  }

  /**
   * @param id as it stands in the path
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
