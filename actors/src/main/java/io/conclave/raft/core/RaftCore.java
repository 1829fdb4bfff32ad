package io.conclave.raft.core;

import io.conclave.base.Bytes;
import io.conclave.raft.core.RaftMessage.AppendEntries;
import io.conclave.raft.core.RaftMessage.AppendEntriesRejected;
import io.conclave.raft.core.RaftMessage.ForwardRefused;
import io.conclave.raft.core.RaftMessage.ForwardedProposals;
import io.conclave.raft.core.RaftMessage.Heartbeat;
import io.conclave.raft.core.RaftMessage.HeartbeatResponse;
import io.conclave.raft.core.RaftMessage.PreVote;
import io.conclave.raft.core.RaftMessage.PreVoteResponse;
import io.conclave.raft.core.RaftMessage.RequestVote;
import io.conclave.raft.core.RaftMessage.RequestVoteResponse;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * One member's Raft state machine. The caller passes each {@link Input} to {@link #step}, and
 * carries out the {@link Effect}s that {@link #drain} returns.
 *
 * <p>The same state and the same input give the same effects: the core uses no clock, thread, file
 * or socket, and all randomness comes from the given generator. It must be called by one thread.
 *
 * <p>This class handles what is common to all roles, above all terms (§5.1). The rules of each role
 * are in {@link Follower}, {@link Candidate} and {@link Leader}.
 *
 * @see <a href="https://raft.github.io/raft.pdf">the Raft paper</a>, whose sections are cited as
 *     §5.3, and Diego Ongaro's thesis, cited as thesis §4.1
 */
public final class RaftCore {
  private final MemberState member;
  private Effect.RoleChanged reportedRole;
  private Membership reportedMembership;

  /**
   * Creates a follower with the state recovered from its disk.
   *
   * @param random the source of randomized election timeouts
   */
  public RaftCore(
      MemberId self, RaftOptions options, RecoveredState recovered, RandomGenerator random) {
    this.member = new MemberState(self, options, recovered, random);
    this.reportedRole = roleNow();
    this.reportedMembership = member.membership();
  }

  /**
   * Makes a leader accept the commands that {@code isUrgent} selects even when it is overloaded.
   */
  public void exemptFromOverload(Predicate<Bytes> isUrgent) {
    member.isUrgent = isUrgent;
  }

  /** Makes a leader that must hand over choose one of these voters, if it keeps up with the log. */
  public void preferAsSuccessors(Predicate<MemberId> isFit) {
    member.isFit = isFit;
  }

  /** Processes one input. Its effects accumulate until {@link #drain} is called. */
  public void step(Input input) {
    switch (input) {
      case Input.TimePassed time -> member.time.passed(time, !member.leader().isNone());
      case Input.Tick() -> onTick();
      case Input.TicksMissed(long count) -> member.rules().ticksMissed(count);
      case Input.Propose propose -> onPropose(propose);
      case Input.ReadIndex(long question) -> member.rules().read(question);
      case Input.PeerMessage(MemberId from, RaftMessage message) -> receive(from, message);
      case Input.Persisted() -> onPersisted();
      case Input.Applied(long index) -> onApplied(index);
      case Input.SnapshotSaved(SnapshotMeta meta, long size) -> {
        member.snapshots.saved(meta, size);
        member.stalls.snapshotSaved();
      }
      case Input.StoreSize(long bytes) -> member.backlog.storeSize(bytes);
      case Input.BacklogRead result -> member.backlog.read(result);
      case Input.SnapshotWanted() -> member.snapshots.takeIfPossible();
      case Input.JournalAdvanced() -> member.disk.advanced();
      case Input.SnapshotAdvanced() -> member.stalls.snapshotAdvanced();
      case Input.SnapshotFailed() -> {
        if (!member.snapshots.isInstalling()) { // An obsolete tree says nothing about the disk.
          member.stalls.snapshotFailed();
        }
        member.snapshots.failed();
      }
      case Input.SnapshotReceived(SnapshotMeta meta, long size, long term) ->
          member.snapshots.received(meta, size, term);
      case Input.SnapshotGone(MemberId peer) -> member.rules().snapshotGone(peer);
      case Input.PeerUnreachable(MemberId peer) -> member.rules().peerUnreachable(peer);
      case Input.TransferLeadership(MemberId target) -> member.rules().transferLeadership(target);
      case Input.StepDown(MemberId successor) -> member.rules().stepDown(successor);
      case Input.MemberPublished(MemberId id) -> onPublished(id);
      case Input.LeaderSuspected() -> member.rules().suspectLeader();
      case Input.DiskSpace(boolean enough, boolean enoughForBacklog) -> {
        member.backlog.diskSpace(enough && enoughForBacklog);
        member.diskHasSpace = enough;
      }
    }
    reportChanges();
  }

  /** Returns the index of the newest snapshot, or 0 if there is none. */
  public long snapshotIndex() {
    return member.snapshots.covered();
  }

  /** Returns the heap of the applied entries that the newest snapshot lacks. */
  public long bytesAfterSnapshot() {
    return member.snapshots.heapBytesSince();
  }

  /**
   * Returns the effects to carry out now, in order. Journal writes and messages are batched here.
   */
  public List<Effect> drain() {
    release();
    member.rules().flush();
    reportChanges();
    member.snapshots.flush();
    member.disk.next(member.hardState()).ifPresent(member::emit);
    release();
    if (!member.snapshots.isInstalling()) {
      applyCommitted();
    }
    return member.takeEffects();
  }

  private void applyCommitted() {
    RaftOptions.Batching limits = member.options.batching();
    List<LogEntry> next =
        member.log.nextToApply(limits.applyEntriesMax(), limits.persistBytesMax());
    if (!next.isEmpty()) {
      member.snapshots.applying(next);
      member.emit(new Effect.Apply(next));
    }
  }

  private void onTick() {
    if (!member.leader().isNone()) {
      member.timedOutElections = 0;
      member.abstainTicks = 0;
    }
    member.abstainTicks = Math.max(0, member.abstainTicks - 1);
    member.disk.tick();
    member.snapshots.tick();
    member.stalls.tick();
    member.backlog.tick();
    member.rules().tick();
  }

  private void onPropose(Input.Propose propose) {
    refusal(propose.term())
        .ifPresentOrElse(
            why ->
                member.emit(
                    new Effect.ProposalRefused(propose.proposal().id(), propose.term(), why)),
            () -> member.rules().propose(propose.proposal()));
  }

  /**
   * Returns why this member refuses any proposal for {@code term}, whichever member leads it. A
   * follower with a full disk accepts no entries, so it would never learn the outcome of a
   * proposal.
   */
  private Optional<Refusal> refusal(long term) {
    if (term != member.term()) {
      return Optional.of(Refusal.NOT_LEADER);
    }
    return member.diskHasSpace ? Optional.empty() : Optional.of(Refusal.NO_SPACE);
  }

  private void onPersisted() {
    member.disk.persisted();
    member.rules().persisted();
    release();
  }

  private void onApplied(long index) {
    member.log.appliedTo(index);
    member.snapshots.takeIfDue();
  }

  private void onPublished(MemberId id) {
    if (member.membership().member(id).isPresent()) {
      member.published.add(id);
    }
  }

  /**
   * Sends the messages whose writes are now durable. A member's own vote is a message to itself.
   */
  private void release() {
    for (Effect.Send send : member.disk.released()) {
      if (send.message().term() != member.term()) {
        continue; // queued in a term that has ended
      }
      if (send.to().equals(member.self)) {
        member.rules().receive(member.self, send.message());
      } else {
        member.emit(send);
      }
    }
  }

  private void receive(MemberId from, RaftMessage message) {
    if (message instanceof ForwardRefused refused) {
      refused.ids().forEach(id -> reportRefused(id, refused)); // valid in any term
    }
    if (message instanceof PreVote request) {
      Voting.onPreVote(member, from, request);
      return;
    }
    if (message instanceof PreVoteResponse response && response.granted()) {
      if (response.term() == member.term() + 1) {
        member.rules().receive(from, response);
      }
      return;
    }
    if (message instanceof RequestVote request && !Voting.isAdmissible(member, request)) {
      return;
    }
    if (message.term() < member.term()) {
      respondToOldTerm(from, message);
      return;
    }
    if (message.term() > member.term()) {
      boolean fromLeader = message instanceof AppendEntries || message instanceof Heartbeat;
      member.becomeFollower(message.term(), fromLeader ? from : MemberId.NONE);
    }
    switch (message) {
      case RequestVote request -> Voting.onRequestVote(member, from, request);
      case ForwardedProposals forwarded when member.rules().role() != Role.LEADER ->
          refuse(from, forwarded);
      default -> member.rules().receive(from, message);
    }
  }

  private void reportRefused(RequestId id, ForwardRefused refused) {
    member.emit(new Effect.ProposalRefused(id, refused.meantFor(), refused.why()));
  }

  /**
   * Responds to a message of an older term with the current term, so that a stale leader or
   * candidate steps down. Other stale messages are ignored.
   */
  private void respondToOldTerm(MemberId from, RaftMessage message) {
    long term = member.term();
    switch (message) {
      case AppendEntries append ->
          member.send(from, new AppendEntriesRejected(term, append.number(), member.log.last()));
      case Heartbeat ignored -> member.send(from, new HeartbeatResponse(term, 0));
      case RequestVote ignored -> member.send(from, new RequestVoteResponse(term, false));
      case ForwardedProposals forwarded -> refuse(from, forwarded);
      default -> {}
    }
  }

  private void refuse(MemberId from, ForwardedProposals forwarded) {
    List<RequestId> ids = forwarded.proposals().stream().map(Proposal::id).toList();
    member.send(from, new ForwardRefused(member.term(), forwarded.term(), ids, Refusal.NOT_LEADER));
  }

  private Effect.RoleChanged roleNow() {
    return new Effect.RoleChanged(member.rules().role(), member.term(), member.leader());
  }

  private void reportChanges() {
    Effect.RoleChanged now = roleNow();
    if (!now.equals(reportedRole)) {
      reportedRole = now;
      member.emit(now);
    }
    Membership membership = member.membership();
    if (membership != reportedMembership) {
      reportedMembership = membership;
      member.emit(new Effect.MembershipChanged(membership));
    }
  }

  public MemberId self() {
    return member.self;
  }

  public Role role() {
    return member.rules().role();
  }

  public long term() {
    return member.term();
  }

  /** The current leader, or {@link MemberId#NONE} if none is known. */
  public MemberId leader() {
    return member.leader();
  }

  /**
   * Returns the ticks since a follower has heard from its leader, or a leader from a quorum. Empty
   * if no leader is known.
   */
  public OptionalInt ticksWithoutContact() {
    return member.rules().ticksWithoutContact();
  }

  /** Returns why this member makes no progress, if one of its disks is the cause. */
  public Optional<Stall> stall() {
    return member.stalls.current();
  }

  /** Whether this member's disks are neither full nor stalled. */
  public boolean canStore() {
    return member.canStore();
  }

  /** Returns whether this member's disks are full, hung or healthy. */
  public DiskState disk() {
    return member.diskState();
  }

  /** Whether this member leads and is handing over. */
  public boolean isTransferring() {
    return member.rules().isTransferring();
  }

  /** Whether this member began the current term because a leader handed over to it. */
  public boolean campaignedOnRequest() {
    return member.campaignedOnRequest;
  }

  public long commitIndex() {
    return member.log.commit();
  }

  /** Highest index that {@link Input.Applied} has reported. */
  public long appliedIndex() {
    return member.log.applied();
  }

  public LogPosition lastPosition() {
    return member.log.last();
  }

  /** The configuration in force. */
  public Membership membership() {
    return member.membership();
  }

  /** The replication progress of each peer, ordered by id; empty unless this member leads. */
  public List<PeerProgress> peers() {
    return member.rules().peers();
  }

  /** Hash of the cluster's first entry; 0 for a joiner that has not received it yet. */
  public long bootstrapHash() {
    return member.snapshots.bootstrapHash();
  }

  /** Cluster time as far as this member knows, and the newest wall offset of the log. */
  public Stamp now() {
    return member.time.now(member.log.lastStamp());
  }

  /**
   * Returns the metadata for a snapshot of a tree that has applied exactly up to {@code index}.
   * Empty if the log now begins later, because a snapshot was installed or saved meanwhile.
   */
  public Optional<SnapshotMeta> describeSnapshot(long index) {
    return member.snapshots.describe(index);
  }

  /** Lowest index that the journal must retain after a snapshot at {@code index}. */
  public long firstKept(long index) {
    return member.snapshots.firstKept(index);
  }

  /**
   * The commit index, capped at the last locally durable entry. It is saved in the witness note.
   */
  public long durableCommit() {
    return Math.min(member.log.commit(), member.log.persisted());
  }
}
