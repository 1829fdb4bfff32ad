package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.api.MemberChanges;
import io.conclave.member.MemberView;
import io.conclave.member.Requester;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.MemberAddRequest;
import io.conclave.net.grpc.MemberListRequest;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Role;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The service {@code Cluster}. */
final class ClusterCallsTest {
  @RegisterExtension static final V3Server V3 = new V3Server();

  @Test
  void onlyAMemberThatNeedsAPromotionIsAddedAsALearner() throws Exception {
    for (boolean learner : List.of(true, false)) {
      var add =
          new MemberAddRequest()
              .peerUrls(List.of("http://127.0.0.1:" + (learner ? 1 : 2)))
              .isLearner(learner);
      var added = V3.client().call(ClusterService.MEMBER_ADD, add).member().orElseThrow();
      assertEquals(learner, added.isLearner());
      V3.client().call(ClusterService.MEMBER_REMOVE, new MemberRemoveRequest().id(added.id()));
    }
  }

  @Test
  void aRefusalHasOnlyTheWordsOfEtcd() throws Exception {
    long last = V3.server().gateways().published().view().get().self().value();
    var stream =
        V3.client()
            .start(ClusterService.MEMBER_REMOVE, List.of(new MemberRemoveRequest().id(last)), true);
    assertThrows(IOException.class, stream::next);
    assertTrue(stream.status().endsWith("due to not enough started members"), stream.status());
  }

  @Test
  void onlyALinearizableListNeedsTheLeader() throws Exception {
    var linearizable = new MemberListRequest().linearizable(true);
    assertEquals(1, V3.client().call(ClusterService.MEMBER_LIST, linearizable).members().size());
    var view = V3.server().gateways().published().view();
    MemberView led = view.get();
    view.set(
        new MemberView(
            led.self(), led.clusterId(), Role.FOLLOWER, 3, MemberId.NONE, 0, 0, 0, true));
    try {
      assertEquals("14", V3.client().exchange(ClusterService.MEMBER_LIST, linearizable).status());
      assertEquals(
          1,
          V3.client().call(ClusterService.MEMBER_LIST, new MemberListRequest()).members().size());
    } finally {
      view.set(led);
    }
  }

  @Test
  void noMemberIsAddedBesideOneWithAUnixSocket() throws Exception {
    var gateways = V3.server().gateways();
    var self = gateways.published().tree().get().members().getFirst();
    var changes = new MemberChanges(gateways, true);
    changes
        .make(new Change.UpdatePeerUrls(self.id(), List.of("unix://peer:0")), Requester.PATIENT)
        .toCompletableFuture()
        .get();
    try {
      var add = new MemberAddRequest().peerUrls(List.of("http://127.0.0.1:3"));
      var refusal =
          assertThrows(IOException.class, () -> V3.client().call(ClusterService.MEMBER_ADD, add));
      assertTrue(refusal.getMessage().contains("only over TCP"), refusal::getMessage);
    } finally {
      changes
          .make(new Change.UpdatePeerUrls(self.id(), self.peerUrls()), Requester.PATIENT)
          .toCompletableFuture()
          .get();
    }
  }
}
