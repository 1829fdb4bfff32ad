package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.cluster.DowningPlan.Node;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Member 1 decides in a cluster whose members are 1, 2 and 3. */
final class DowningPlanTest {
  private static final Node OLD_2 = new Node("b", new MemberId(2), true, Duration.ofSeconds(5));
  private static final Node GONE_3 = node("c", 3, 3600);

  private Duration sinceLastDowning = Duration.ofHours(1);

  @Test
  void aSilentMemberStaysWhileItKeepsNoMemberOut() {
    assertEquals(List.of(), downed(1, ids(1, 2), node("b", 2, 0), GONE_3));
    assertEquals(List.of(), downed(1, ids(1), OLD_2, GONE_3));
  }

  @Test
  void aSilentMemberIsDownedForARestartedOneAfterTheGracePeriod() {
    assertEquals(List.of("c"), downed(1, ids(1, 2), OLD_2, GONE_3));
    assertEquals(List.of(), downed(1, ids(1, 2), OLD_2, node("c", 3, 9)));
  }

  @Test
  void aRemovedMemberIsDownedOnceItIsUnreachable() {
    assertEquals(List.of("d"), downed(1, ids(1, 2), node("d", 4, 1), GONE_3));
    assertEquals(List.of(), downed(1, ids(1, 2), node("d", 4, 0)));
  }

  @Test
  void anOldIncarnationAtAnotherAddressIsDowned() {
    assertEquals(List.of("old"), downed(1, ids(1, 2), node("old", 2, 1), node("new", 2, 0)));
  }

  @Test
  void aFollowerDownsOnlyForALeaderThatWaitsForAdmission() {
    assertEquals(List.of("c"), downed(2, ids(1, 2), OLD_2, GONE_3));
    assertEquals(List.of(), downed(2, ids(1, 2), node("b", 2, 0), node("d", 4, 60)));
  }

  @Test
  void aFollowerDownsForALeaderThatIsOutsidePekkoCluster() {
    assertEquals(List.of("d"), downed(3, ids(1, 2, 3), node("d", 4, 60)));
  }

  /** The report of a node that was just downed may be the only one against member 3. */
  @Test
  void aReachableMemberGetsANewGracePeriodAfterEachDowning() {
    sinceLastDowning = Duration.ofSeconds(1);
    assertEquals(List.of(), downed(1, ids(1, 2, 3), OLD_2, GONE_3));
    assertEquals(List.of("c"), downed(1, ids(1, 2), OLD_2, GONE_3));
  }

  @Test
  void noNodeIsDownedWithoutALeader() {
    assertEquals(List.of(), downed(0, ids(1, 2), OLD_2, GONE_3, node("d", 4, 60)));
  }

  /** Member 3 has restarted without Pekko Cluster, so its old node would block for ever. */
  @Test
  void aNodeOfAReachableMemberIsDownedLast() {
    assertEquals(List.of("d"), downed(1, ids(1, 2, 3), OLD_2, GONE_3, node("d", 4, 60)));
    assertEquals(List.of("c"), downed(1, ids(1, 2, 3), OLD_2, GONE_3));
  }

  private static Node node(String address, long member, int unreachableSeconds) {
    return new Node(address, new MemberId(member), false, Duration.ofSeconds(unreachableSeconds));
  }

  private static Set<MemberId> ids(long... ids) {
    return Arrays.stream(ids).mapToObj(MemberId::new).collect(Collectors.toSet());
  }

  private List<String> downed(long leader, Set<MemberId> reachable, Node... others) {
    List<Node> nodes = Stream.concat(Stream.of(node("a", 1, 0)), Stream.of(others)).toList();
    return new DowningPlan(
            new MemberId(1), new MemberId(leader), ids(1, 2, 3), reachable, nodes, sinceLastDowning)
        .nodesToDown().stream().map(Node::address).toList();
  }
}
