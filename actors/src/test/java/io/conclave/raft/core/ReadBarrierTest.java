package io.conclave.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ReadBarrierTest {
  private static final MemberId LEADER = new MemberId(2);

  private final ReadBarrier<String> reads = new ReadBarrier<>(2, 5);

  @BeforeEach
  void follow() {
    reads.roleChanged(new Effect.RoleChanged(Role.FOLLOWER, 1, LEADER));
  }

  private long ask(String... readers) {
    for (String reader : readers) {
      reads.register(reader, 1000);
    }
    return ((Input.ReadIndex) reads.nextRequest().orElseThrow()).question();
  }

  @Test
  void anAnswerIsGoodForAllThatCameBeforeItsQuestion() {
    ask("a", "b");
    long second = ask("c");
    ask("d");
    reads.confirmed(new Effect.ReadConfirmed(second, 5));
    assertEquals(List.of("a", "b", "c"), reads.ready());
    reads.confirmed(new Effect.ReadConfirmed(second, 5));
    assertEquals(List.of(), reads.ready());
  }

  @Test
  void anAnswerForAnEarlierLifeIsGoodForNothing() {
    ReadBarrier<String> earlier = new ReadBarrier<>(1, 5);
    earlier.roleChanged(new Effect.RoleChanged(Role.FOLLOWER, 1, LEADER));
    long last = 0;
    for (int i = 0; i < 25; i++) {
      earlier.register("a", 1000);
      last = ((Input.ReadIndex) earlier.nextRequest().orElseThrow()).question();
    }
    ask("b");
    reads.confirmed(new Effect.ReadConfirmed(last, 5));
    assertEquals(List.of(), reads.ready());
  }

  @Test
  void asksAgainOnlyForWhatIsNotAnswered() {
    long first = ask("a");
    assertEquals(Optional.empty(), reads.nextRequest());
    reads.retry();
    assertEquals(Optional.of(new Input.ReadIndex(first + 1)), reads.nextRequest());
    reads.confirmed(new Effect.ReadConfirmed(first, 5));
    reads.retry();
    assertEquals(Optional.empty(), reads.nextRequest());
  }

  @Test
  void waitsForALeaderAndAsksTheNextOne() {
    ask("a");
    reads.roleChanged(new Effect.RoleChanged(Role.CANDIDATE, 2, MemberId.NONE));
    reads.register("b", 1000);
    assertEquals(Optional.empty(), reads.nextRequest());
    reads.roleChanged(new Effect.RoleChanged(Role.FOLLOWER, 2, LEADER));
    long question = ((Input.ReadIndex) reads.nextRequest().orElseThrow()).question();
    reads.confirmed(new Effect.ReadConfirmed(question, 5));
    assertEquals(List.of("a", "b"), reads.ready());
  }

  @Test
  void givesUpOnlyWhatWaitsForEntriesThatAreNotThere() {
    reads.confirmed(new Effect.ReadConfirmed(ask("applied"), 5));
    reads.confirmed(new Effect.ReadConfirmed(ask("on its way"), 7));
    reads.confirmed(new Effect.ReadConfirmed(ask("missing"), 8));
    ask("not answered");
    assertEquals(List.of(), reads.abandonAfter(7, read -> !read.equals("missing")));
    assertEquals(List.of("missing"), reads.abandonAfter(7, any -> true));
    assertEquals(List.of("applied"), reads.ready());
    reads.applied(7);
    assertEquals(List.of("on its way"), reads.ready());
    assertEquals(List.of("not answered"), reads.expire(1000));
  }
}
