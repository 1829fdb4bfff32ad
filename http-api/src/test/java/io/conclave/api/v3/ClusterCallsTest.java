package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.MemberView;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Role;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The service {@code Cluster}. */
final class ClusterCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  @Test
  void onlyALinearizableListNeedsTheLeader() throws Exception {
    var linearizable = new MemberListRequest().linearizable(true);
    assertEquals(1, V3.client().call(ClusterService.MEMBER_LIST, linearizable).members().size());
    var view = V3.server().gateways().published().view();
    MemberView led = view.get();
    view.set(
        new MemberView(
            led.self(), led.clusterId(), Role.FOLLOWER, 3, MemberId.NONE, 0, 0, 0, true));
    assertEquals("14", V3.client().exchange(ClusterService.MEMBER_LIST, linearizable).status());
    assertEquals(
        1, V3.client().call(ClusterService.MEMBER_LIST, new MemberListRequest()).members().size());
  }
}
