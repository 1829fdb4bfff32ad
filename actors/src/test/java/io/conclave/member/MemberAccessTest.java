package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class MemberAccessTest {
  private static final Bytes TEN_BYTES = Bytes.utf8("0123456789");
  private static final MemberReply<Outcome> TOO_MANY = new MemberReply.Failed<>(new Failure.Busy());
  private static final LogPosition POSITION = new LogPosition(2, 9);

  private final MemberAccess access = new MemberAccess(new MemberAccess.Limits(3, 25, 2));
  private final List<Request> taken = new ArrayList<>();
  private int woken;

  @Test
  void theMemberIsWokenOnceForAllThatWaits() {
    MemberAccess.Session session = connect();
    var first = propose(TEN_BYTES);
    var second = propose(TEN_BYTES);
    CompletableFuture<MemberReply<KeySpace>> read = access.read(8).toCompletableFuture();
    assertEquals(1, woken);
    session.takeAll(taken::add);
    assertEquals(3, taken.size());
    ((Request.Propose) taken.getFirst()).proposer().applied(new Outcome.Done(4), POSITION);
    assertEquals(new MemberReply.Done<>(new Outcome.Done(4), POSITION), first.join());
    assertFalse(second.isDone() || read.isDone());
    access.connectionLost();
    assertEquals(2, woken);
  }

  @Test
  void refusesProposalsAboveTheCountAndTakesThemWhenOthersAreAnswered() {
    MemberAccess.Session session = connect();
    for (int i = 0; i < 3; i++) {
      propose(Bytes.EMPTY);
    }
    assertEquals(TOO_MANY, propose(Bytes.EMPTY).join());
    assertEquals(3, access.proposals());
    session.takeAll(taken::add);
    assertEquals(3, taken.size());
    taken.getFirst().failed(new Failure.Unknown(false, false));
    assertEquals(2, access.proposals());
    assertFalse(propose(Bytes.EMPTY).isDone());
  }

  @Test
  void refusesProposalsAboveTheBytes() {
    connect();
    propose(TEN_BYTES);
    propose(TEN_BYTES);
    assertEquals(TOO_MANY, propose(TEN_BYTES).join());
    assertEquals(20, access.proposalBytes());
  }

  @Test
  void admitsOneProposalLargerThanTheLimitOnAnIdleMember() {
    connect();
    Bytes large = Bytes.utf8("x".repeat(100));
    assertFalse(propose(large).isDone());
    assertEquals(TOO_MANY, propose(large).join());
  }

  @Test
  void refusesReadsAboveTheirLimit() {
    MemberAccess.Session session = connect();
    access.read(0);
    access.read(0);
    CompletionStage<MemberReply<KeySpace>> third = access.read(0);
    assertEquals(new MemberReply.Failed<>(new Failure.Busy()), third.toCompletableFuture().join());
    session.takeAll(taken::add);
    taken.getFirst().failed(new Failure.NotTaken(false, false));
    assertFalse(access.read(0).toCompletableFuture().isDone());
  }

  @Test
  void refusesEverythingWithoutAMember() {
    assertEquals(
        new MemberReply.Failed<>(new Failure.NotYet(MemberAccess.STARTING)),
        propose(TEN_BYTES).join());
    connect();
    access.disconnect(new Failure.Stopped());
    assertEquals(new MemberReply.Failed<>(new Failure.Stopped()), propose(TEN_BYTES).join());
    assertEquals(0, woken);
  }

  @Test
  void whoeverWasNeverTakenIsToldThatTheMemberIsGone() {
    MemberAccess.Session session = connect();
    var first = propose(TEN_BYTES);
    var second = propose(TEN_BYTES);
    session.takeAll(request -> {
      access.disconnect(new Failure.NotYet(MemberAccess.STARTING));
      taken.add(request);
    });
    assertEquals(new MemberReply.Failed<>(new Failure.Stopped()), second.join());
    assertEquals(1, taken.size());
    assertFalse(first.isDone(), "the member has it");
  }

  @Test
  void whoeverEndsTheMemberIsToldSo() {
    MemberAccess.Session session = connect();
    var poison = propose(TEN_BYTES);
    assertThrows(
        IllegalStateException.class,
        () ->
            session.takeAll(request -> {
              throw new IllegalStateException("a bug");
            }));
    assertEquals(new MemberReply.Failed<>(new Failure.Stopped()), poison.join());
  }

  /**
   * Each request gets one response, from the member or from its shutdown, whichever thread is
   * first.
   */
  @Test
  void nobodyIsForgottenWhenTheMemberEndsWhileItTakes() throws InterruptedException {
    for (int round = 0; round < 300; round++) {
      MemberAccess busy = new MemberAccess(new MemberAccess.Limits(1_000, 1_000, 1_000));
      MemberAccess.Session session = busy.connect(() -> {});
      List<CompletableFuture<MemberReply<KeySpace>>> answers = new ArrayList<>();
      for (int i = 0; i < 60; i++) {
        answers.add(busy.read(0).toCompletableFuture());
      }
      Thread end = new Thread(() -> busy.disconnect(new Failure.Stopped()));
      end.start();
      session.takeAll(request -> request.failed(new Failure.Stopped()));
      end.join();
      assertTrue(answers.stream().allMatch(CompletableFuture::isDone), "round " + round);
    }
  }

  @Test
  void whatAFormerMemberOwedIsForgotten() {
    connect();
    propose(TEN_BYTES);
    connect();
    assertEquals(0, access.proposals());
    assertEquals(0, access.proposalBytes());
  }

  private MemberAccess.Session connect() {
    return access.connect(() -> woken++);
  }

  private CompletableFuture<MemberReply<Outcome>> propose(Bytes command) {
    return access.propose(command, 7).toCompletableFuture();
  }
}
