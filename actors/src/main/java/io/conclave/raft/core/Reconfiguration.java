package io.conclave.raft.core;

import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.Membership.Change;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Makes the leader's configuration changes, one server at a time (thesis §4.1), and promotes
 * learners that are not standbys. A change has to wait until the previous one is committed and the
 * leader has committed an entry of its own term. Without the second condition, two leaders could
 * each change a different old configuration by one server and have disjoint majorities (Ongaro's
 * correction of 2015).
 */
final class Reconfiguration {
  /**
   * A learner's current catch-up round: the index to reach, the ticks spent, and whether it kept up
   * in time.
   */
  private static final class CatchUp {
    long target;
    int ticks;
    boolean quick;
  }

  private final MemberState member;
  private final Replication replication;
  private final Map<MemberId, CatchUp> learners = new HashMap<>();

  Reconfiguration(MemberState member, Replication replication) {
    this.member = member;
    this.replication = replication;
  }

  /** Returns the reason to refuse {@code change} now, or empty if it is allowed. */
  Optional<Refusal> refusal(Change change) {
    if (!mayChange()) {
      return Optional.of(Refusal.CHANGE_IN_PROGRESS);
    }
    return member.membership().refusal(change).or(() -> learnerRefusal(change));
  }

  /** Whether the change adds a standby above this member's limit. */
  boolean exceedsStandbys(Change change) {
    return change instanceof Change.Add(Membership.Member added)
        && added.standby()
        && member.membership().standbys().size() >= member.options.standbysMax();
  }

  private Optional<Refusal> learnerRefusal(Change change) {
    return change instanceof Change.Promote(MemberId id) && !hasCaughtUp(id)
        ? Optional.of(Refusal.LEARNER_NOT_READY)
        : Optional.empty();
  }

  /**
   * Whether a learner has published its attributes, and reached within an election timeout the
   * commit index from the start of its round (thesis §4.2.1).
   */
  private boolean hasCaughtUp(MemberId id) {
    CatchUp catchUp = learners.get(id);
    return catchUp != null && catchUp.quick && member.published.contains(id);
  }

  /** Whether the previous change and an entry of this term are committed. */
  private boolean mayChange() {
    long commit = member.log.commit();
    return member.configurations.inForceSince() <= commit
        && member.log.termAt(commit) == member.term();
  }

  /** Appends a change that has passed {@link #refusal}. It is in force from now on. */
  void append(RequestId id, Change change) {
    Membership next = member.membership().after(change);
    LogEntry entry = member.appendOwn(id, new Payload.Reconfigure(next, change));
    replication.configure(next, entry.index());
  }

  /** Measures how learners keep up. Promotes an active one that has caught up, unless a standby. */
  void tick(int ticksPassed) {
    learners.keySet().retainAll(member.membership().learners());
    for (MemberId id : member.membership().learners()) {
      CatchUp catchUp = learners.computeIfAbsent(id, learner -> newRound(new CatchUp()));
      measure(catchUp, ticksPassed, replication.of(id).map(Progress::match).orElse(0L));
      Change promotion = new Change.Promote(id);
      boolean due = !member.membership().isStandby(id) && replication.isActive(id);
      if (due && refusal(promotion).isEmpty()) {
        append(RequestId.NONE, promotion);
        return;
      }
    }
  }

  private void measure(CatchUp catchUp, int ticksPassed, long match) {
    catchUp.ticks += ticksPassed;
    boolean late = catchUp.ticks > member.options.timing().electionTicks();
    if (match >= catchUp.target) {
      catchUp.quick = !late;
      newRound(catchUp);
    } else if (late) {
      catchUp.quick = false;
    }
  }

  private CatchUp newRound(CatchUp catchUp) {
    catchUp.target = member.log.commit();
    catchUp.ticks = 0;
    return catchUp;
  }
}
