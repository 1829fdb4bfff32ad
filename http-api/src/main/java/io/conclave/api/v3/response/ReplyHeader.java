package io.conclave.api.v3.response;

import io.conclave.api.MemberGateways;
import io.conclave.member.MemberView;
import io.conclave.net.grpc.ResponseHeader;

/** Builds the {@code ResponseHeader} with which every v3 response begins. */
public final class ReplyHeader {
  private final MemberGateways gateways;

  public ReplyHeader(MemberGateways gateways) {
    this.gateways = gateways;
  }

  public long term() {
    return gateways.published().view().get().term();
  }

  /** Returns a header without a revision, for a response that does not depend on the keys. */
  public ResponseHeader withoutRevision() {
    MemberView view = gateways.published().view().get();
    return new ResponseHeader()
        .clusterId(view.clusterId())
        .memberId(view.self().value())
        .raftTerm(view.term());
  }

  /** Returns the header with this member's current revision. */
  public ResponseHeader current() {
    return at(gateways.published().tree().get().revision());
  }

  /**
   * @param revision the revision at which the keys were read or changed
   */
  public ResponseHeader at(long revision) {
    return withoutRevision().revision(revision);
  }
}
