package io.conclave.member.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.RejoinRules.Log;
import io.conclave.member.recovery.RejoinRules.Step;
import io.conclave.member.recovery.RejoinRules.Stored;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A process starts on the directory of member 3. {@link #directory} and {@link #report} define the
 * words for it and for its peers, which are separated by commas.
 */
final class RejoinRulesTest {
  private static final long CLUSTER = 7;
  private static final MemberId SELF = new MemberId(3);
  private static final long TAKEOVER_MILLIS = 100;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # The files are set aside only when the cluster has settled their writes.
          -                      | leader removed                                  | JOIN
          refused                | leader lists                                    | JOIN
          writes                 | leader removed                                  | AWAIT_SETTLEMENT
          writes                 | leader removed reported                         | AWAIT_SETTLEMENT
          writes                 | leader removed settled                          | JOIN
          writes                 | leader removed settled-fewer                    | AWAIT_SETTLEMENT
          writes                 | leader removed settled, leader removed reported | AWAIT_SETTLEMENT
          # A follower does not speak for its leader.
          writes                 | leader removed, settled                         | AWAIT_SETTLEMENT
          # A removed standby whose URL has an entry waits only until its conflict is reported.
          writes standby         | leader removed entry reported                   | JOIN
          writes standby         | leader removed entry                            | AWAIT_SETTLEMENT
          writes standby         | leader removed entry settled-fewer              | AWAIT_SETTLEMENT
          writes standby         | leader removed reported                         | AWAIT_SETTLEMENT
          writes                 | leader removed entry reported                   | AWAIT_SETTLEMENT
          writes standby refused | leader lists reported                           | AWAIT_SETTLEMENT
          # A member that a leader may accept keeps its files.
          -                      | leader lists                                    | RUN
          -                      | leader                                          | RUN
          -                      | leader removed foreign                          | RUN
          -                      | leader removed, leader lists                    | RUN
          # A voter with a write after an unwritten takeover waits for its quorum.
          writes later           | leader removed unwritten                        | RUN
          writes                 | leader removed unwritten                        | AWAIT_SETTLEMENT
          writes later           | leader removed                                  | AWAIT_SETTLEMENT
          writes later standby   | leader removed unwritten                        | AWAIT_SETTLEMENT
          writes later refused   | leader removed unwritten                        | AWAIT_SETTLEMENT
          # The members of a side that has yielded join the other one.
          yielded                | leader                                          | JOIN
          unlisted               | leader                                          | JOIN
          unlisted               | leader lists                                    | RUN
          yielded                | leader foreign                                  | RUN
          # Without a leader, the member runs if a peer may need its vote.
          refused                | lists                                           | RUN
          refused                | lists settled                                   | RUN
          refused                | lists reported-other                            | RUN
          refused                | lists blocked, lists                            | RUN
          refused                | lists reported                                  | AWAIT_LEADER
          refused                | lists blocked                                   | AWAIT_LEADER
          refused                | removed                                         | AWAIT_LEADER
          refused                | silent                                          | AWAIT_LEADER
          # A member that the cluster does not expect leaves.
          refused                | manual                                          | LEAVE
          served                 | leader removed                                  | LEAVE
          -                      | leader removed undeclared                       | LEAVE
          -                      | leader removed, undeclared                      | LEAVE
          -                      | leader removed, undeclared stranger             | JOIN
          served refused         | leader removed added                            | LEAVE
          served refused         | leader removed entry                            | JOIN
          refused                | leader removed added                            | JOIN
          """)
  void thePeersDecideWhatBecomesOfADirectory(String own, String peers, Step step) {
    assertEquals(step, RejoinRules.next(directory(words(own)), reports(peers)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          writes         | leader removed               | true
          writes later   | leader removed reported      | true
          writes yielded | leader removed               | false
          writes         | leader removed unwritten     | false
          writes         | leader removed undeclared    | false
          writes         | leader removed, leader lists | false
          writes         | removed                      | false
          writes refused | leader lists                 | false
          writes third   | leader removed               | false
          writes forced  | leader removed               | false
          """)
  void aWaitingMemberStoresOnlyAFinalRemoval(String own, String peers, boolean stores) {
    assertEquals(
        stores ? Optional.of(new MemberId(1)) : Optional.empty(),
        RejoinRules.removerToStore(directory(words(own)), reports(peers)));
  }

  @Test
  void aMemberWithoutPeersLeaves() {
    assertEquals(Step.LEAVE, RejoinRules.next(directory(words("refused")), List.of()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          leader               | true
          leader, lists        | true
          leader lists         | false
          leader, leader lists | false
          leader foreign       | false
          removed              | false
          """)
  void aJoinerIsAbandonedIfAllLeadersLackItsId(String peers, boolean isAbandoned) {
    assertEquals(isAbandoned, RejoinRules.isAbandoned(CLUSTER, SELF, reports(peers)));
  }

  @Test
  void onlyAWorkingQuorumThatExpectsTheMemberReplacesItsStart() {
    assertEquals(
        List.of(Step.AWAIT_SETTLEMENT, Step.JOIN),
        Stream.of(Step.values()).filter(Step::replacesStart).toList());
  }

  @Test
  void theLastConfigurationTellsWhetherTheMemberIsListedAndAStandby() {
    Membership without = MemberLog.founders(2);
    Membership with =
        without.after(new Membership.Change.Add(Membership.Member.standby(SELF, urls(3))));
    assertEquals(new Log(with, true, true, 5), Log.of(with, SELF, 5));
    assertFalse(Log.of(without, SELF, 5).isListed());
  }

  /** Member 1 has {@code refused} it. Its newest write may be {@code later} than the takeover. */
  private static Stored directory(List<String> is) {
    return new Stored(
        CLUSTER,
        SELF,
        urls(3),
        is.contains("refused") ? Set.of(new MemberId(1)) : Set.of(),
        is.contains("yielded"),
        is.contains("served"),
        () -> is.contains("writes") ? Optional.of(writesUpTo(SELF, 9)) : Optional.empty(),
        () ->
            new Log(
                configuration(is),
                !is.contains("unlisted"),
                is.contains("standby"),
                TAKEOVER_MILLIS + (is.contains("later") ? 1 : -1)));
  }

  /** It is the only voter, a {@code third} one, or was {@code forced} away from the two others. */
  private static Membership configuration(List<String> is) {
    Membership three = MemberLog.founders(3);
    if (is.contains("third")) {
      return three;
    }
    return is.contains("forced")
        ? three
            .after(new Membership.Change.Remove(new MemberId(1)))
            .after(new Membership.Change.Remove(new MemberId(2)))
        : Membership.of(List.of(three.member(SELF).orElseThrow()));
  }

  private static List<JoinReport> reports(String peers) {
    List<JoinReport> reports = new ArrayList<>();
    for (String peer : peers.split(", ", -1)) {
      reports.add(report(reports.size() + 1, words(peer)));
    }
    return reports;
  }

  /**
   * A peer {@code lists} member 3, has a new {@code entry} with its URL, or has one that the
   * operator has just {@code added}. A {@code stranger} is no member for the other peers, and a
   * {@code foreign} peer has another cluster id.
   */
  private static JoinReport report(int id, List<String> is) {
    if (is.contains("manual")) {
      return new JoinReport.Manual(List.of());
    } else if (is.contains("silent")) {
      return new JoinReport.Unknown("does not respond");
    }
    List<ClusterMember> members = new ArrayList<>(List.of(member(1, 1), member(2, 2)));
    List<Conflict> conflicts = new ArrayList<>();
    for (String word : is) {
      switch (word) {
        case "lists" -> members.add(member(3, 3));
        case "entry" -> members.add(member(33, 3));
        case "added" -> members.add(new ClusterMember(new MemberId(33), "", urls(3), List.of()));
        case "reported" -> conflicts.add(writesUpTo(SELF, 9));
        case "reported-other" -> conflicts.add(writesUpTo(new MemberId(2), 9));
        case "settled" -> conflicts.add(writesUpTo(SELF, 9).settled());
        case "settled-fewer" -> conflicts.add(writesUpTo(SELF, 8).settled());
        default -> {}
      }
    }
    return new JoinReport.Running(
        is.contains("foreign") ? CLUSTER + 1 : CLUSTER,
        new MemberId(is.contains("stranger") ? 99 : id),
        is.contains("leader"),
        "",
        members,
        is.contains("removed") ? Set.of(SELF) : Set.of(),
        List.of(),
        is.contains("undeclared") ? List.of() : List.of(urls(3)),
        is.contains("blocked"),
        conflicts,
        false,
        0,
        is.contains("unwritten") ? TAKEOVER_MILLIS : 0);
  }

  private static Conflict writesUpTo(MemberId member, long index) {
    return Conflict.open(member, 1, "m:" + member, new Ancestry.Mark(2, 0, index, index));
  }

  private static ClusterMember member(int id, int port) {
    return new ClusterMember(new MemberId(id), "m" + port, urls(port), List.of("http://m:2379"));
  }

  private static List<String> urls(int port) {
    return List.of("http://m:" + port);
  }

  private static List<String> words(String text) {
    return List.of(text.split(" ", -1));
  }
}
