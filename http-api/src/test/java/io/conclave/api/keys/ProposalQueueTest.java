package io.conclave.api.keys;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.member.MemberAccess;
import io.conclave.member.MemberReply;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

final class ProposalQueueTest {
  private static final int TIMEOUT_NANOS = 700;
  private static final int PROPOSALS = 8000;
  private static final int LONG_BYTES = 10_000;

  private final AtomicLong now = new AtomicLong();
  private final ProposalQueue queue =
      new ProposalQueue(
          new MemberAccess.Limits(PROPOSALS, 4 * LONG_BYTES, 1),
          Duration.ofNanos(TIMEOUT_NANOS),
          now::get);
  private final CompletableFuture<MemberReply<Long>> ahead = new CompletableFuture<>();

  private static MemberReply<Long> done(long deadlineNanos) {
    return new MemberReply.Done<>(deadlineNanos, LogPosition.ORIGIN);
  }

  /**
   * Returns the reply to a command behind one that fills the queue's share. It has the deadline.
   */
  private CompletableFuture<MemberReply<Long>> proposeSecond(int bytes) {
    var _ =
        queue.inTurn("a", LONG_BYTES, 0, () -> false, deadline -> ahead, MemberReply.Failed::new);
    return queue
        .inTurn(
            "a",
            bytes,
            0,
            () -> false,
            deadline -> CompletableFuture.completedFuture(done(deadline)),
            MemberReply.Failed::new)
        .toCompletableFuture();
  }

  @Test
  void aShortCommandThatExpandsWaitsLikeALongOne() {
    var _ =
        queue.inTurn("a", 100, LONG_BYTES, () -> false, deadline -> ahead, MemberReply.Failed::new);
    var second =
        queue
            .inTurn(
                "a",
                100,
                LONG_BYTES,
                () -> false,
                deadline -> CompletableFuture.completedFuture(done(deadline)),
                MemberReply.Failed::new)
            .toCompletableFuture();
    assertFalse(second.isDone());
    ahead.complete(done(0));
    assertEquals(done(TIMEOUT_NANOS), second.join());
  }

  @Test
  void aShortCommandDoesNotWait() {
    assertEquals(done(TIMEOUT_NANOS), proposeSecond(100).join());
  }

  @Test
  void theTimeoutBeginsWithTheLastSuccessAhead() {
    var second = proposeSecond(LONG_BYTES);
    assertFalse(second.isDone());
    now.set(5_000);
    ahead.complete(done(0));
    assertEquals(done(5_000 + TIMEOUT_NANOS), second.join());
  }

  @Test
  void aCommandTimesOutInAQueueWhoseWritesFail() {
    var second = proposeSecond(LONG_BYTES);
    now.set(TIMEOUT_NANOS);
    ahead.complete(new MemberReply.Failed<>(new Failure.Unknown(false, true)));
    assertEquals(new MemberReply.Failed<>(new Failure.NotTaken(false, false)), second.join());
  }

  private final List<CompletableFuture<MemberReply<Long>>> proposed = new CopyOnWriteArrayList<>();

  private CompletableFuture<MemberReply<Long>> write(String client) {
    var reply = new CompletableFuture<MemberReply<Long>>();
    LongFunction<CompletionStage<MemberReply<Long>>> propose =
        deadline -> {
          proposed.add(reply);
          return reply;
        };
    return queue
        .inTurn(client, 100, 0, () -> false, propose, MemberReply.Failed::new)
        .toCompletableFuture();
  }

  @Test
  void aClientThatFillsTheQueueIsTheOnlyOneToWaitAndToBeRefused() {
    for (int i = 0; i < PROPOSALS; i++) {
      assertFalse(write("noisy").isDone());
    }
    assertEquals(new MemberReply.Failed<>(new Failure.Busy()), write("noisy").join());
    assertEquals(4096, proposed.size());
    assertFalse(write("quiet").isDone());
    assertEquals(4097, proposed.size());
  }

  @Test
  void aClientHasFewWritesInProgressOnlyWhileAnotherOneWrites() {
    var first = write("quiet");
    for (int i = 0; i < 300; i++) {
      assertFalse(write("noisy").isDone());
    }
    assertEquals(1 + 256, proposed.size());

    now.set(Duration.ofSeconds(11).toNanos());
    proposed.getFirst().complete(done(0));
    assertEquals(done(0), first.join());
    for (int i = 0; i < 300; i++) {
      assertFalse(write("quiet").isDone());
    }
    assertEquals(1 + 256 + 300, proposed.size());
  }

  @Test
  void aLongWriteDoesNotPassTheWaitingShortOnesOfItsClient() {
    assertFalse(write("quiet").isDone());
    for (int i = 0; i < 257; i++) {
      assertFalse(write("a").isDone());
    }
    var last =
        queue
            .inTurn(
                "a",
                LONG_BYTES,
                0,
                () -> false,
                deadline -> CompletableFuture.completedFuture(done(proposed.size())),
                MemberReply.Failed::new)
            .toCompletableFuture();
    assertFalse(last.isDone());
    proposed.getLast().complete(done(0));
    assertEquals(done(1 + 257), last.join());
  }
}
