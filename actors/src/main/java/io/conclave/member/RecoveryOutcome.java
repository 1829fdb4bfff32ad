package io.conclave.member;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.raft.core.BootstrapEntry;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RecoveredState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/**
 * The next step after the journal has been recovered: run, write initial entries, or refuse to
 * start. {@link #after} makes that decision.
 */
sealed interface RecoveryOutcome {
  /**
   * The member can start.
   *
   * @param begun whether it already has a log
   */
  record Run(RecoveredState recovered, long durableSeq, KeySpace tree, boolean begun)
      implements RecoveryOutcome {
    Run at(long newDurableSeq) {
      return new Run(recovered, newDurableSeq, tree, begun);
    }
  }

  /**
   * Append {@code first}, which founds a new or forced cluster, and then start the member with
   * {@code then}.
   */
  record WriteFirst(JournalEvent.Appended first, Run then) implements RecoveryOutcome {}

  record Refuse(ExitCode code, String reason) implements RecoveryOutcome {}

  static RecoveryOutcome after(Journal.Recovered recovered, MemberSetup setup) {
    RecoveredState state = recovered.state();
    boolean empty =
        state.snapshot().isEmpty()
            && state.entries().isEmpty()
            && state.hardState().equals(HardState.INITIAL);
    if (empty) {
      return ofEmptyJournal(setup);
    }
    if (isOfOtherFounders(state, setup.founding())) {
      return new Refuse(
          ExitCode.IDENTITY_REFUSED,
          "The data directory holds the log of a cluster with other initial members than"
              + " --initial-cluster lists; use another directory, or the flags that created this"
              + " one.");
    }
    KeySpace tree =
        recovered
            .tree()
            .map(found -> found.withHistory(setup.keySpace().history()))
            .orElseGet(() -> emptyTree(setup));
    Run run = new Run(state, recovered.durableSeq(), tree, true);
    return setup.founding().forcesNewCluster() ? forceNewCluster(run, setup) : run;
  }

  private static RecoveryOutcome forceNewCluster(Run run, MemberSetup setup) {
    MemberId self = setup.identity().self();
    RecoveredState state = run.recovered();
    Membership membership = state.membership();
    if (!membership.members().containsKey(self)) {
      return new Refuse(
          ExitCode.START_REFUSED,
          "--force-new-cluster: this member was removed from its cluster; take a backup of"
              + " its data directory and restore that.");
    }
    ForcedStart.Plan plan =
        ForcedStart.plan(
            state,
            run.tree(),
            self,
            setup.identity().versions(),
            setup.founding().forcing(),
            setup.clocks().wallMillis().getAsLong());
    if (plan.event().isPresent()) {
      logForcedCluster(membership, run.tree(), self);
    }
    logConsequences(plan, membership.isStandby(self));
    if (plan.event().isEmpty()) {
      return run;
    }
    JournalEvent.Appended event = plan.event().get();
    List<LogEntry> log = new ArrayList<>(state.entries());
    log.addAll(event.entries());
    var changed =
        new RecoveredState(
            event.hardState(), state.snapshot(), state.before(), log, state.clusterTime());
    return new WriteFirst(event, new Run(changed, run.durableSeq(), run.tree(), true));
  }

  private static void logForcedCluster(Membership before, KeySpace tree, MemberId self) {
    var known = new ReachabilityMonitor.KnownState(self, 0, before, tree.members(), peer -> 0);
    List<MemberId> others = new ArrayList<>(before.members().keySet());
    others.remove(self);
    LoggerFactory.getLogger(RecoveryOutcome.class)
        .atWarn()
        .addKeyValue("member", known.name(self))
        .addKeyValue("dropped", known.names(others))
        .log("forced a new cluster with this member as its only member");
  }

  private static void logConsequences(ForcedStart.Plan plan, boolean wasStandby) {
    var log = LoggerFactory.getLogger(RecoveryOutcome.class);
    if (plan.distance() > 0) {
      log.atWarn()
          .addKeyValue("distance", plan.distance())
          .log("the revision jumps beyond those of the lost members, so their clients list again");
    } else if (plan.mayRepeat()) {
      log.warn(
          "the revision does not jump, because of --bump-revision=0. If clients have seen writes"
              + " that this member lacks, their watches silently miss changes: restart all"
              + " clients");
    }
    if (!plan.expected().isEmpty()) {
      log.atWarn()
          .addKeyValue("members", String.join(",", plan.expected()))
          .log(
              wasStandby
                  ? "the former learners will join as voters, and the former voters as learners"
                  : "the learners will join again as learners");
    }
    if (plan.endsSessions()) {
      log.warn(
          "the leases of locks and elections are revoked, so their clients acquire them again");
    } else if (plan.distance() > 0 || plan.mayRepeat()) {
      log.warn(
          "leases stay valid, but a lost write may have taken or released a lock, so a lock or an"
              + " election can have two holders: end their sessions with 'conclavectl lease"
              + " end-sessions'");
    }
  }

  private static RecoveryOutcome ofEmptyJournal(MemberSetup setup) {
    return switch (setup.founding().beginning()) {
      case Founding.Beginning.NewCluster(Membership initial) -> {
        JournalEvent.Appended first = BootstrapEntry.event(initial.members().values());
        var state =
            new RecoveredState(
                first.hardState(), Optional.empty(), first.before(), first.entries());
        yield new WriteFirst(first, new Run(state, 0, emptyTree(setup), true));
      }
      case Founding.Beginning.Join() -> new Run(RecoveredState.NOTHING, 0, emptyTree(setup), false);
      case Founding.Beginning.AlreadyBegun() ->
          new Refuse(
              ExitCode.DAMAGED_DATA,
              "The journal is empty though this member has had data: remove the member from its"
                  + " cluster and add it again with an empty data directory. Without a quorum of"
                  + " other members, restore a backup.");
    };
  }

  /**
   * Whether the log has other initial members than the flags. The flags apply only as long as the
   * data dir does not record that the log has begun.
   */
  private static boolean isOfOtherFounders(RecoveredState state, Founding founding) {
    return !state.entries().isEmpty()
        && state.entries().getFirst().payload()
            instanceof LogEntry.Payload.Bootstrap(Membership founders)
        && founding.beginning() instanceof Founding.Beginning.NewCluster(Membership expected)
        && !expected.equals(founders);
  }

  private static KeySpace emptyTree(MemberSetup setup) {
    return KeySpace.initial(setup.keySpace().history());
  }
}
