package io.conclave.api.v2;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retries membership changes that found no quorum or no leader before their deadline. In etcd such
 * a change stays in the leader's log, and takes effect when the quorum is back (etcd's
 * TestIssue2904). Here the member that received the request retries it, with the permissions
 * current at each attempt, until it is decided. A restart discards pending changes.
 */
final class UndecidedChanges {
  private static final Logger LOG = LoggerFactory.getLogger(UndecidedChanges.class);
  private static final int CHANGES_MAX = Membership.MEMBERS_MAX;
  private static final Executor AFTER_A_PAUSE =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Thread::startVirtualThread);

  /** The pending changes, each with the function that retries it. */
  private final Map<RequestedChange, Supplier<CompletionStage<Attempt>>> waiting =
      new ConcurrentHashMap<>();

  /** The result of one attempt at a membership change. */
  sealed interface Attempt {
    record Decided(HttpResponse response) implements Attempt {}

    record Undecided(Failure why) implements Attempt {}
  }

  /** A change together with its caller, because another caller may have different permissions. */
  record RequestedChange(MemberRequest change, Caller by) {}

  /**
   * Drops pending updates of the same member's URLs, so that the latest request wins, as in a log.
   */
  void forgetOlderThan(MemberRequest change) {
    if (change instanceof MemberRequest.Update(MemberId id, List<String> urls)) {
      waiting
          .keySet()
          .removeIf(
              requested ->
                  requested.change()
                          instanceof MemberRequest.Update(MemberId other, List<String> otherUrls)
                      && other.equals(id)
                      && !requested.change().equals(change));
    }
  }

  /** Starts retrying a change, unless it is already pending or too many others are. */
  void add(RequestedChange requested, String cause, Supplier<CompletionStage<Attempt>> again) {
    if (waiting.size() >= CHANGES_MAX || waiting.putIfAbsent(requested, again) != null) {
      return;
    }
    LOG.atWarn()
        .addKeyValue("change", requested.change())
        .addKeyValue("reason", cause)
        .log("a membership change has no quorum; it is retried until there is one");
    repeat(requested, again);
  }

  private void repeat(RequestedChange requested, Supplier<CompletionStage<Attempt>> again) {
    AFTER_A_PAUSE.execute(
        () -> {
          if (waiting.get(requested) == again) {
            again.get().whenComplete((attempt, failure) -> tried(requested, again, attempt));
          }
        });
  }

  /**
   * @param attempt the result, or null if the attempt threw an exception
   */
  private void tried(
      RequestedChange requested, Supplier<CompletionStage<Attempt>> again, Attempt attempt) {
    if (attempt instanceof Attempt.Undecided(Failure why) && !(why instanceof Failure.Stopped)) {
      repeat(requested, again);
      return;
    }
    waiting.remove(requested, again);
    if (attempt instanceof Attempt.Decided(HttpResponse response)) {
      LOG.atInfo()
          .addKeyValue("change", requested.change())
          .addKeyValue("status", response.status().intValue())
          .log("a membership change that waited for a quorum has been decided");
    }
  }
}
