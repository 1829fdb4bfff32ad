package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.member.Publications;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.MemberId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FullDisksTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final AlarmReport FULL = new AlarmReport(true, true, false);
  private static final AlarmReport ROOMY = AlarmReport.NONE;

  private final Publications raft =
      Publications.ofStarting(SELF, 9, StatusBoardTest.treeOf(SELF, SECOND, THIRD));
  private final MemberStatus own =
      new MemberStatus(MemberStatus.Role.FOLLOWER, "1.0", Map.of(), Map.of());
  private final StatusBoard board = new StatusBoard(raft, () -> own, false, () -> 0);
  private final Map<MemberId, AlarmReport> reports = new HashMap<>();

  @Test
  void aFullMajorityBlocksAndAFullMinorityDoesNot() {
    publish(SECOND, FULL);
    assertFalse(FullDisks.blockQuorum(raft, board));
    publish(THIRD, FULL);
    assertTrue(FullDisks.blockQuorum(raft, board));
    publish(SECOND, ROOMY);
    assertFalse(FullDisks.blockQuorum(raft, board));
  }

  @Test
  void oneFullPeerBlocksWhileTheOtherIsDown() {
    publish(SECOND, FULL);
    raft.silent().set(Set.of(THIRD));
    assertTrue(FullDisks.blockQuorum(raft, board));
  }

  @Test
  void aLostQuorumIsNotBlamedOnTheDisks() {
    publish(SECOND, FULL);
    raft.silent().set(Set.of(SECOND, THIRD));
    assertFalse(FullDisks.blockQuorum(raft, board));
  }

  private void publish(MemberId member, AlarmReport report) {
    reports.put(member, report);
    raft.peerAlarms().set(Map.copyOf(reports));
  }
}
