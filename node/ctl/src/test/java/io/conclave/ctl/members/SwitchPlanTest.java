package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.base.Bytes;
import io.conclave.ctl.connection.ClusterReport;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.ctl.members.MemberSurvey.View;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The cluster has the voters a, b and c, and the learners d, e and f. The leader a is asked. */
final class SwitchPlanTest {
  private static final String LEADER = "'role':'leader'";
  private static final String VOTER = "'role':'follower'";
  private static final String STANDBY = "'role':'learner','isLearner':true,'isStandby':true";

  /** The fields of each member in the diagnosis, by its id. A later field replaces an earlier. */
  private final Map<String, String> members =
      new TreeMap<>(
          Map.of("a", LEADER, "b", VOTER, "c", VOTER, "d", STANDBY, "e", STANDBY, "f", STANDBY));

  private String asked = "a";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'role':'silent'                                                    | is down
          'isStuck':true                                                     | gets no entries from the leader
          'status':{'role':'no leader','ageMillis':0}                        | gets no entries from the leader
          'behindSeconds':1                                                  | is 1 s behind, or has just stopped
          'status':{'lags':1}                                                | is behind
          'status':{'journalStalls':1}                                       | has a hung disk
          'status':{'snapshotStalls':1}                                      | has a hung disk
          'status':{'diskFree':63,'diskReserve':64}                          | has a full disk
          'status':{'lacksInodes':1}                                         | has a full disk
          'diskFault':'slow','status':{'diskFree':63,'diskReserve':64,'slowSyncMicros':900000} | has a full disk
          'status':{'differs':1}                                             | has the alarm CORRUPT
          'status':{'noMajority':1}                                          | has the alarm CORRUPT
          'status':{'damagedValues':1}                                       | has the alarm CORRUPT
          """)
  void aFaultIsAnObstacleOnlyAtANamedMember(String fields, String fault) throws Exception {
    add("e", fields);
    assertEquals(List.of("e " + fault), obstacles("d,e,f"));
    assertEquals(List.of(), obstacles("d,f"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'behindSeconds':0
          'status':{'diskFree':64,'diskReserve':64,'damagedValues':0}
          'diskFault':'slow','status':{'slowSyncMicros':900000}
          'status':{'role':'no leader','ageMillis':900}
          'status':{'journalStalls':1,'ageMillis':60000}
          'links':{'a':{'quality':'sound'},'b':{'quality':'silent'}}
          """)
  void theseAreNoObstacles(String fields) throws Exception {
    add("e", fields);
    assertEquals(List.of(), obstacles("d,e,f"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          d | a | 'quality':'lossy'                      | lossy
          a | d | 'quality':'drops_large_packets'        | drops large packets
          d | e | 'quality':'one_way'                    | one way
          f | d | 'quality':'silent'                     | silent
          e | a | 'quality':'sound','isInterrupted':true | interrupted
          """)
  void aFaultyLinkToTheLeaderOrANamedMemberIsAnObstacle(
      String from, String to, String link, String fault) throws Exception {
    add(from, "'links':{'%s':{%s}}".formatted(to, link));
    assertEquals(
        List.of("the link from %s to %s is faulty (%s)".formatted(from, to, fault)),
        obstacles("d,e,f"));
  }

  @Test
  void theLinksToAMemberThatIsDownAreNotListedToo() throws Exception {
    add("e", "'role':'silent'");
    add("a", "'links':{'e':{'quality':'silent'}}");
    add("d", "'links':{'e':{'quality':'silent'}}");
    add("f", "'status':{'lags':1}");
    assertEquals(List.of("e is down", "f is behind"), obstacles("d,e,f"));
  }

  @Test
  void aMemberThatTheReportLacksIsAnObstacle() throws Exception {
    Json list = document();
    members.remove("f");
    View view = MemberSurvey.view("endpoint", "1", list, ClusterReport.of(document()));
    assertEquals(List.of("f is down"), SwitchPlan.obstacles(view, names("d,e,f")));
  }

  @Test
  void thePromotionsComeFirstAndTheFirstNameLeads() throws Exception {
    assertEquals("+e +d +f >e -a -b -c", steps("e,d,f"));
  }

  @Test
  void silentVotersAreDemotedBeforeTheLeaderMoves() throws Exception {
    add("c", "'role':'silent'");
    assertEquals("+d +e +f -c >d -a -b", steps("d,e,f"));
  }

  @Test
  void aLeaderThatIsOutOfReachIsDemotedLast() throws Exception {
    asked = "d";
    assertEquals("+d +e +f -b -c -a", steps("d,e,f"));
  }

  @Test
  void aNamedLeaderStays() throws Exception {
    assertEquals("+d -c", steps("d,b,a"));
    assertEquals("", steps("c,b,a"));
  }

  @Test
  void anInterruptedSwitchIsFinishedOrTakenBack() throws Exception {
    members.putAll(Map.of("a", STANDBY, "d", LEADER, "e", VOTER, "f", VOTER));
    asked = "d";
    assertEquals("-b -c", steps("d,e,f"));
    assertEquals("+a >a -d -e -f", steps("a,b,c"));
  }

  @Test
  void aLearnerThatWouldGetItsVoteByItselfIsDemoted() throws Exception {
    add("f", "'isStandby':false");
    assertEquals("-f", steps("a,b,c"));
  }

  @Test
  void anUnknownNameIsRefused() {
    String refusal = "no started member is named \"x\": choose from a, b, c, d, e, f";
    assertRefused(refusal, "d,x");
    add("f", "'name':''");
    assertRefused(refusal + ", or wait until the members without a name have joined", "d,x");
  }

  @Test
  void membersWithTheSameNameNeedTheirIds() throws Exception {
    add("d", "'name':'twin'");
    add("e", "'name':'twin'");
    assertRefused("several members are named \"twin\": give their IDs", "twin");
    assertEquals("+e", steps("a,b,c,e"));
  }

  private void assertRefused(String reason, String list) {
    assertEquals("Error: " + reason, assertThrows(Failure.class, () -> steps(list)).getMessage());
    assertThrows(Failure.class, () -> obstacles(list));
  }

  private void add(String id, String fields) {
    members.merge(id, fields, (old, more) -> old + "," + more);
  }

  private List<String> obstacles(String list) throws IOException, Failure {
    return SwitchPlan.obstacles(view(), names(list));
  }

  /** Returns the ids with + for a promotion, - for a demotion, and > for a new leader. */
  private String steps(String list) throws IOException, Failure {
    return SwitchPlan.steps(view(), names(list)).stream()
        .map(SwitchPlanTest::abbreviate)
        .collect(Collectors.joining(" "));
  }

  private static String abbreviate(Step step) {
    return switch (step) {
      case MemberPlan.Promote(var member) -> "+" + Long.toHexString(member.id());
      case MemberPlan.Demote(var member) -> "-" + Long.toHexString(member.id());
      case MemberPlan.MoveLeader(var to) -> ">" + Long.toHexString(to.id());
      default -> step.toString();
    };
  }

  private static Set<String> names(String list) {
    return new LinkedHashSet<>(List.of(list.split(",", -1)));
  }

  private View view() throws IOException {
    return MemberSurvey.view("endpoint", "1", document(), ClusterReport.of(document()));
  }

  /** Returns a document that serves as the list of members and as the diagnosis. */
  private Json document() throws IOException {
    String listed =
        members.entrySet().stream()
            .map(one -> "{'id':'%1$s','name':'%1$s',%2$s}".formatted(one.getKey(), one.getValue()))
            .collect(Collectors.joining(","));
    String text = "{'self':'%s','members':[%s]}".formatted(asked, listed);
    return Json.parse(Bytes.utf8(text.replace('\'', '"')));
  }
}
