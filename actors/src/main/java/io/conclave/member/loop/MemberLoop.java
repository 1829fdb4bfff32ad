package io.conclave.member.loop;

import io.conclave.base.MalformedData;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.AgreementCheck;
import io.conclave.member.peer.BulkIntake;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Introduction;
import io.conclave.member.peer.Lineage;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage;
import io.conclave.member.peer.PeerMessage.LeaseRequest;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.Pins;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.ClientWrites;
import io.conclave.member.recovery.Conflict;
import io.conclave.member.recovery.Conflicts;
import io.conclave.member.recovery.Takeover;
import io.conclave.member.recovery.TakeoverTracker;
import io.conclave.member.recovery.Wait;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.PeerProgress;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RaftOptions;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The single-threaded logic of a cluster member: the {@link RaftCore} with the requests,
 * handshakes, leases and snapshots around it. It uses no actors, system clocks or files, so the
 * process runs it in an actor and the simulator runs it in virtual time.
 *
 * <p>Input methods only update state. The core's effects are carried out by {@link #flush}, which
 * the owner calls after the inputs that were already queued, so that they share one journal event
 * and one sync.
 *
 * @see "docs/dev/architecture.md: The rules of order"
 */
public final class MemberLoop {
  /** A named successor has one election timeout to catch up, and two for its election. */
  private static final int TRANSFER_ELECTION_TIMEOUTS = 3;

  private final PeerDirectory directory;
  private final MemberPort port;
  private final MemberClock clock;
  private final RaftCore core;
  private final Requests requests;
  private final OwnProposals own;
  private final RandomGenerator random;
  private final int electionTicks;
  private final long transferNanos;
  private final LeaseTiming leaseTiming;
  private final LeaseRequests leases;
  private final MemberSnapshots snapshots;
  private final AgreementCheck agreement;
  private final HistoryLimits history;
  private final MemberCompactions compactions;
  private final AlarmExchange alarms;
  private final DelayWindows delays;
  private final FitnessMonitor monitor;
  private final Succession succession;
  private final ObstacleWatch obstacles;
  private final ClientWrites writes;
  private final Ancestry ancestry;
  private final TakeoverTracker takeovers;
  private final PeerHandshakes handshakes;
  private final BulkIntake bulk = new BulkIntake();
  private final Interval heartbeats;
  private final Interval greetings;
  private final Interval notes;
  private final List<Request.HandOver> handOvers = new ArrayList<>();
  private Applied applied;
  private Optional<LeaderTerm> leaderTerm = Optional.empty();
  private Membership inForce = Membership.EMPTY;
  private Set<MemberId> removed = Set.of();
  private long notedCommit;
  private boolean stepped;

  /**
   * The settings of the loop.
   *
   * @param proposalBytesMax limit on the total size of commands that are pending or still being
   *     sent to the leader
   * @param history limits of this member's event history; also applied to trees from other members'
   *     snapshots
   */
  public record Settings(
      MemberIdentity identity,
      RaftOptions core,
      long proposalBytesMax,
      HistoryLimits history,
      CompactionPolicy compaction,
      Intervals intervals) {}

  /**
   * Intervals, in nanoseconds.
   *
   * @param tick length of one tick of the core
   * @param greeting interval between two checks for silent peers
   * @param note minimum interval between two writes of the commit index to the witness note
   * @param ownProposalTimeout timeout of the member's own proposals
   */
  public record Intervals(long tick, long greeting, long note, long ownProposalTimeout) {}

  /**
   * The state that the member starts with.
   *
   * @param tree the tree of the log's snapshot
   * @param pins the saved identities of the peers
   * @param address the address at which other members reach this process
   */
  public record Start(
      RecoveredState log, KeySpace tree, Pins pins, String address, long restoreFlags) {}

  /** A tree that has applied exactly up to {@code position}. */
  public record Applied(KeySpace tree, LogPosition position) {}

  /** A periodic timer that is polled: {@code isOver} returns true once per interval. */
  private static final class Interval {
    private final long nanos;
    private long next;

    private Interval(long nanos, long nowNanos) {
      this.nanos = nanos;
      this.next = nowNanos;
    }

    private boolean isOver(long nowNanos) {
      if (nowNanos - next < 0) {
        return false;
      }
      next = nowNanos + nanos;
      return true;
    }
  }

  /**
   * @param directory the peer directory of this boot; only this loop changes it
   * @param handshakeEffects does the I/O of the handshakes
   * @param random the source of randomized election timeouts and of the secret of tokens, so a real
   *     member needs a secure one
   */
  public MemberLoop(
      Settings settings,
      PeerDirectory directory,
      Start start,
      Clocks clocks,
      MemberPort port,
      PeerHandshakes.Effects handshakeEffects,
      RandomGenerator random) {
    Intervals intervals = settings.intervals();
    this.directory = directory;
    this.port = port;
    this.random = random;
    this.clock = new MemberClock(clocks, intervals.tick());
    this.core = new RaftCore(settings.identity().self(), settings.core(), start.log(), random);
    this.applied = new Applied(start.tree(), start.log().covered());
    this.requests =
        new Requests(directory.origin(), settings.proposalBytesMax(), applied.position().index());
    this.own = new OwnProposals(settings.identity(), intervals.ownProposalTimeout());
    this.electionTicks = settings.core().timing().electionTicks();
    this.transferNanos = intervals.tick() * electionTicks * TRANSFER_ELECTION_TIMEOUTS;
    this.leaseTiming = LeaseTiming.of(settings.core().timing(), intervals.tick());
    this.leases = new LeaseRequests(requests, this::sendLeaseRequest, leaseTiming, clock.nanos());
    this.snapshots = new MemberSnapshots(port, core, directory);
    this.alarms = new AlarmExchange(directory, port);
    this.delays = new DelayWindows(settings.core().timing(), intervals.tick(), clock.nanos());
    var fitness = new FitnessExchange(this::send, intervals.greeting());
    this.monitor =
        new FitnessMonitor(
            Math.max(electionTicks, intervals.greeting() / intervals.tick()),
            core,
            port,
            delays,
            fitness,
            clock.nanos()
                - ageMillis(core.now(), clock.wallMillis()) * LeaseTiming.NANOS_PER_MILLI);
    this.succession = new Succession(core, monitor, delays, electionTicks);
    this.obstacles = new ObstacleWatch(settings.core().timing(), core, port, alarms, requests);
    core.preferAsSuccessors(succession::isBest);
    this.ancestry = new Ancestry(start.pins().ancestry(), start.log());
    Lineage lineage = start.pins().lineage();
    this.takeovers = new TakeoverTracker(lineage.takeover(), ancestry);
    this.writes =
        new ClientWrites(
            start.log(), start.tree(), start.restoreFlags(), lineage.covered(), takeovers);
    this.agreement =
        new AgreementCheck(
            core,
            new AgreementActions(
                this::take, this::step, snapshots, alarms, clock, intervals.ownProposalTimeout()),
            port.agreement(),
            electionTicks * intervals.tick(),
            clock.nanos());
    this.history = settings.history();
    core.exemptFromOverload(CommandCodec::isUrgent);
    Introduction introduction =
        new Introduction(
            new Pins.Known(directory.origin().durableSeq(), core.lastPosition().index()),
            core.bootstrapHash(),
            start.address());
    this.handshakes =
        new PeerHandshakes(
            directory,
            start.pins(),
            introduction,
            writes,
            ancestry,
            takeovers,
            handshakeEffects,
            this::trusted);
    this.heartbeats =
        new Interval(settings.core().timing().heartbeatTicks() * intervals.tick(), clock.nanos());
    var quorum = new CompactionQuorum(core.self(), heartbeats.nanos, clock.nanos(), this::send);
    this.compactions = new MemberCompactions(settings.compaction(), quorum, port);
    this.greetings = new Interval(intervals.greeting(), clock.nanos());
    this.notes = new Interval(intervals.note(), clock.nanos());
    updatePeers();
  }

  /** Returns the age of the log's newest entry at the start, or 0 if it has no time. */
  private static long ageMillis(Stamp newest, long wallMillis) {
    return newest.wallOffset() == 0 ? 0 : Math.clamp(wallMillis - newest.wallTime(), 0, 1L << 40);
  }

  public void take(Request request) {
    switch (request) {
      case Request.Propose propose -> requests.propose(propose, applied.tree());
      case Request.Read read -> requests.read(read);
      case Request.Leases leaseRequest -> leases.take(leaseRequest, applied.tree(), clock.nanos());
      case Request.HandOver transfer -> handOver(transfer);
      case Request.PrepareStop(Runnable ended) -> snapshots.prepareStop(ended);
      case Request.PeerSilent(MemberId peer) -> probePeer(peer);
      case Request.ConnectionLost() -> connectionLost();
      case Request.FoundConflict(Conflict conflict) -> handshakes.found(conflict);
      case Request.FoundRival(String address) -> handshakes.foundRival(address);
      case Request.Abandoned() -> {
        if (core.membership().member(core.self()).isEmpty()) {
          port.removed();
        }
      }
      case Request.GiveUp choice ->
          choice.ended().accept(Optional.of(handshakes.giveUp(choice.chosen())));
      case Request.Campaign() -> campaign();
      case Request.SkipTime(long until) ->
          leading().ifPresent(term -> term.skipTime(until, clock.wallMillis(), applied));
    }
  }

  /**
   * Lets the longest election timeout pass, unless there is a leader or this member is a candidate.
   */
  private void campaign() {
    for (int tick = 0; tick < 2 * electionTicks; tick++) {
      if (core.leader().isNone() && core.role() != Role.CANDIDATE) {
        stepCore(new Input.Tick());
      }
    }
  }

  private void sendLeaseRequest(MemberId leader, LeaseRequest request) {
    if (leader.equals(core.self())) {
      leading().ifPresent(term -> term.leases().serve(request, leases::received));
    } else {
      send(leader, request);
    }
  }

  private void send(MemberId to, PeerMessage message) {
    directory.peer(to).ifPresent(peer -> peer.send(PeerLane.MEMBER, message));
  }

  /** The term that this member leads now, if any. */
  private Optional<LeaderTerm> leading() {
    leaderTerm = leaderTerm.filter(LeaderTerm::isCurrent);
    if (leaderTerm.isEmpty() && leads()) {
      leaderTerm =
          Optional.of(
              new LeaderTerm(
                  core, this::stepCore, this::readAsLeader, leaseTiming, own.versions(), random));
    }
    return leaderTerm;
  }

  private void readAsLeader(Request.Reader reader) {
    long timeoutNanos = leaseTiming.electionMillis() * LeaseTiming.NANOS_PER_MILLI;
    requests.read(new Request.Read(clock.nanos() + timeoutNanos, reader));
  }

  /**
   * Starts a leadership transfer. It ends at once if this member does not lead, is the only voter
   * or is the target.
   */
  private void handOver(Request.HandOver transfer) {
    if (!leads() || core.membership().voters().equals(List.of(core.self()))) {
      transfer.ended().run();
      return;
    }
    if (!transfer.to().isNone()) {
      monitor.announce(Fitness.Reason.OPERATOR, clock.nanos());
      step(new Input.TransferLeadership(transfer.to()));
    } else if (!core.isTransferring()) {
      succession.forStop().ifPresent(this::leave);
    }
    boolean stays = transfer.to().equals(core.self());
    if (stays) {
      succession.hold();
    }
    if (stays && !core.isTransferring()) {
      transfer.ended().run();
    } else {
      handOvers.add(
          transfer.to().isNone() ? transfer : transfer.endingBy(clock.nanos() + transferNanos));
    }
  }

  /** Reports this member's fitness, and hands over if another member would lead better. */
  private void judgeFitness(long now) {
    Optional<DelayWindows.Grade> ended = delays.tick(now);
    monitor.tick(isReady() && !agreement.differs(), now);
    succession.tick(ended, agreement.differs()).ifPresent(this::leave);
  }

  private void leave(HandOver decision) {
    port.handsOver(decision);
    monitor.announce(decision.reason(), clock.nanos());
    step(decision.input());
  }

  private void endHandOvers(Predicate<Request.HandOver> over) {
    handOvers.stream().filter(over).forEach(transfer -> transfer.ended().run());
    handOvers.removeIf(over);
  }

  /** Checks whether the leader is still alive, after a connection from some peer broke. */
  private void connectionLost() {
    if (!core.leader().isNone() && !leads()) {
      handshakes.greet(core.leader());
      step(new Input.LeaderSuspected());
    }
  }

  private void trusted(MemberId peer) {
    succession.started(peer);
    probePeer(peer);
  }

  /** Makes a leader probe this peer, because messages to it may have been lost. */
  private void probePeer(MemberId peer) {
    step(new Input.PeerUnreachable(peer));
  }

  /**
   * Handles an unchecked envelope from another member. Except for handshakes, it is dropped unless
   * it comes from a trusted boot.
   */
  public void received(PeerEnvelope envelope) {
    if (envelope.message() instanceof LeaseRequest request) {
      if (directory.accept(PeerLane.MEMBER, envelope)) {
        MemberId from = envelope.origin().member();
        leading().ifPresent(term -> term.leases().serve(request, response -> send(from, response)));
      }
    } else if (envelope.message() instanceof PeerMessage.CompactionNeed need) {
      if (directory.accept(PeerLane.MEMBER, envelope)) {
        compactions.received(envelope.origin().member(), need, applied.tree(), clock.nanos());
      }
    } else if (envelope.message() instanceof PeerMessage.FitnessReport(Fitness report)) {
      if (directory.accept(PeerLane.MEMBER, envelope)) {
        monitor.received(envelope.origin().member(), report, clock.nanos());
      }
    } else if (envelope.message() instanceof LeaseResponse response) {
      if (directory.accept(PeerLane.MEMBER, envelope)) {
        leases.received(response);
      }
    } else if (!(envelope.message() instanceof PeerMessage.Raft raft)) {
      handshakes.received(envelope);
    } else if (directory.accept(PeerLane.MEMBER, envelope)) {
      if (!raft.knownPeers().isEmpty()) {
        handshakes.mergeKnownPeers(raft.knownPeers());
      }
      deliver(envelope.origin().member(), raft.message());
    }
  }

  /**
   * Like {@link #received}, for an envelope that arrived on {@link PeerLane#BULK}.
   *
   * @return false if it completed no message, like a piece or a keepalive, so that there is nothing
   *     to flush
   * @throws MalformedData if it was the last piece of an invalid message
   */
  public boolean receivedBulk(PeerEnvelope envelope) {
    if (!directory.accept(PeerLane.BULK, envelope)) {
      return false;
    }
    alarms.received(envelope);
    Optional<RaftMessage> whole = bulk.add(envelope);
    whole.ifPresent(message -> deliver(envelope.origin().member(), message));
    return whole.isPresent();
  }

  private void deliver(MemberId from, RaftMessage message) {
    if (handshakes.admits(message) && agreement.admits(message)) {
      step(new Input.PeerMessage(from, message));
    }
  }

  /** Reports the result of {@link PeerHandshakes.Effects#save}. */
  public void pinsSaved(boolean durable) {
    handshakes.saved(durable);
  }

  /**
   * Reports that {@link MemberPort#append} has completed.
   *
   * @param durableSeq highest sequence number of the journal whose sync is confirmed
   */
  public void persisted(long durableSeq) {
    delays.writeEnded(clock.nanos());
    directory.persisted(durableSeq);
    step(new Input.Persisted());
  }

  /** Reports that {@link MemberPort#save} has succeeded. */
  public void snapshotSaved(long sizeBytes) {
    step(new Input.StoreSize(sizeBytes + applied.tree().storedBytes()));
    step(new Input.SnapshotSaved(snapshots.ended(), sizeBytes));
    writes.coveredUpTo(core.snapshotIndex()).ifPresent(handshakes::record);
    takeovers.snapshotSaved(core.snapshotIndex());
  }

  /** Reports that {@link MemberPort#save} has failed. */
  public void snapshotFailed() {
    snapshots.ended();
    step(new Input.SnapshotFailed());
  }

  /** A snapshot from another member is on disk and checked. */
  public void snapshotReceived(SnapshotOffer offer) {
    agreement.snapshotReceived(
        new Input.SnapshotReceived(offer.meta(), offer.sizeBytes(), offer.term()));
  }

  /** Reports a result of {@link MemberPort#backlog}. */
  public void backlogRead(Input.BacklogRead result) {
    step(result);
  }

  /** Reports that a peer requested a chunk of a snapshot. */
  public void snapshotChunkFetched(MemberId by) {
    snapshots.fetched(by);
  }

  /**
   * Reports the result of {@link MemberPort#findSnapshot}.
   *
   * @param offer empty if the snapshot's file is gone or damaged
   */
  public void snapshotFound(Optional<SnapshotOffer> offer, MemberId to) {
    snapshots.found(offer, to);
    if (offer.isEmpty()) {
      step(new Input.SnapshotGone(to));
    }
  }

  /** The published tree has applied exactly up to {@code position}. */
  public void applied(KeySpace tree, LogPosition position) {
    applied = new Applied(tree, position);
    step(new Input.Applied(position.index()));
    updatePeers();
    requests.applied(tree);
    writes.applied(tree, position.index());
    ancestry.applied(position.index());
    agreement.applied(tree, position.index());
    introduce();
    expire(); // one Sync expires a limited number of keys; the rest follow at once
    leading().ifPresent(term -> term.advance(applied));
  }

  private void introduce() {
    own.introduce(applied, leads(), clock.nanos())
        .ifPresent(proposal -> requests.propose(proposal, applied.tree()));
  }

  /**
   * Proposes a Sync on the leader if keys have expired or the log needs a new time stamp; see
   * {@link KeySpace#wantsSync}.
   */
  public void expire() {
    reportTime();
    if (leads()) {
      own.sync(applied, core.now().clusterTime(), clock.nanos())
          .ifPresent(proposal -> requests.propose(proposal, applied.tree()));
    }
  }

  private boolean leads() {
    return core.role() == Role.LEADER;
  }

  /** Handles the timer: ticks the core, and does the periodic work. */
  public void tick() {
    reportTime();
    if (snapshots.takeProgress()) {
      stepCore(new Input.SnapshotAdvanced());
    }
    if (clock.takeTick()) {
      tickCore();
    }
    long now = clock.nanos();
    boolean hasSpace = port.diskHasSpace();
    step(new Input.DiskSpace(hasSpace, port.backlogHasRoom(applied.tree())));
    obstacles.tick(monitor.table(), now);
    leases.tick(applied.tree(), now);
    leading().ifPresent(term -> term.advance(applied));
    introduce();
    boolean staysLeader = leads() && !core.isTransferring();
    endHandOvers(transfer ->
        now - transfer.deadlineNanos() >= 0 || (staysLeader && transfer.to().equals(core.self())));
    agreement.tick(applied.tree(), isReady(), now);
    judgeFitness(now);
    note(now);
    if (hasSpace) {
      compact(now);
    }
    if (greetings.isOver(now)) {
      alarms.tick(inForce, agreement.reportsDispute());
      handshakes.tick(core.leader());
    }
    if (leads()) {
      own.jumpPast(handshakes.indexToPass(), applied, core.now().wallTime(), now)
          .ifPresent(this::jump);
    }
    if (heartbeats.isOver(now)) {
      onHeartbeatInterval();
    }
  }

  private void jump(Request.Propose proposal) {
    port.jumpsPast(handshakes.indexToPass());
    requests.propose(proposal, applied.tree());
  }

  /** Proposes a compaction of the history if one is due. */
  private void compact(long now) {
    if (core.leader().isNone() || !own.mayCompact(applied) || agreement.differs()) {
      return;
    }
    compactions
        .next(applied.tree(), leads(), core.now().clusterTime(), now)
        .ifPresent(due -> requests.propose(own.compact(due.revision(), now), applied.tree()));
  }

  private void note(long now) {
    long commit = core.durableCommit();
    if (commit != notedCommit && notes.isOver(now)) {
      notedCommit = commit;
      port.noteCommit(commit);
    }
  }

  private void onHeartbeatInterval() {
    requests.retry();
    updatePeers();
    if (snapshots.isWanted(applied.tree())) {
      takeWantedSnapshot();
    }
    if (leads()) {
      core.peers().forEach(this::recordDurableIndex);
      applied.tree().members().stream()
          .filter(each -> inForce.isLearner(each.id()) && !each.clientUrls().isEmpty())
          .map(ClusterMember::id)
          .filter(each -> !own.versions().mayBeTooOld(each, applied.tree()))
          .forEach(each -> step(new Input.MemberPublished(each)));
    } else if (core.lastPosition().term() == core.term()) {
      // No heartbeat reports on the leader itself, but it has at least the first entry of this log.
      recordDurableIndex(new PeerProgress(core.leader(), 1, true));
    }
  }

  /** Each snapshot needs a position of its own, so an idle member first proposes an entry. */
  private void takeWantedSnapshot() {
    if (applied.position().index() > core.snapshotIndex()) {
      step(new Input.SnapshotWanted());
    } else {
      own.anyEntry(applied, clock.nanos())
          .ifPresent(proposal -> requests.propose(proposal, applied.tree()));
    }
  }

  /**
   * Records how much of the log a peer has on disk, so that a handshake can detect lost writes in
   * its data dir.
   */
  private void recordDurableIndex(PeerProgress progress) {
    long known = Math.min(progress.matchIndex(), core.commitIndex());
    directory
        .peer(progress.peer())
        .filter(peer -> known > 0)
        .ifPresent(peer -> handshakes.committed(progress.peer(), peer.boot(), known));
  }

  /**
   * Passes the current members and the removed ones to the handshakes. Removals are taken from the
   * applied tree, because only those are certainly committed.
   */
  private void updatePeers() {
    Set<MemberId> gone = applied.tree().membership().removed();
    if (core.membership() != inForce || !gone.equals(removed)) {
      if (gone.contains(core.self()) && !removed.contains(core.self())) {
        port.removed();
      }
      inForce = core.membership();
      removed = gone;
      handshakes.configured(inForce, gone);
    }
    handshakes.joined(core.bootstrapHash());
  }

  /**
   * Steps the core. The elapsed time is reported first, so that an entry's stamp is accurate to the
   * millisecond. So is an overdue tick: otherwise a leader that was paused would respond for a term
   * that the others have long left.
   */
  private void step(Input input) {
    reportTime();
    if (clock.takeLateTick()) {
      tickCore();
    }
    stepCore(input);
  }

  private void tickCore() {
    if (port.takeJournalProgress()) {
      stepCore(new Input.JournalAdvanced());
    }
    if (clock.missedTicks() > 0) {
      stepCore(new Input.TicksMissed(clock.missedTicks()));
    }
    stepCore(new Input.Tick());
  }

  private void reportTime() {
    clock.passed().ifPresent(this::stepCore);
  }

  private void stepCore(Input input) {
    stepped = true;
    core.step(input);
    succession.stepped();
    port.stepped(input, core);
  }

  /** Carries out the core's effects, and completes the reads that are ready. */
  public void flush() {
    do {
      obstacles.attempt(this::step);
      reportTime();
      List<Effect> effects = core.drain();
      port.drained(effects, core);
      stepped = false;
      effects.forEach(this::carryOut);
      if (!snapshots.saveIfDurable()) {
        step(new Input.SnapshotFailed());
      }
      if (snapshots.isWantedByStop(applied.tree())) {
        step(new Input.SnapshotWanted());
      }
    } while (stepped);
    requests.completeReads(applied);
  }

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.Persist(JournalEvent event) -> {
        delays.writeBegan(clock.nanos());
        ancestry.persisting(event);
        writes.persisting(event);
        port.append(event);
      }
      case Effect.Send(MemberId to, RaftMessage message) -> port.send(to, message);
      case Effect.Apply(List<LogEntry> entries) ->
          agreement.applying(entries).forEach(part -> port.apply(requests.attachReplies(part)));
      case Effect.RoleChanged change -> onRoleChanged(change);
      case Effect.MembershipChanged changed -> updatePeers();
      case Effect.ReadConfirmed confirmed -> requests.confirmed(confirmed);
      case Effect.ProposalRefused refused -> obstacles.refused(refused);
      case Effect.TakeSnapshot() -> snapshots.take(applied);
      case Effect.InstallSnapshot(SnapshotMeta meta) -> install(meta);
      case Effect.OnBacklog task -> port.backlog(task);
      case Effect.DropSnapshot(SnapshotMeta meta) -> port.discard(meta);
      case Effect.OfferSnapshot(MemberId peer, SnapshotMeta meta) -> {
        if (!agreement.differs()) {
          snapshots.offer(meta, peer);
        }
      }
    }
  }

  private void install(SnapshotMeta meta) {
    port.replace(port.receivedTree(meta).withHistory(history), meta.position());
    port.discard(meta);
    requests.snapshotInstalled();
    agreement.snapshotInstalled();
  }

  private void onRoleChanged(Effect.RoleChanged change) {
    requests.roleChanged(change);
    leases.roleChanged(change);
    stepped = true; // held proposals can be attempted now
    if (change.role() != Role.LEADER) {
      endHandOvers(any -> !change.leader().isNone());
    }
  }

  /**
   * Fails all pending requests. It must be called however the member stops, and no method may be
   * called afterwards.
   */
  public void stop() {
    requests.abandon();
    leases.abandon();
    endHandOvers(any -> true);
  }

  /** Returns the core, which callers must only read. */
  public RaftCore core() {
    return core;
  }

  /** Returns what this member knew about all members at the last tick. */
  public FitnessTable fitness() {
    return monitor.table();
  }

  /** Returns why this member cannot serve although others may, as of the last tick. */
  public Optional<Obstacle> obstacle() {
    return obstacles.current();
  }

  /** Returns whether a quorum has room on its disks, as of the last tick. */
  public QuorumRoom quorumRoom() {
    return obstacles.quorumRoom();
  }

  /** The tree and position that the key space reported last. */
  public Applied applied() {
    return applied;
  }

  /**
   * Whether the member has published its attributes and the versions of the cluster are decided.
   */
  public boolean isReady() {
    return own.isIntroduced(applied.tree()) && !isFounding();
  }

  /** The cluster is new, and waits for a quorum of its founders before it takes v3 commands. */
  public boolean isFounding() {
    return own.versions().isFounding(applied.tree());
  }

  /** Whether clients still wait for this member's first comparison with the others. */
  public boolean awaitsFirstCheck() {
    return agreement.delaysStart(applied.tree());
  }

  /** Returns the states that this member cannot end by itself. */
  public Set<Wait> waits() {
    Set<Wait> waits = handshakes.waits();
    if (agreement.holdsSnapshot()) {
      waits.add(Wait.KEEPS_DISPUTED_DATA);
    }
    return waits;
  }

  /** Returns the conflicts with other data directories, which callers must only read. */
  public Conflicts conflicts() {
    return handshakes.conflicts();
  }

  /** Returns since when this side has served without a write after a forced start, or 0. */
  public long unwrittenSinceMillis() {
    return takeovers
        .current()
        .filter(last -> !last.isWritten())
        .map(Takeover::sinceMillis)
        .orElse(0L);
  }

  /** Cluster time as far as this member knows. */
  public ClusterNow now() {
    return clock.now(core.now(), !core.leader().isNone());
  }
}
