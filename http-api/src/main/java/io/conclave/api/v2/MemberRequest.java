package io.conclave.api.v2;

import io.conclave.api.MemberChanges;
import io.conclave.base.MalformedData;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.RequestBody;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership.Change;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A v2 request to change the membership, validated as far as is possible without the cluster's
 * state. The order of the checks is that of spec v2-cluster §3.
 */
sealed interface MemberRequest {
  record Valid(Change change) implements MemberRequest {}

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
    return withUrls(contentType, body, MemberChanges::adding);
  }

  /**
   * @param id the member id as it appears in the path
   */
  static MemberRequest update(String id, String contentType, RequestBody body) {
    return withId(
        id, member -> withUrls(contentType, body, urls -> new Change.UpdatePeerUrls(member, urls)));
  }

  /**
   * @param id the member id as it appears in the path
   */
  static MemberRequest remove(String id) {
    return withId(id, member -> new Valid(new Change.Remove(member)));
  }

  private static MemberRequest withId(String id, Function<MemberId, MemberRequest> request) {
    MemberId member;
    try {
      member = MemberId.parse(id);
    } catch (NumberFormatException none) {
      return new Invalid(404, "No such member: " + id);
    }
    return request.apply(member);
  }

  /** Makes the change from the peer URLs of the body, which it gets sorted and not empty. */
  private static MemberRequest withUrls(
      String contentType, RequestBody body, Function<List<String>, Change> change) {
    if (!contentType.equals(JSON)) {
      return new Invalid(415, "Bad Content-Type %s, accept %s".formatted(contentType, JSON));
    }
    if (body.length() > BODY_BYTES_MAX) {
      return new Invalid(413, "the request body is larger than %d bytes".formatted(BODY_BYTES_MAX));
    }
    List<String> given;
    try {
      given = PeerUrlsBody.read(body.bytes());
    } catch (MalformedData malformed) {
      return new Invalid(400, malformed.getMessage());
    }
    Optional<String> problem = MemberUrl.problemOf(given);
    return problem.isPresent()
        ? new Invalid(400, problem.get())
        : new Valid(
            change.apply(MemberUrl.parse(given).stream().map(MemberUrl::toString).toList()));
  }
}
