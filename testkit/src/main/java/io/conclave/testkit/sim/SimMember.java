package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.loop.Clocks;
import io.conclave.member.loop.FitnessTable;
import io.conclave.member.loop.HandOver;
import io.conclave.member.loop.MemberIdentity;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.loop.MemberPort;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.Origin;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Proposal;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.Role;
import io.conclave.raft.core.SnapshotMeta;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * One boot of a simulated member: runs the real {@link MemberLoop} in virtual time. The loop is
 * flushed after a short delay, so that several inputs share a flush.
 */
final class SimMember implements MemberPort {
  private static final long FIND_MICROS_MAX = 100_000;

  private static final long PATIENCE_MICROS = 3_000_000;
  private static final long PROPOSAL_BYTES_MAX = 4 << 20;

  private final SimHost host;
  private final SimCluster cluster;
  private final ProcessScheduler life;
  private final SimJournal journal;
  private final SimKeySpace keySpace;
  private final SimWatches watches;
  private final PeerDirectory directory;
  private final SimPeers peers;
  private final Optional<SimRepair> repair;
  private final MemberLoop loop;

  /** The unique commands that were proposed to the core, for counting repeated proposals. */
  private final Set<Bytes> attempted = new HashSet<>();

  /** Index of the last entry that was handed to the journal. */
  private long lastWritten;

  private Map<MemberId, AlarmReport> knownAlarms = Map.of();
  private long ticks;
  private long reportedCommit;
  private int readsWaiting;
  private int readsAwaited;
  private int readIndexRequests;
  private long lastAskedTerm;
  private boolean flushQueued;

  /**
   * Starts a process on the host's disk.
   *
   * @throws io.conclave.raft.core.JournalDamage if the disk has lost data
   */
  SimMember(SimHost host, SimCluster cluster, ProcessScheduler life) {
    this.host = host;
    this.cluster = cluster;
    this.life = life;
    SplittableRandom random = cluster.random;
    this.journal = new SimJournal(host.disk(), host.quality, life, random, cluster.tally);
    SimJournal.Recovered recovered = journal.recover(cluster.emptyTree());
    count(recovered.state());
    cluster.syncs.synced(host.id, recovered.state().entries());
    Boot boot = new Boot(host.disk().begin(), random.nextLong());
    this.keySpace =
        new SimKeySpace(cluster.clock, life, random, host.applying, recovered.tree(), this);
    this.watches =
        new SimWatches(life, cluster.watchRandom.split(), keySpace.tree(), cluster.changes);
    this.directory =
        new PeerDirectory(
            new Origin(SimCluster.ID, host.id, host.disk().incarnation, boot, recovered.lastSeq()));
    this.peers = new SimPeers(host, life, directory, this);
    this.repair =
        cluster.plan.trial().map(unused -> new SimRepair(host, life, directory, keySpace));
    this.loop =
        new MemberLoop(
            settings(host.id, cluster),
            directory,
            new MemberLoop.Start(
                recovered.state(), keySpace.tree(), host.disk().pins(), host.address(), 0),
            new Clocks(() -> cluster.clock.nowMicros() * 1000, host::wallMillis),
            this,
            peers,
            new SplittableRandom(random.nextLong()));
  }

  private static MemberLoop.Settings settings(MemberId id, SimCluster cluster) {
    RunPlan.Pace pace = cluster.plan.pace();
    return new MemberLoop.Settings(
        new MemberIdentity(
            id, SimCluster.ID, "m" + id, List.of("http://client-" + id), VersionPolicy.DEFAULT),
        cluster.plan.options(),
        PROPOSAL_BYTES_MAX,
        cluster.plan.history(),
        cluster.compaction.policyOf(id),
        new MemberLoop.Intervals(
            pace.tickMicros() * 1000,
            pace.greetingMicros() * 1000,
            pace.noteMicros() * 1000,
            PATIENCE_MICROS * 1000));
  }

  private void count(RecoveredState state) {
    if (state.snapshot().isPresent()) {
      host.count(CountedEvent.RECOVERED_SNAPSHOT);
      long covered = state.snapshot().get().position().index();
      boolean changes =
          state.entries().stream()
              .filter(entry -> entry.index() > covered)
              .anyMatch(entry -> entry.payload() instanceof Payload.Reconfigure);
      if (changes) {
        host.count(CountedEvent.RECOVERED_CHANGE);
      }
    }
  }

  /** Checks the recovered state and starts the ticks. */
  void begin() {
    lastWritten = core().lastPosition().index();
    host.trace("starts with " + core().lastPosition() + " in term " + core().term());
    expectSameTree(keySpace.position(), keySpace.tree());
    if (host.isSound()) {
      cluster.promises.recovered(host.id, core().term(), core().lastPosition());
    }
    every((long) (cluster.plan.pace().tickMicros() * host.tickDrift), this::onTick);
    flushSoon();
  }

  private void expectSameTree(LogPosition position, KeySpace tree) {
    if (host.mayCheckValues()) {
      cluster.checker.restored(host.id, position, tree);
    }
  }

  private void every(long micros, Runnable action) {
    life.after(
        micros,
        () -> {
          action.run();
          every(micros, action);
        });
  }

  private void onTick() {
    if (++ticks % cluster.plan.options().timing().heartbeatTicks() == 0) {
      checkReadIndexRequests();
    }
    deliver(MemberLoop::tick);
    deliver(MemberLoop::expire);
  }

  private void checkReadIndexRequests() {
    SafetyChecker.check(
        readIndexRequests <= 2 * readsAwaited + 2,
        "%s asks %d times for an index, but only %d reads wait",
        host.id,
        readIndexRequests,
        readsAwaited);
    readIndexRequests = 0;
    readsAwaited = readsWaiting;
  }

  /** Passes an input to the loop and schedules a flush. */
  void deliver(Consumer<MemberLoop> input) {
    input.accept(loop);
    flushSoon();
  }

  void receivedBulk(PeerEnvelope envelope) {
    if (loop.receivedBulk(envelope)) {
      flushSoon();
    }
  }

  private void flushSoon() {
    if (!flushQueued) {
      flushQueued = true;
      life.after(cluster.random.nextInt(500), this::flush);
    }
  }

  private void flush() {
    flushQueued = false;
    loop.flush();
    SafetyChecker.check(core().commitIndex() >= reportedCommit, "%s: commit goes back", host.id);
    reportedCommit = core().commitIndex();
    expectDurable(core().durableCommit());
    SafetyChecker.check(
        !loop.isReady() || keySpace.tree().commandVersion() == CommandCodec.VERSION,
        "%s is ready, but takes no command of v3",
        host.id);
  }

  private void expectDurable(long index) {
    SafetyChecker.check(
        index <= journal.lastSyncedIndex(),
        "%s treats entry %d as durable, but its journal is synced up to %d",
        host.id,
        index,
        journal.lastSyncedIndex());
  }

  /** Submits a request to the member. */
  void submit(Request request) {
    deliver(member -> member.take(request instanceof Request.Read read ? counted(read) : request));
  }

  /** Submits a request, or drops it if the process is paused. */
  void submitUnlessPaused(Request request) {
    if (!life.isPaused()) {
      submit(request);
    }
  }

  private Request counted(Request.Read read) {
    readsWaiting++;
    readsAwaited++;
    Request.Reader counting =
        new Request.Reader() {
          @Override
          public void applied(KeySpace tree, LogPosition position) {
            readsWaiting--;
            host.count(CountedEvent.READ_SERVED);
            read.reader().applied(tree, position);
          }

          @Override
          public void failed(Failure why) {
            readsWaiting--;
            read.reader().failed(why);
          }
        };
    return new Request.Read(read.deadlineNanos(), counting);
  }

  /** Receives an encoded envelope from the network. */
  void arrived(SimNetwork.Channel channel, Bytes envelope) {
    switch (channel) {
      case GREETINGS, MEMBER, BULK -> peers.arrived(channel, envelope);
      case SNAPSHOT_SENDER, SNAPSHOT_RECEIVER ->
          host.onDataDisk(() -> peers.arrived(channel, envelope));
      case VALUES -> host.onDataDisk(() -> repair.orElseThrow().arrived(envelope));
    }
  }

  void synced(long seq, JournalEvent event) {
    if (event instanceof JournalEvent.Appended appended) {
      cluster.syncs.synced(host.id, appended.entries());
    }
    deliver(member -> member.persisted(seq));
  }

  /** Whether the published tree has entries that a power loss may take from the journal. */
  boolean isAhead() {
    return keySpace.position().index() > journal.lastSyncedIndex();
  }

  /** Crashes the process after a failed write or sync. */
  void diskFailed() {
    host.crash(false);
  }

  /** Fails all outstanding requests with an unknown outcome, after the process has died. */
  void abandon() {
    loop.stop();
  }

  RaftCore core() {
    return loop.core();
  }

  SimKeySpace keySpace() {
    return keySpace;
  }

  void published(KeySpace tree) {
    if (isAhead()) {
      host.count(CountedEvent.APPLIED_AHEAD);
      cluster.targetedFaults.appliedAhead(host);
    }
    if (cluster.plan.trial().isEmpty()) { // trials have no watchers
      cluster.changes.applied(tree);
      watches.publish(tree);
    }
  }

  SimWatches watches() {
    return watches;
  }

  /** Whether this boot is still running. */
  boolean isRunning() {
    return host.isUp() && host.member() == this;
  }

  PeerDirectory directory() {
    return directory;
  }

  @Override
  public void append(JournalEvent event) {
    SafetyChecker.check(
        event.hardState().term() == core().term(),
        "%s is in term %d, but writes %s",
        host.id,
        core().term(),
        event.hardState());
    journal.append(event, this);
  }

  @Override
  public void save(Snapshot snapshot) {
    host.values().ifPresent(unused -> ValueChecks.expectReadable(host, snapshot.tree()));
    expectSameTree(snapshot.meta().position(), snapshot.tree());
    cluster.syncs.saves(host.id, snapshot.meta().position());
    journal.save(snapshot, host, this);
  }

  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    return host.disk().snapshots.receivedTree(meta);
  }

  @Override
  public void discard(SnapshotMeta arrived) {
    host.disk().snapshots.discard(arrived);
  }

  @Override
  public void backlog(Effect.OnBacklog task) {
    host.disk()
        .snapshots
        .backlog()
        .carryOut(task)
        .ifPresent(result ->
            life.after(
                cluster.random.nextInt(2000), () -> deliver(member -> member.backlogRead(result))));
  }

  /** Looks up a snapshot file. Sometimes this outlasts the offer's timeout, as on a slow disk. */
  @Override
  public void findSnapshot(SnapshotMeta saved, MemberId to) {
    boolean slow = cluster.random.nextInt(20) == 0;
    life.after(
        cluster.random.nextLong((slow ? 20 : 1) * FIND_MICROS_MAX),
        () -> host.onDataDisk(() -> deliver(member -> member.snapshotFound(offerOf(saved), to))));
  }

  private Optional<SnapshotOffer> offerOf(SnapshotMeta saved) {
    try {
      return host.disk().snapshots.offer(saved);
    } catch (UnreadableValue damaged) {
      SafetyChecker.check(!host.mayCheckValues(), "%s: %s", host.id, damaged.getMessage());
      return Optional.empty();
    }
  }

  @Override
  public boolean wantsSnapshot(KeySpace tree) {
    boolean wants =
        host.values().filter(values -> values.log.wantsSnapshot(tree.storedBytes())).isPresent();
    if (wants) {
      host.count(CountedEvent.SNAPSHOT_WANTED);
    }
    return wants;
  }

  @Override
  public void noteCommit(long commit) {
    expectDurable(commit);
    journal.note(commit);
  }

  @Override
  public boolean diskHasSpace() {
    return host.diskHasSpace();
  }

  @Override
  public long diskSpareBytes() {
    return host.volume
        .map(SimVolume::spareBytes)
        .orElseGet(() -> cluster.compaction.diskSpareBytesOf(host.id));
  }

  @Override
  public Optional<AlarmReport> ownAlarms() {
    return host.alarms;
  }

  @Override
  public void peerAlarms(Map<MemberId, AlarmReport> reports) {
    knownAlarms = reports;
  }

  @Override
  public Optional<Fitness.Link> linkTo(MemberId peer) {
    return peers
        .addressOf(peer)
        .flatMap(to ->
            cluster.network.observe(host.address(), to, 5 * cluster.plan.pace().greetingMicros()));
  }

  @Override
  public long deliveriesTo(MemberId peer) {
    return peers
        .addressOf(peer)
        .map(to -> cluster.network.deliveries(host.address(), to))
        .orElse(0L);
  }

  FitnessTable fitness() {
    return loop.fitness();
  }

  Map<MemberId, AlarmReport> knownAlarms() {
    return knownAlarms;
  }

  @Override
  public void handsOver(HandOver decision) {
    host.trace(decision);
    host.count(CountedEvent.SLOW_LEADER_YIELDED);
  }

  @Override
  public void compacting(CompactionPolicy.Due due) {
    cluster.compaction.checkProposal(loop.applied().tree(), cluster.diskWasFull);
    host.count(
        due.reason() == CompactionPolicy.Reason.RETENTION
            ? CountedEvent.COMPACTED_BY_AGE
            : CountedEvent.COMPACTED_FOR_SPACE);
  }

  @Override
  public void apply(List<Attached<Proposer>> entries) {
    entries.forEach(attached -> cluster.syncs.applies(host.id, attached.entry()));
    keySpace.send(tree -> cluster.applied(host, tree, entries));
  }

  @Override
  public void replace(KeySpace tree, LogPosition position) {
    host.values().ifPresent(unused -> ValueChecks.expectReadable(host, tree));
    expectSameTree(position, tree);
    keySpace.send(applied -> {
      applied.replace(tree, position);
      watches.snapshotFollows();
    });
  }

  @Override
  public void send(MemberId to, RaftMessage message) {
    if (message instanceof RaftMessage.ReadIndexRequest request) {
      // Each new leader must be asked again, however few reads wait.
      if (request.term() == lastAskedTerm) {
        readIndexRequests++;
      }
      lastAskedTerm = request.term();
    } else if (message instanceof RaftMessage.AppendEntriesResponse response) {
      expectDurable(response.matchIndex());
    }
    cluster.standbys.sends(host.id, to, message);
    directory.send(to, message);
  }

  @Override
  public void removed() {
    cluster.clock.after(cluster.random.nextLong(2000), host::removed);
  }

  @Override
  public void stepped(Input input, RaftCore core) {
    switch (input) {
      case Input.PeerMessage(MemberId from, RaftMessage message) ->
          cluster.promises.accepted(from, host.id, message);
      case Input.Propose(long unused, Proposal(var unused2, Proposal.Command(Bytes command)))
          when cluster.checker.isUnique(command) -> {
        if (!attempted.add(command)) {
          host.count(CountedEvent.PROPOSAL_REPEATED);
        }
      }
      case Input.SnapshotGone unused -> host.count(CountedEvent.SNAPSHOT_GONE);
      default -> {}
    }
    reportAppended(core);
    cluster.syncs.commits(core);
  }

  private void reportAppended(RaftCore core) {
    if (core.role() == Role.LEADER && core.lastPosition().term() == core.term()) {
      cluster.checker.appends(core.lastPosition(), cluster.clock.nowMillis());
    }
  }

  @Override
  public void drained(List<Effect> effects, RaftCore core) {
    reportAppended(core);
    cluster.syncs.commits(core);
    for (Effect effect : effects) {
      host.trace(effect);
      switch (effect) {
        case Effect.Persist(JournalEvent.Appended appended) -> appends(appended);
        case Effect.Persist(JournalEvent.Restored(var hardState, SnapshotMeta meta)) -> {
          lastWritten = meta.position().index();
          cluster.promises.overwrites(
              host.id, Math.max(hardState.term(), meta.position().term()), lastWritten);
        }
        case Effect.DropSnapshot unused -> host.count(CountedEvent.SNAPSHOT_STALE);
        case Effect.RoleChanged change when change.role() == Role.LEADER -> leads(change.term());
        default -> {}
      }
      cluster.targetedFaults.onEffect(host, effect);
    }
  }

  private void appends(JournalEvent.Appended appended) {
    cluster.checker.writes(host.id, appended);
    appended.entries().forEach(cluster.standbys::writes);
    appended.entries().forEach(entry -> cluster.reconfigurations.writes(core(), entry));
    long last = appended.entries().getLast().index();
    if (appended.before().index() < lastWritten) {
      host.count(CountedEvent.TAIL_OVERWRITTEN);
      cluster.targetedFaults.overwrites(host);
      cluster.promises.overwrites(host.id, appended.hardState().term(), last);
    }
    lastWritten = last;
  }

  private void leads(long term) {
    cluster.checker.leads(host.id, term);
    cluster.leaseRules.ifPresent(rules -> rules.elected(term));
    host.count(CountedEvent.LEADER_ELECTED);
    if (cluster.promises.wasTransferredTo(host.id, term)) {
      host.count(CountedEvent.LEADERSHIP_HANDED_OVER);
    }
  }

  @Override
  public boolean backlogHasRoom(KeySpace tree) {
    return true;
  }

  @Override
  public boolean takeJournalProgress() {
    return false;
  }

  @Override
  public AgreementPort agreement() {
    return new NoAgreement();
  }
}
