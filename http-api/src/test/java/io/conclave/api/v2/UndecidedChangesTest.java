package io.conclave.api.v2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.api.v2.UndecidedChanges.Attempt;
import io.conclave.api.v2.UndecidedChanges.RequestedChange;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("gate")
final class UndecidedChangesTest {
  private static final MemberRequest WRONG = update(1, "http://wrong:2380");
  private static final MemberRequest RIGHT = update(1, "http://right:2380");
  private static final MemberRequest OTHER = update(2, "http://other:2380");

  private final UndecidedChanges undecided = new UndecidedChanges();
  private final Set<MemberRequest> tried = ConcurrentHashMap.newKeySet();

  /** Each change is tried twice before the quorum is back. */
  private final CountDownLatch attempts = new CountDownLatch(4);

  /** An operator who mistyped a URL while there was no quorum sends the corrected one. */
  @Test
  @Timeout(60)
  void theUrlsThatWereAskedForLastCount() throws Exception {
    for (MemberRequest change : List.of(OTHER, WRONG, RIGHT)) {
      undecided.forgetOlderThan(change);
      undecided.add(
          new RequestedChange(change, new Caller.Guest()), "no quorum", () -> attempt(change));
    }
    attempts.await();
    assertEquals(Set.of(OTHER, RIGHT), tried);
  }

  private CompletionStage<Attempt> attempt(MemberRequest change) {
    boolean first = tried.add(change);
    attempts.countDown();
    return CompletableFuture.completedFuture(
        first
            ? new Attempt.Undecided(new Failure.NotYet("no quorum"))
            : new Attempt.Decided(Responses.of(204, Responses.TEXT, "")));
  }

  private static MemberRequest update(long id, String url) {
    return new MemberRequest.Update(new MemberId(id), List.of(url));
  }
}
