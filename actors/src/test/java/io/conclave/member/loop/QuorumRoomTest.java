package io.conclave.member.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Fitness.Condition;
import io.conclave.member.peer.Fitness.Link;
import io.conclave.member.peer.Fitness.Quality;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuorumRoomTest {
  private static final MemberId SELF = new MemberId(1);

  private boolean isLearner;

  /** What this member knows about another voter. */
  enum Peer {
    ROOMY,
    IN_RESERVE,
    /** Its journal takes no entries, but its alarm has yet to arrive. */
    FULL,
    UNREPORTED,
    /** Its last alarm reported room, but its fitness report has expired. */
    FADING,
    DOWN,
    /** Its last alarm reported a full disk, and is still valid. */
    DOWN_AND_FULL
  }

  @Test
  void aFullMajorityBlocksAndAFullMinorityDoesNot() {
    assertEquals(QuorumRoom.ENOUGH, judge(DiskState.HEALTHY, Peer.IN_RESERVE, Peer.ROOMY));
    assertEquals(QuorumRoom.ENOUGH, judge(DiskState.FULL, Peer.ROOMY, Peer.ROOMY));
    assertEquals(QuorumRoom.LACKING, judge(DiskState.HEALTHY, Peer.IN_RESERVE, Peer.FULL));
  }

  @Test
  void oneFullPeerBlocksWhileTheOtherIsDown() {
    assertEquals(QuorumRoom.LACKING, judge(DiskState.HEALTHY, Peer.IN_RESERVE, Peer.DOWN));
  }

  @Test
  void aLostQuorumIsNotBlamedOnTheDisks() {
    assertEquals(QuorumRoom.UNDECIDED, judge(DiskState.HEALTHY, Peer.DOWN_AND_FULL, Peer.DOWN));
  }

  @ParameterizedTest
  @CsvSource({"UNREPORTED", "FADING"})
  void aPeerWithoutACurrentReportNeitherAttractsClientsNorBlocksPuts(Peer unknown) {
    assertEquals(QuorumRoom.UNDECIDED, judge(DiskState.NEARLY_FULL, Peer.ROOMY, unknown));
    assertEquals(QuorumRoom.UNDECIDED, judge(DiskState.HEALTHY, Peer.IN_RESERVE, unknown));
  }

  @Test
  void theOwnDiskAloneIsLeftToTheCheckOfEachPut() {
    assertEquals(QuorumRoom.UNDECIDED, judge(DiskState.NEARLY_FULL, Peer.ROOMY, Peer.IN_RESERVE));
    assertEquals(QuorumRoom.UNDECIDED, judge(DiskState.NEARLY_FULL));
  }

  @Test
  void aSingleMemberHasNobodyToSendClientsTo() {
    assertEquals(QuorumRoom.UNDECIDED, judge(DiskState.HEALTHY));
  }

  @Test
  void theDiskOfALearnerDoesNotCount() {
    isLearner = true;
    assertEquals(QuorumRoom.ENOUGH, judge(DiskState.FULL, Peer.ROOMY));
    assertEquals(QuorumRoom.LACKING, judge(DiskState.HEALTHY, Peer.ROOMY, Peer.IN_RESERVE));
  }

  private QuorumRoom judge(DiskState own, Peer... peers) {
    List<Membership.Member> members = new ArrayList<>(List.of(member(SELF, isLearner)));
    Map<MemberId, AlarmReport> alarms = new HashMap<>();
    Map<MemberId, Fitness> reports = new HashMap<>();
    Map<MemberId, Link> links = new HashMap<>();
    for (Peer peer : peers) {
      var id = new MemberId(members.size() + 1L);
      members.add(member(id, false));
      if (peer != Peer.UNREPORTED) {
        boolean isFull = peer == Peer.IN_RESERVE || peer == Peer.DOWN_AND_FULL;
        alarms.put(id, new AlarmReport(isFull, isFull, false, false));
      }
      switch (peer) {
        case ROOMY, IN_RESERVE -> reports.put(id, report(Condition.FIT, Map.of()));
        case FULL -> reports.put(id, report(Condition.FULL, Map.of()));
        case DOWN, DOWN_AND_FULL -> links.put(id, new Link(Quality.SILENT, false, "", 0));
        case UNREPORTED, FADING -> {}
      }
    }
    reports.put(SELF, report(Condition.FIT, links));
    var fitness = new FitnessTable(reports, Set.of(), false, Map.of());
    return QuorumRoom.of(Membership.of(members), SELF, own, alarms, fitness);
  }

  private static Membership.Member member(MemberId id, boolean isLearner) {
    return new Membership.Member(id, "", List.of("http://m" + id + ":2380"), isLearner);
  }

  private static Fitness report(Condition condition, Map<MemberId, Link> links) {
    return new Fitness(
        condition,
        links,
        Set.of(),
        Set.of(),
        0,
        Fitness.Departure.NONE,
        false,
        OptionalLong.empty());
  }
}
