package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.member.MemberView;
import io.conclave.net.grpc.Message;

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
  public Message withoutRevision() {
    MemberView view = gateways.published().view().get();
    return Message.of("ResponseHeader")
        .set("cluster_id", view.clusterId())
        .set("member_id", view.self().value())
        .set("raft_term", view.term());
  }

  /** Returns the header with this member's current revision. */
  public Message current() {
    return at(gateways.published().tree().get().revision());
  }

  /**
   * @param revision the revision at which the keys were read or changed
   */
  public Message at(long revision) {
    return withoutRevision().set("revision", revision);
  }
}
