package io.conclave.ctl.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.members.MemberPlan.Add;
import io.conclave.ctl.members.MemberPlan.Demote;
import io.conclave.ctl.members.MemberPlan.Entry;
import io.conclave.ctl.members.MemberPlan.MoveLeader;
import io.conclave.ctl.members.MemberPlan.Promote;
import io.conclave.ctl.members.MemberPlan.Remove;
import io.conclave.ctl.members.MemberPlan.Step;
import io.conclave.net.grpc.Member;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class TakenStepsTest {
  private static final Entry A = entry(1, "a");
  private static final Entry B = entry(2, "b");

  private final TakenSteps taken = new TakenSteps();

  @Test
  void onlyTheSameChangeOfTheSameMemberIsRepeated() {
    taken.add(new Promote(A));
    assertEquals(
        List.of(new Promote(A)),
        taken.repeatedIn(List.of(new Promote(B), new Demote(A), new Promote(A))));
  }

  @Test
  void aMemberIsRecognizedUnderANewId() {
    taken.add(new Remove(A));
    List<Step> plan = List.of(new Remove(entry(9, "a")));
    assertEquals(plan, taken.repeatedIn(plan));
  }

  @Test
  void theLeadershipIsTransferredThreeTimes() {
    List<Step> plan = List.of(new MoveLeader(A));
    for (Entry to : List.of(A, B, A)) {
      assertEquals(List.of(), taken.repeatedIn(plan));
      taken.add(new MoveLeader(to));
    }
    assertEquals(plan, taken.repeatedIn(plan));
    assertTrue(TakenSteps.isUndone(new MoveLeader(A), List.of()));
  }

  @Test
  void aStepIsUndoneOnlyIfTheCurrentMembersLackItsEffect() {
    Member other = new Member().peerUrls(List.of("http://b"));
    List<Member> voter = List.of(other, new Member().peerUrls(List.of("http://a")));
    List<Member> learner =
        List.of(other, new Member().peerUrls(List.of("http://a")).isLearner(true));
    List<Member> absent = List.of(other);
    assertUndoneOnlyIn(new Promote(A), learner, voter);
    assertUndoneOnlyIn(new Demote(A), voter, learner);
    assertUndoneOnlyIn(new Add("a", A.peerUrls()), absent, learner);
    assertUndoneOnlyIn(new Remove(A), learner, absent);
  }

  private static void assertUndoneOnlyIn(Step step, List<Member> without, List<Member> with) {
    assertTrue(TakenSteps.isUndone(step, without), step::describe);
    assertFalse(TakenSteps.isUndone(step, with), step::describe);
  }

  private static Entry entry(long id, String name) {
    return new Entry(id, name, Set.of("http://" + name), true, true, false);
  }
}
