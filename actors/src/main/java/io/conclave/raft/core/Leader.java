package io.conclave.raft.core;

import io.conclave.base.Bytes;
import io.conclave.base.Require;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.RaftMessage.AppendEntriesRejected;
import io.conclave.raft.core.RaftMessage.AppendEntriesResponse;
import io.conclave.raft.core.RaftMessage.ForwardRefused;
import io.conclave.raft.core.RaftMessage.ForwardedProposals;
import io.conclave.raft.core.RaftMessage.HeartbeatResponse;
import io.conclave.raft.core.RaftMessage.ReadIndexRequest;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.LongStream;

/**
 * The leader role: appends proposals, replicates them and advances the commit index (§5.3, §5.4.2).
 * It steps down when no majority has responded for an election timeout (thesis §6.2).
 */
final class Leader extends RoleRules {
  /** A leader that steps down has the longest log, so it would win the next election. */
  private static final int ABSTAIN_ELECTION_TIMEOUTS = 15;

  private final Replication replication;
  private final LeadershipTransfer transfer;
  private final Reconfiguration reconfiguration;
  private final HeldChange held;
  private final ReadIndexQueue reads;
  private int ticksSinceHeartbeat;
  private int ticksSinceQuorumCheck;
  private long uncommittedBytes;
  private boolean heartbeatDue;

  Leader(MemberState member) {
    super(member);
    this.replication = new Replication(member);
    this.transfer = new LeadershipTransfer(member, replication);
    this.reconfiguration = new Reconfiguration(member, replication);
    this.held = new HeldChange(member);
    this.reads = new ReadIndexQueue();
  }

  @Override
  Role role() {
    return Role.LEADER;
  }

  /** Only an entry of its own term lets a leader commit those before it (§5.4.2, §8). */
  @Override
  void begin() {
    member.appendOwn(RequestId.NONE, new Payload.Empty());
    heartbeatDue = true;
  }

  @Override
  void tick() {
    RaftOptions.Timing timing = member.options.timing();
    transfer.elapse(1);
    replication.tick();
    if (++ticksSinceQuorumCheck >= timing.electionTicks()) {
      ticksSinceQuorumCheck = 0;
      if (replication.activeVoters() < member.membership().quorum()) {
        member.becomeFollower(member.term(), MemberId.NONE);
        return;
      }
      replication.offerAgain();
      replication.forgetActivity();
    }
    if (++ticksSinceHeartbeat >= timing.heartbeatTicks()) {
      ticksSinceHeartbeat = 0;
      heartbeatDue = true;
      replication.endHeartbeatInterval();
      reconfiguration.tick(timing.heartbeatTicks());
      held.takeExpired(timing.heartbeatTicks())
          .ifPresent(request -> refuse(request, request.refusalAfterTimeout()));
    }
  }

  @Override
  void receive(MemberId from, RaftMessage message) {
    switch (message) {
      case AppendEntriesResponse response ->
          recordResponse(from).ifPresent(progress -> onAppended(progress, response));
      case AppendEntriesRejected rejection ->
          recordResponse(from).ifPresent(progress -> replication.rejected(progress, rejection));
      case HeartbeatResponse response ->
          recordResponse(from).ifPresent(progress -> onHeartbeatResponse(from, progress, response));
      case ReadIndexRequest request -> onReadIndexRequest(from, request.question());
      case ForwardedProposals forwarded -> {
        replication.of(from).ifPresent(Progress::markActive);
        onForwarded(from, forwarded);
        replication.of(from).ifPresent(progress -> progress.clientAwaits(member.log.lastIndex()));
      }
      case RaftMessage.AppendEntries append -> throw secondLeader(from, append);
      case RaftMessage.Heartbeat heartbeat -> throw secondLeader(from, heartbeat);
      case RaftMessage.ReadIndexResponse ignored -> {}
      case RaftMessage.TimeoutNow ignored -> {}
      case RaftMessage.PreVote ignored -> {}
      case RaftMessage.PreVoteResponse ignored -> {}
      case RaftMessage.RequestVote ignored -> {}
      case RaftMessage.RequestVoteResponse ignored -> {}
      case ForwardRefused ignored -> {}
    }
  }

  private IllegalStateException secondLeader(MemberId from, RaftMessage message) {
    return new IllegalStateException(
        "%s is a second leader of term %d: %s".formatted(from, member.term(), message));
  }

  private Optional<Progress> recordResponse(MemberId from) {
    Optional<Progress> progress = replication.of(from);
    progress.ifPresent(Progress::markActive);
    held.responded(from);
    held.takeReady().ifPresent(this::appendChecked);
    return progress;
  }

  private void onAppended(Progress progress, AppendEntriesResponse response) {
    Require.require(
        response.matchIndex() <= member.log.lastIndex(),
        "a follower acknowledged %d, but the log ends at %d",
        response.matchIndex(),
        member.log.lastIndex());
    if (progress.acknowledged(response.number(), response.matchIndex())) {
      advanceCommit();
    }
  }

  private void onHeartbeatResponse(MemberId from, Progress progress, HeartbeatResponse response) {
    progress.acknowledgedRound(response.round());
    if (progress.needsProbe()) {
      replication.probe(from, progress);
    }
    confirmRound();
  }

  /** Entries of earlier terms are never committed by counting (§5.4.2). */
  private void advanceCommit() {
    long from = member.log.commit();
    long majority = replication.majorityMatch();
    if (majority > from && member.log.termAt(majority) == member.term()) {
      member.log.commitTo(majority);
      for (long index = from + 1; index <= majority && uncommittedBytes > 0; index++) {
        uncommittedBytes -= RaftLog.sizeOf(member.log.entry(index));
      }
      uncommittedBytes = Math.max(0, uncommittedBytes);
    }
  }

  @Override
  void persisted() {
    advanceCommit();
  }

  @Override
  boolean protectsLeader() {
    return true;
  }

  @Override
  OptionalInt ticksWithoutContact() {
    return OptionalInt.of(replication.majoritySilence());
  }

  @Override
  void propose(Proposal proposal) {
    append(member.self, proposal)
        .ifPresent(
            why -> member.emit(new Effect.ProposalRefused(proposal.id(), member.term(), why)));
  }

  /**
   * Appends a proposal, or returns why it is refused. A membership change may be held and refused
   * later.
   */
  private Optional<Refusal> append(MemberId from, Proposal proposal) {
    return switch (proposal.content()) {
      case Proposal.Command(Bytes command) -> append(proposal.id(), command);
      case Proposal.Change(Membership.Change change, boolean strict) ->
          append(new HeldChange.Request(proposal.id(), from, change, strict));
    };
  }

  private Optional<Refusal> append(RequestId id, Bytes command) {
    Optional<Refusal> refusal = generalRefusal();
    RaftOptions.Batching limits = member.options.batching();
    long uncommitted = member.log.lastIndex() - member.log.commit();
    if (refusal.isPresent()) {
      return refusal;
    }
    if (member.snapshots.compactIfFull()) {
      return Optional.of(Refusal.LOG_FULL);
    }
    boolean isOverloaded =
        uncommitted >= limits.uncommittedEntriesMax()
            || uncommittedBytes >= limits.uncommittedBytesMax();
    if (isOverloaded && !member.isUrgent.test(command)) {
      return Optional.of(Refusal.OVERLOADED);
    }
    LogEntry entry = member.appendOwn(id, new Payload.Command(command));
    uncommittedBytes += RaftLog.sizeOf(entry);
    return Optional.empty();
  }

  private Optional<Refusal> generalRefusal() {
    if (!member.diskHasSpace) {
      return Optional.of(Refusal.NO_SPACE);
    }
    return transfer.isUnderWay() ? Optional.of(Refusal.TRANSFERRING) : Optional.empty();
  }

  private Optional<Refusal> append(HeldChange.Request request) {
    Optional<Refusal> refusal = refusalOf(request);
    if (refusal.isEmpty()) {
      held.hold(request);
      held.takeReady().ifPresentOrElse(this::appendChecked, () -> heartbeatDue = true);
    }
    return refusal;
  }

  private Optional<Refusal> refusalOf(HeldChange.Request request) {
    if (held.isWaiting()) {
      return Optional.of(Refusal.CHANGE_IN_PROGRESS);
    }
    Optional<Refusal> refusal =
        generalRefusal().or(() -> reconfiguration.refusal(request.change()));
    return refusal.isEmpty()
            && !request.strict()
            && reconfiguration.exceedsStandbys(request.change())
        ? Optional.of(Refusal.TOO_MANY_LEARNERS)
        : refusal;
  }

  private void appendChecked(HeldChange.Request request) {
    Optional<Refusal> refusal = refusalOf(request);
    if (refusal.isPresent()) {
      refuse(request, refusal.get());
      return;
    }
    reconfiguration.append(request.id(), request.change());
    heartbeatDue = true; // the current round may have gone to a removed voter
    advanceCommit(); // a smaller majority may already be reached
  }

  private void refuse(HeldChange.Request request, Refusal why) {
    long term = member.term();
    if (request.from().equals(member.self)) {
      member.emit(new Effect.ProposalRefused(request.id(), term, why));
    } else {
      member.send(request.from(), new ForwardRefused(term, term, List.of(request.id()), why));
    }
  }

  private void onForwarded(MemberId from, ForwardedProposals forwarded) {
    Map<Refusal, List<RequestId>> refused = new EnumMap<>(Refusal.class);
    for (Proposal proposal : forwarded.proposals()) {
      append(from, proposal)
          .map(
              // Between members, a full log travels as OVERLOADED, as in release 1.7.0.
              why -> why == Refusal.LOG_FULL ? Refusal.OVERLOADED : why)
          .ifPresent(
              why -> refused.computeIfAbsent(why, key -> new ArrayList<>()).add(proposal.id()));
    }
    refused.forEach((why, ids) ->
        member.send(from, new ForwardRefused(member.term(), member.term(), ids, why)));
  }

  @Override
  void read(long question) {
    onReadIndexRequest(member.self, question);
  }

  /**
   * Handles a ReadIndex request. Its sender followed this leader when it sent the request. If the
   * two form a majority, no other leader can have been elected by then, so the request is as good
   * as a heartbeat response and needs no round.
   */
  private void onReadIndexRequest(MemberId from, long question) {
    if (hasCommittedOwn() && replication.isMajorityWith(from)) {
      sendReadIndex(from, question, member.log.commit());
    } else {
      reads.add(from, question);
    }
  }

  /** Whether an entry of this term is committed. Until then the commit index may be stale (§8). */
  private boolean hasCommittedOwn() {
    return member.log.termAt(member.log.commit()) == member.term();
  }

  @Override
  void transferLeadership(MemberId target) {
    transfer.begin(target);
  }

  @Override
  void stepDown(MemberId successor) {
    transfer.sendTimeoutNow(successor);
    member.abstainTicks = ABSTAIN_ELECTION_TIMEOUTS * member.options.timing().electionTicks();
    member.becomeFollower(member.term(), MemberId.NONE);
  }

  @Override
  boolean isTransferring() {
    return transfer.isUnderWay();
  }

  @Override
  void ticksMissed(long count) {
    transfer.elapse(count);
  }

  @Override
  List<PeerProgress> peers() {
    return replication.peers().entrySet().stream()
        .map(peer ->
            new PeerProgress(peer.getKey(), peer.getValue().match(), peer.getValue().isReachable()))
        .toList();
  }

  @Override
  void peerUnreachable(MemberId peer) {
    heartbeatDue = true; // the current round may have gone to this peer only
    replication.of(peer).ifPresent(progress -> replication.probe(peer, progress));
  }

  @Override
  void snapshotGone(MemberId peer) {
    replication.of(peer).ifPresent(Progress::snapshotGone);
  }

  @Override
  long firstNeeded() {
    return replication.firstNeeded();
  }

  @Override
  LongStream firstLacking() {
    return replication.firstLacking();
  }

  /** Starts a heartbeat round if one is needed, then sends each peer the entries that it lacks. */
  @Override
  void flush() {
    boolean own = hasCommittedOwn();
    boolean begins = heartbeatDue || own && reads.wantsRound();
    if (begins) {
      reads.begin(own, member.log.commit(), nowMillis());
    }
    if (heartbeatDue) {
      heartbeatDue = false;
      replication.heartbeat(reads.newest());
    } else if (begins) {
      replication.heartbeatQuickest(reads.newest());
    }
    confirmRound();
    replication.sendAll();
    transfer.flush();
    resignIfRemoved();
  }

  private void confirmRound() {
    for (ReadIndexQueue.Round round :
        reads.confirm(replication.majorityRound(reads.newest()), nowMillis())) {
      replication.confirmed(round.number());
      round.requestNumbers().forEach((from, last) -> sendReadIndex(from, last, round.index()));
    }
  }

  private long nowMillis() {
    return member.time.now(member.log.lastStamp()).clusterTime();
  }

  private void sendReadIndex(MemberId from, long question, long index) {
    if (from.equals(member.self)) {
      member.emit(new Effect.ReadConfirmed(question, index));
    } else {
      replication.of(from).ifPresent(progress -> progress.clientAwaits(index));
      member.send(from, new RaftMessage.ReadIndexResponse(member.term(), question, index));
    }
  }

  /**
   * Steps down once this leader's own removal or demotion is committed. It first sends the commit
   * index to all peers, and hands leadership to the most up-to-date voter (thesis §4.2.2).
   */
  private void resignIfRemoved() {
    boolean removed =
        !member.membership().isVoter(member.self)
            && member.configurations.inForceSince() <= member.log.commit();
    if (removed) {
      replication.heartbeat(reads.newest());
      replication.bestSuccessor().ifPresent(transfer::sendTimeoutNow);
      member.becomeFollower(member.term(), MemberId.NONE);
    }
  }
}
