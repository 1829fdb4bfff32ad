package io.conclave.raft.member;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.tree.ClusterMember;
import io.conclave.keyspace.tree.HistoryLimits;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.raft.codec.MalformedData;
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
import io.conclave.raft.peer.Acquaintances;
import io.conclave.raft.peer.BulkIntake;
import io.conclave.raft.peer.Introduction;
import io.conclave.raft.peer.PeerDirectory;
import io.conclave.raft.peer.PeerEnvelope;
import io.conclave.raft.peer.PeerLane;
import io.conclave.raft.peer.PeerMessage;
import io.conclave.raft.peer.PeerMessage.LeaseRequest;
import io.conclave.raft.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.peer.Pins;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * A member of a cluster in one thread: the core and all that happens around it, without actors,
 * clocks or files. The process runs it in an actor, the simulator in virtual time.
 *
 * <p>What happens is only taken in. What the core wants is carried out by {@link #flush}, which the
 * owner calls behind whatever waited already: all of it becomes one journal event and one sync.
 *
 * @see "docs/architecture.md: The rules of order"
 */
public final class MemberLoop {
  private final PeerDirectory directory;
  private final MemberPort port;
  private final MemberClock clock;
  private final RaftCore core;
  private final Requests requests;
  private final OwnProposals own;
  private final LeaseTiming leaseTiming;
  private final LeaseRequests leases;
  private final MemberSnapshots snapshots;
  private final HistoryLimits history;
  private final Acquaintances acquaintances;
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
   * What a member goes by.
   *
   * @param proposalBytesMax of commands that wait for their outcome, or are on their way still
   * @param history how much its tree remembers, whatever the sender of a snapshot holds
   */
  public record Settings(
      MemberIdentity identity,
      RaftOptions core,
      long proposalBytesMax,
      HistoryLimits history,
      Pace pace) {}

  /**
   * Intervals, in nanoseconds.
   *
   * @param tick of the core
   * @param greeting between two looks for silent peers
   * @param note at least so long between two notes of the commit index
   * @param patience with what the member proposes of its own accord
   */
  public record Pace(long tick, long greeting, long note, long patience) {}

  /**
   * What the data directory holds when the member starts.
   *
   * @param tree as of the log's snapshot
   * @param pins what it remembers of the peers
   * @param address at which others reach this process
   */
  public record Start(RecoveredState log, KeySpace tree, Pins pins, String address) {}

  /** A tree that has applied exactly up to {@code position}. */
  public record Applied(KeySpace tree, LogPosition position) {}

  /** Tells once in each interval that it is over. */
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
   * @param directory of this boot; this loop alone changes it
   * @param acquainting greets peers and keeps what is known of them
   * @param random for election timeouts and numbers that nobody else may guess
   */
  public MemberLoop(
      Settings settings,
      PeerDirectory directory,
      Start start,
      Clocks clocks,
      MemberPort port,
      Acquaintances.Effects acquainting,
      RandomGenerator random) {
    Pace pace = settings.pace();
    this.directory = directory;
    this.port = port;
    this.clock = new MemberClock(clocks, pace.tick());
    this.core = new RaftCore(settings.identity().self(), settings.core(), start.log(), random);
    this.applied = new Applied(start.tree(), start.log().covered());
    this.requests =
        new Requests(directory.origin(), settings.proposalBytesMax(), applied.position().index());
    this.own = new OwnProposals(settings.identity(), pace.patience());
    this.leaseTiming = LeaseTiming.of(settings.core().timing(), pace.tick());
    this.leases = new LeaseRequests(requests, this::askLeader, leaseTiming, clock.nanos());
    this.snapshots = new MemberSnapshots(port, core, directory);
    this.history = settings.history();
    Introduction introduction =
        new Introduction(
            new Pins.Known(directory.origin().durableSeq(), core.lastPosition().index()),
            core.bootstrapHash(),
            start.address());
    this.acquaintances =
        new Acquaintances(directory, start.pins(), introduction, acquainting, this::lost);
    this.heartbeats =
        new Interval(settings.core().timing().heartbeatTicks() * pace.tick(), clock.nanos());
    this.greetings = new Interval(pace.greeting(), clock.nanos());
    this.notes = new Interval(pace.note(), clock.nanos());
    followCluster();
  }

  public void take(Request request) {
    switch (request) {
      case Request.Propose propose -> requests.propose(propose, applied.tree());
      case Request.Read read -> requests.read(read);
      case Request.Leases asked -> leases.take(asked, applied.tree(), clock.nanos());
      case Request.HandOver order -> handOver(order);
      case Request.PeerSilent(MemberId peer) -> lost(peer);
      case Request.ConnectionLost() -> connectionLost();
    }
  }

  private void askLeader(MemberId leader, LeaseRequest request) {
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
      leaderTerm = Optional.of(new LeaderTerm(core, this::give, this::readAsLeader, leaseTiming));
    }
    return leaderTerm;
  }

  private void readAsLeader(Request.Reader reader) {
    long patience = leaseTiming.electionMillis() * LeaseTiming.NANOS_PER_MILLI;
    requests.read(new Request.Read(clock.nanos() + patience, reader));
  }

  /** Begins, if there is something to hand over and somebody to take it. */
  private void handOver(Request.HandOver order) {
    if (!leads() || core.membership().voters().equals(List.of(core.self()))) {
      order.ended().run();
      return;
    }
    handOvers.add(order);
    step(new Input.TransferLeadership(order.to()));
  }

  private void endHandOvers(Predicate<Request.HandOver> over) {
    handOvers.stream().filter(over).forEach(order -> order.ended().run());
    handOvers.removeIf(over);
  }

  /** Some connection broke: is the leader still there? */
  private void connectionLost() {
    if (!core.leader().isNone() && !leads()) {
      acquaintances.greet(core.leader());
      step(new Input.LeaderSuspected());
    }
  }

  /** What was on its way to this peer may be lost. */
  private void lost(MemberId peer) {
    step(new Input.PeerUnreachable(peer));
  }

  /** From another member; nothing of it is checked yet. What is not to be believed is dropped. */
  public void received(PeerEnvelope envelope) {
    if (envelope.message() instanceof LeaseRequest request) {
      if (directory.accept(PeerLane.MEMBER, envelope)) {
        MemberId from = envelope.origin().member();
        leading().ifPresent(term -> term.leases().serve(request, response -> send(from, response)));
      }
    } else if (envelope.message() instanceof LeaseResponse response) {
      if (directory.accept(PeerLane.MEMBER, envelope)) {
        leases.received(response);
      }
    } else if (!(envelope.message() instanceof PeerMessage.Raft raft)) {
      acquaintances.received(envelope, core.leader());
    } else if (directory.accept(PeerLane.MEMBER, envelope)) {
      if (!raft.knownPeers().isEmpty()) {
        acquaintances.heard(raft.knownPeers());
      }
      step(new Input.PeerMessage(envelope.origin().member(), raft.message()));
    }
  }

  /**
   * The same for what came on {@link PeerLane#BULK}.
   *
   * @return false if it was only a piece, or a sign of life, so that there is nothing to flush
   * @throws MalformedData if it was the last piece of something that is no message
   */
  public boolean receivedBulk(PeerEnvelope envelope) {
    if (!directory.accept(PeerLane.BULK, envelope)) {
      return false;
    }
    Optional<RaftMessage> whole = bulk.add(envelope);
    whole.ifPresent(message -> step(new Input.PeerMessage(envelope.origin().member(), message)));
    return whole.isPresent();
  }

  /** See {@link Acquaintances.Effects#save}. */
  public void pinsSaved(boolean durable) {
    acquaintances.saved(durable);
  }

  /**
   * See {@link MemberPort#append}.
   *
   * @param durableSeq highest sequence number of the journal whose sync is confirmed
   */
  public void persisted(long durableSeq) {
    directory.persisted(durableSeq);
    step(new Input.Persisted());
  }

  /** See {@link MemberPort#save}. */
  public void saved(long sizeBytes) {
    step(new Input.SnapshotSaved(snapshots.ended(), sizeBytes));
  }

  /** See {@link MemberPort#save}. */
  public void notSaved() {
    snapshots.ended();
    step(new Input.SnapshotFailed());
  }

  /** A snapshot from another member is on disk and checked. */
  public void snapshotReceived(SnapshotOffer offer) {
    step(new Input.SnapshotReceived(offer.meta(), offer.sizeBytes()));
  }

  /** A peer fetches a part of a snapshot. */
  public void fetched(MemberId by) {
    snapshots.fetched(by);
  }

  /**
   * See {@link MemberPort#find}.
   *
   * @param offer empty if it is gone, or damaged
   */
  public void found(Optional<SnapshotOffer> offer, MemberId to) {
    snapshots.found(offer, to);
    if (offer.isEmpty()) {
      step(new Input.SnapshotGone(to));
    }
  }

  /** The published tree has applied exactly up to {@code position}. */
  public void applied(KeySpace tree, LogPosition position) {
    applied = new Applied(tree, position);
    step(new Input.Applied(position.index()));
    followCluster();
    requests.applied(tree);
    introduce();
    expire(); // one Sync ends so many keys and no more: the rest follow at once
    leading().ifPresent(term -> term.advance(applied));
  }

  private void introduce() {
    own.introduce(applied, leads(), clock.nanos())
        .ifPresent(proposal -> requests.propose(proposal, applied.tree()));
  }

  /** TTLs may have run out, or the log has to tell the time: see {@link KeySpace#wantsSync}. */
  public void expire() {
    tellTime();
    if (leads()) {
      own.sync(applied, core.now().clusterTime(), clock.nanos())
          .ifPresent(proposal -> requests.propose(proposal, applied.tree()));
    }
  }

  private boolean leads() {
    return core.role() == Role.LEADER;
  }

  /** The timer fired. */
  public void tick() {
    tellTime();
    if (clock.takeTick()) {
      give(new Input.Tick());
    }
    long now = clock.nanos();
    boolean hasSpace = port.diskHasSpace();
    step(new Input.DiskSpace(hasSpace));
    if (!hasSpace) {
      requests.lackSpace(core.lastPosition().index());
    }
    requests.expire(now);
    leases.tick(applied.tree(), now);
    leading().ifPresent(term -> term.advance(applied));
    introduce();
    endHandOvers(order -> now - order.deadlineNanos() >= 0);
    note(now);
    if (greetings.isOver(now)) {
      acquaintances.tick();
    }
    if (heartbeats.isOver(now)) {
      onHeartbeatInterval();
    }
  }

  private void note(long now) {
    long commit = core.durableCommit();
    if (commit != notedCommit && notes.isOver(now)) {
      notedCommit = commit;
      port.note(commit);
    }
  }

  private void onHeartbeatInterval() {
    requests.retry();
    followCluster();
    if (leads()) {
      core.peers().forEach(this::remember);
      applied.tree().members().stream()
          .filter(each -> inForce.isLearner(each.id()) && !each.clientUrls().isEmpty())
          .map(ClusterMember::id)
          .forEach(each -> step(new Input.MemberPublished(each)));
    }
  }

  /** What a peer is known to have on disk can be held against its data dir. */
  private void remember(PeerProgress progress) {
    long known = Math.min(progress.matchIndex(), core.commitIndex());
    directory
        .peer(progress.peer())
        .filter(_ -> known > 0)
        .ifPresent(peer -> acquaintances.committed(progress.peer(), peer.boot(), known));
  }

  /** Whom to greet and whom to send away; only removals that the tree shows are committed. */
  private void followCluster() {
    Set<MemberId> gone = applied.tree().membership().removed();
    if (core.membership() != inForce || !gone.equals(removed)) {
      if (gone.contains(core.self()) && !removed.contains(core.self())) {
        port.removed();
      }
      inForce = core.membership();
      removed = gone;
      acquaintances.configured(inForce, gone);
    }
    acquaintances.joined(core.bootstrapHash());
  }

  /**
   * Steps the core. It hears what time it is before anything else, so that an entry's stamp is
   * right to the millisecond; and of a tick that is late, or a leader that was paused would answer
   * for a term that others have long left.
   */
  private void step(Input input) {
    tellTime();
    if (clock.takeLateTick()) {
      give(new Input.Tick());
    }
    give(input);
  }

  private void tellTime() {
    clock.passed().ifPresent(this::give);
  }

  private void give(Input input) {
    stepped = true;
    core.step(input);
    port.stepped(input, core);
  }

  /** Carries out what the core wants, and answers the reads that can be answered. */
  public void flush() {
    do {
      requests.attempt(this::step);
      tellTime();
      List<Effect> effects = core.drain();
      port.drained(effects, core);
      stepped = false;
      effects.forEach(this::carryOut);
    } while (stepped);
    requests.answerReads(applied);
  }

  private void carryOut(Effect effect) {
    switch (effect) {
      case Effect.Persist(JournalEvent event) -> port.append(event);
      case Effect.Send(MemberId to, RaftMessage message) -> port.send(to, message);
      case Effect.Apply(List<LogEntry> entries) -> port.apply(requests.attachReplies(entries));
      case Effect.RoleChanged change -> onRoleChanged(change);
      case Effect.MembershipChanged _ -> followCluster();
      case Effect.ReadConfirmed confirmed -> requests.confirmed(confirmed);
      case Effect.ProposalRefused refused -> requests.refused(refused);
      case Effect.TakeSnapshot() -> {
        if (!snapshots.take(applied)) {
          step(new Input.SnapshotFailed());
        }
      }
      case Effect.InstallSnapshot(SnapshotMeta meta) -> install(meta);
      case Effect.DropSnapshot(SnapshotMeta meta) -> port.discard(meta);
      case Effect.OfferSnapshot(MemberId peer, SnapshotMeta meta) -> snapshots.offer(meta, peer);
    }
  }

  private void install(SnapshotMeta meta) {
    port.replace(port.arrived(meta).withHistory(history), meta.position());
    port.discard(meta);
    requests.snapshotInstalled();
  }

  private void onRoleChanged(Effect.RoleChanged change) {
    requests.roleChanged(change);
    leases.roleChanged(change);
    stepped = true; // what was held can be tried now
    if (change.role() != Role.LEADER) {
      endHandOvers(_ -> !change.leader().isNone());
    }
  }

  /** However the member ends, nobody is left waiting for it. Nothing may be called afterwards. */
  public void stop() {
    requests.abandon();
    leases.abandon();
    endHandOvers(_ -> true);
  }

  /** For reading only. */
  public RaftCore core() {
    return core;
  }

  /** What the key space has told last. */
  public Applied applied() {
    return applied;
  }

  /** The member has introduced itself and the versions of the cluster are decided. */
  public boolean isReady() {
    return own.isIntroduced(applied.tree()) && !isFounding();
  }

  /** The cluster is new, and waits for a quorum of its founders before it takes v3 commands. */
  public boolean isFounding() {
    return applied.tree().isFounding(CommandCodec.VERSION);
  }

  /** Cluster time as far as this member knows. */
  public ClusterNow now() {
    return clock.now(core.now(), !core.leader().isNone());
  }
}
