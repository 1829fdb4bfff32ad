package io.conclave.raft.core;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The state that all roles of a member share (term, vote, log, configurations, disk queue and
 * time), and the transitions between roles. The {@link RoleRules} make the decisions; this class
 * stores the results and collects the effects.
 */
final class MemberState {
  final MemberId self;
  final RaftOptions options;
  final RandomGenerator random;
  final RaftLog log;
  final Configurations configurations;
  final DiskQueue disk;
  final ClusterTime time;
  final Snapshots snapshots;
  final StallDetector stalls = new StallDetector(this);
  final Backlog backlog = new Backlog(this);
  final Set<MemberId> published = new HashSet<>();
  boolean diskHasSpace = true;
  boolean campaignedOnRequest;

  /** The elections of this member that have timed out since it last knew a leader. */
  int timedOutElections;

  /** The time for which this member leaves the elections to others. */
  int abstainTicks;

  Predicate<MemberId> isFit = peer -> false;
  Predicate<Bytes> isUrgent = command -> false;

  private final Map<MemberId, Inflight> inflights = new HashMap<>();
  private final List<Effect> effects = new ArrayList<>();
  private long term;
  private MemberId vote;
  private MemberId leader = MemberId.NONE;
  private RoleRules rules;

  MemberState(
      MemberId self, RaftOptions options, RecoveredState recovered, RandomGenerator random) {
    this.self = self;
    this.options = options;
    this.random = random;
    this.term = recovered.hardState().term();
    this.vote = recovered.hardState().vote();
    LogPosition covered = recovered.covered();
    long commit = Math.max(recovered.hardState().commit(), covered.index());
    Stamp stampBefore = recovered.snapshot().map(SnapshotMeta::stamp).orElse(Stamp.ZERO);
    this.log =
        new RaftLog(recovered.before(), stampBefore, recovered.entries(), commit, covered.index());
    this.time = new ClusterTime(log.lastStamp(), recovered.clusterTime());
    this.configurations = new Configurations(recovered);
    if (isOnlyVoter()) {
      log.commitTo(log.lastIndex()); // it alone is the majority, and the log is durable
    }
    this.disk = new DiskQueue(options.batching(), log);
    this.snapshots = new Snapshots(this, recovered);
    require(
        log.last().term() <= Math.max(term, covered.term()),
        "damage: log ends at %s in term %d",
        log.last(),
        term);
    this.rules = new Follower(this);
  }

  long term() {
    return term;
  }

  MemberId leader() {
    return leader;
  }

  RoleRules rules() {
    return rules;
  }

  MemberId vote() {
    return vote;
  }

  HardState hardState() {
    return new HardState(term, vote, log.commit());
  }

  Membership membership() {
    return configurations.inForce();
  }

  /**
   * Whether this member may campaign. Learners never do, and removed members only while their
   * removal is uncommitted. Until then the others may need it: if the leader of two members removes
   * the other one and loses that entry in a crash, only the removed member has the longer log
   * (thesis §4.2.2).
   */
  boolean isPromotable() {
    return membership().isVoter(self) || isRemovalUncommitted();
  }

  private boolean isRemovalUncommitted() {
    return configurations.inForceSince() > log.commit()
        && configurations.at(log.commit()).isVoter(self);
  }

  /** Whether this member may accept a leadership transfer. */
  boolean mayTakeOver() {
    return isPromotable() && canStore();
  }

  /** Whether this member's disks are neither full nor stalled. */
  boolean canStore() {
    return diskState() == DiskState.HEALTHY;
  }

  DiskState diskState() {
    if (!diskHasSpace) {
      return DiskState.FULL;
    }
    return stalls.current().isPresent() ? DiskState.HUNG : DiskState.HEALTHY;
  }

  /** Whether an election waits for the disk of this member. */
  boolean isVoting() {
    return leader.isNone() && disk.awaitsHardState();
  }

  boolean isOnlyVoter() {
    return membership().isVoter(self) && membership().voters().size() == 1;
  }

  /** Returns the messages in flight to {@code peer}, including those of earlier terms. */
  Inflight inflight(MemberId peer) {
    return inflights.computeIfAbsent(peer, id -> new Inflight());
  }

  void emit(Effect effect) {
    effects.add(effect);
  }

  List<Effect> takeEffects() {
    List<Effect> taken = List.copyOf(effects);
    effects.clear();
    return taken;
  }

  /** Sends a message that does not depend on durable state. */
  void send(MemberId to, RaftMessage message) {
    effects.add(new Effect.Send(to, message));
  }

  /** Sends a message once the term, the vote and the entries up to {@code index} are durable. */
  void sendWhenDurable(MemberId to, RaftMessage message, long index) {
    disk.sendWhenDurable(to, message, index);
  }

  /** Appends an entry of this leader's term. */
  LogEntry appendOwn(RequestId id, LogEntry.Payload payload) {
    LogEntry entry =
        new LogEntry(
            new LogPosition(term, log.lastIndex() + 1), id, time.next(log.lastStamp()), payload);
    log.append(entry);
    configurations.appended(entry);
    return entry;
  }

  /**
   * Appends entries from the leader and truncates conflicting ones. The entry before {@code
   * entries} must match the log.
   */
  void appendReceived(List<LogEntry> entries) {
    if (entries.isEmpty()) {
      return;
    }
    long firstNew = log.firstNew(entries);
    if (firstNew > entries.getLast().index()) {
      return;
    }
    if (firstNew <= log.lastIndex()) {
      log.truncateFrom(firstNew);
      configurations.truncatedFrom(firstNew);
      disk.truncatedFrom(firstNew);
    }
    for (LogEntry entry : entries) {
      if (entry.index() >= firstNew) {
        log.append(entry);
        configurations.appended(entry);
      }
    }
    time.received(log.lastStamp());
  }

  /** Moves to {@code newTerm} without a vote in it (§5.1). */
  private void enterTerm(long newTerm) {
    require(newTerm > term, "term %d can't follow term %d", newTerm, term);
    term = newTerm;
    vote = MemberId.NONE;
    disk.hardStateChanged();
    disk.dropDeferredSends();
  }

  void voteFor(MemberId candidate) {
    require(vote.isNone() || vote.equals(candidate), "second vote in term %d", term);
    if (!vote.equals(candidate)) {
      vote = candidate;
      disk.hardStateChanged();
    }
  }

  /**
   * Follows {@code newLeader} in {@code newTerm}, which is not below the current one.
   *
   * @param newLeader {@link MemberId#NONE} if not known yet
   */
  void becomeFollower(long newTerm, MemberId newLeader) {
    if (newTerm > term) {
      enterTerm(newTerm);
    }
    campaignedOnRequest = false;
    enter(new Follower(this), newLeader);
  }

  void becomePreCandidate() {
    enter(new Candidate(this, Candidate.Stage.PRE_VOTE), MemberId.NONE);
  }

  /**
   * Starts an election in the next term.
   *
   * @param transfer whether the leader requested this election
   */
  void becomeCandidate(boolean transfer) {
    enterTerm(term + 1);
    voteFor(self);
    campaignedOnRequest |= transfer; // The request also counts for a repeated election.
    Candidate.Stage stage = transfer ? Candidate.Stage.TRANSFER : Candidate.Stage.VOTE;
    enter(new Candidate(this, stage), MemberId.NONE);
  }

  void becomeLeader() {
    enter(new Leader(this), self);
  }

  private void enter(RoleRules next, MemberId newLeader) {
    rules.leave();
    rules = next;
    leader = newLeader;
    next.begin();
  }

  /** Records the leader of the current term. */
  void follow(MemberId newLeader) {
    require(leader.isNone() || leader.equals(newLeader), "two leaders in term %d", term);
    leader = newLeader;
  }
}
