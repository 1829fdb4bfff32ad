package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.MemberView;
import io.conclave.net.grpc.Message;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Role;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The service {@code Cluster}. */
final class ClusterCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  private static final String LIST = "/etcdserverpb.Cluster/MemberList";

  @Test
  void onlyALinearizableListNeedsTheLeader() throws Exception {
    Message linearizable = Message.of("MemberListRequest").set("linearizable", true);
    assertEquals(1, V3.call(LIST, linearizable).messages("members").size());
    var view = V3.server().gateways().published().view();
    MemberView led = view.get();
    view.set(
        new MemberView(
            led.self(), led.clusterId(), Role.FOLLOWER, 3, MemberId.NONE, 0, 0, 0, true));
    assertEquals("14", V3.client().call(LIST, linearizable).status());
    assertEquals(1, V3.call(LIST, Message.of("MemberListRequest")).messages("members").size());
  }
}
