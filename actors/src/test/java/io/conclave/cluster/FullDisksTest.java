package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.member.Publications;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class FullDisksTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId SECOND = new MemberId(2);
  private static final MemberId THIRD = new MemberId(3);
  private static final MemberStatus FULL = withFreeBytes(99);
  private static final MemberStatus ROOMY = withFreeBytes(100);

  private final Publications raft =
      Publications.ofStarting(SELF, 9, StatusBoardTest.treeOf(SELF, SECOND, THIRD));
  private long nanos;
  private final StatusBoard board = new StatusBoard(raft, () -> ROOMY, true, () -> nanos);
  private StatusTable table = StatusTable.EMPTY;

  @BeforeEach
  void receiveTheFirstEntries() {
    raft.reachable().set(new TreeSet<>(Set.of(SELF, SECOND, THIRD)));
    publish(SECOND, ROOMY);
    publish(THIRD, ROOMY);
  }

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

  @Test
  void anOutdatedStatusDoesNotCount() {
    publish(SECOND, FULL);
    nanos += Duration.ofMinutes(1).toNanos();
    publish(THIRD, FULL);
    assertFalse(FullDisks.blockQuorum(raft, board));
  }

  @Test
  void reportsBlockWithoutGossip() {
    var full = new AlarmReport(true, true, false);
    raft.peerAlarms().set(Map.of(SECOND, full, THIRD, full));
    assertTrue(FullDisks.blockQuorum(raft, new StatusBoard(raft, () -> ROOMY, false, () -> nanos)));
  }

  @Test
  void aStatusCountsOnlyForAMemberWithoutAReport() {
    var full = new AlarmReport(true, true, false);
    publish(THIRD, FULL);
    raft.peerAlarms().set(Map.of(SECOND, full));
    assertTrue(FullDisks.blockQuorum(raft, board));
    raft.peerAlarms().set(Map.of(SECOND, full, THIRD, AlarmReport.NONE));
    assertFalse(FullDisks.blockQuorum(raft, board));
  }

  private void publish(MemberId member, MemberStatus status) {
    table = table.with(member, StatusCodec.encode(status));
    board.update(table);
  }

  private static MemberStatus withFreeBytes(long bytes) {
    return new MemberStatus(
        MemberStatus.Role.FOLLOWER,
        "1.0",
        Map.of(Figure.DISK_FREE, bytes, Figure.DISK_RESERVE, 100L),
        Map.of());
  }
}
