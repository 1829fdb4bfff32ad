package io.conclave.http.grpc;

import io.conclave.http.MemberGateways;
import io.conclave.raft.MemberView;

/** What every response begins with. */
public final class ReplyHeader {
  private final MemberGateways gateways;

  public ReplyHeader(MemberGateways gateways) {
    this.gateways = gateways;
  }

  public long term() {
    return gateways.published().view().get().term();
  }

  /** Of an answer that does not depend on the keys. */
  public Message now() {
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
   * @param revision of the keys that were read, or of the change
   */
  public Message at(long revision) {
    return now().set("revision", revision);
  }
}
