package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.process.Failure;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MemberPlanTest {
  private static final Entry LEADER = new Entry(1, "a", Set.of("http://a:1"), true, true, true);
  private static final Entry FOLLOWER = new Entry(2, "b", Set.of("http://b:1"), true, true, false);
  private static final Entry SILENT = new Entry(3, "c", Set.of("http://c:1"), true, false, false);
  private static final Entry ADDED = new Entry(4, "", Set.of("http://d:1"), false, false, false);
  private static final List<Entry> ALL = List.of(LEADER, FOLLOWER, SILENT, ADDED);

  @Test
  void matchingMembersNeedNoQuorum() throws Failure {
    var wanted = MemberSet.parse("c=http://c:1,d=http://d:1");
    assertEquals(List.of(), MemberPlan.steps(List.of(SILENT, ADDED), wanted));
  }

  @Test
  void theLeadershipMovesAndSilentMembersGoFirst() throws Failure {
    assertEquals(
        List.of(
            new MemberPlan.MoveLeader(FOLLOWER),
            new MemberPlan.Remove(ADDED),
            new MemberPlan.Remove(SILENT),
            new MemberPlan.Remove(LEADER),
            new MemberPlan.Add("e", Set.of("http://e:1"))),
        MemberPlan.steps(ALL, MemberSet.parse("b=http://b:1,e=http://e:1")));
  }

  @ParameterizedTest
  @CsvSource({
    "'a=http://a:1,c=http://c:1', start c first",
    "d=http://d:1, keeps no voter",
    "'a=http://a:1,b=https://b:1', correct the list",
    "'a=http://a:1,x=http://b:1', correct the list",
    "'a=http://a:1,x=http://a:1', URLs of its own",
    "'', list 1 to",
    "a, NAME=URL"
  })
  void aHarmfulOrMistakenListIsRefused(String list, String reason) {
    var refusal = assertThrows(Failure.class, () -> MemberPlan.steps(ALL, MemberSet.parse(list)));
    assertTrue(refusal.getMessage().contains(reason), refusal.getMessage());
  }
}
