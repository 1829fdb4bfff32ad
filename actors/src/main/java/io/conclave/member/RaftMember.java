package io.conclave.member;

import io.conclave.base.MalformedData;
import io.conclave.base.MemberUnfit;
import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.loop.HandOver;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.loop.MemberPort;
import io.conclave.member.peer.BacklogStore;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerHandshakes;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.TreeNotLoaded;
import io.conclave.member.peer.link.LinkState;
import io.conclave.metrics.Metrics;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stall;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * The actor that runs a {@link MemberLoop}. Its protocol is {@link MemberCommand}, and its
 * behaviours are the Raft roles: {@link FollowerBehavior}, {@link CandidateBehavior} and {@link
 * LeaderBehavior}. The core decides the role, and the actor switches its behaviour to match before
 * it carries out the next effect.
 *
 * <p>This class holds the state that outlives a role, handles the messages that are common to all
 * roles, and implements the loop's {@link MemberPort} with the other actors of the subtree.
 */
final class RaftMember implements MemberPort {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  /**
   * Maximum entries in one message to the key space, which shares its thread; about a millisecond
   * of work.
   */
  private static final int APPLY_BATCH_MAX = 256;

  private final Environment environment;
  private final MemberSetup setup;
  private final ActorContext<MemberCommand> context;
  private final ActorRef<MemberCommand> self;
  private final ActorRef<Journal.Reply> fromJournal;
  private final ActorRef<KeySpaceActor.Applied> fromKeySpace;
  private final MemberAccess.Session session;
  private final MemberLoop loop;
  private final ViewPublisher view;

  /** The index of the last snapshot that was logged as unreadable. Its offer is repeated often. */
  private final AtomicLong unreadableSnapshot = new AtomicLong();

  private final Map<MemberId, LogPosition> loggedOffers = new HashMap<>();
  private final CompactionLog compactions = new CompactionLog();
  private RoleBehavior behavior;
  private boolean begun;
  private long tickedNanos = System.nanoTime();
  private boolean flushQueued;
  private long journalSyncs;
  private Fitness.Departure loggedDeparture = Fitness.Departure.NONE;
  private long loggedJump;

  /** The commit index at which the member was asked to stop. */
  private OptionalLong stopIndex = OptionalLong.empty();

  private CompletableFuture<Void> lastBacklogTask = CompletableFuture.completedFuture(null);

  /**
   * The collaborators of one start of the member.
   *
   * @param keySpace the key space actor, which starts from the recovered snapshot
   * @param files the executor for blocking file operations
   * @param directory the links to the peers, for this boot
   * @param transport creates the I/O of the handshakes, given the callback that receives whether
   *     saving the pins succeeded
   */
  record Environment(
      MemberSetup setup,
      Metrics metrics,
      JournalFactory journals,
      ActorRef<Journal.Command> journal,
      ActorRef<KeySpaceActor.Command> keySpace,
      Executor files,
      PeerDirectory directory,
      Function<Consumer<Boolean>, PeerHandshakes.Effects> transport,
      ActorRef<RaftSupervisor.Command> supervisor) {}

  private RaftMember(
      ActorContext<MemberCommand> context, Environment environment, RecoveryOutcome.Run start) {
    this.context = context;
    this.environment = environment;
    this.setup = environment.setup();
    this.self = context.getSelf();
    this.fromJournal = context.messageAdapter(Journal.Reply.class, MemberCommand.FromJournal::new);
    this.fromKeySpace =
        context.messageAdapter(KeySpaceActor.Applied.class, MemberCommand.FromKeySpace::new);
    RaftSettings raft = setup.raft();
    this.loop =
        new MemberLoop(
            new MemberLoop.Settings(
                setup.identity(),
                raft.core(),
                raft.pending().proposalBytesMax(),
                setup.keySpace().history(),
                setup.keySpace().compaction(),
                raft.intervals()),
            environment.directory(),
            new MemberLoop.Start(
                start.recovered(),
                start.tree(),
                setup.peers().pins().saved(),
                setup.peers().address(),
                setup.founding().restoreFlags()),
            setup.clocks(),
            this,
            environment
                .transport()
                .apply(durable -> self.tell(new MemberCommand.PinsSaved(durable))),
            setup.random());
    this.begun = loop.core().lastPosition().index() > 0;
    this.view = new ViewPublisher(setup, environment.directory(), loop, start.recovered());
    this.session = setup.access().connect(() -> self.tell(new MemberCommand.RequestsQueued()));
    setup
        .streams()
        .receive(
            environment.directory().origin().boot(),
            PeerLane.MEMBER,
            context.messageAdapter(PeerEnvelope.class, MemberCommand.FromPeer::new));
    this.behavior = RoleBehavior.enter(this, loop.core());
  }

  static Behavior<MemberCommand> create(Environment environment, RecoveryOutcome.Run start) {
    // The reference is cleared on use, so that the first tree and log can be freed.
    AtomicReference<RecoveryOutcome.Run> once = new AtomicReference<>(start);
    return Behaviors.setup(context -> {
      ActorRef<MemberCommand> self = context.getSelf();
      Runnable sendTick = () -> self.tell(new MemberCommand.Tick());
      context.spawn(Ticker.create(environment.setup().raft().tick(), sendTick), "ticker");
      return new RaftMember(context, environment, once.getAndSet(null)).afterInput();
    });
  }

  /** Handles a message that does not depend on the role, and returns the next behaviour. */
  Behavior<MemberCommand> onCommon(MemberCommand.Common command) {
    switch (command) {
      case MemberCommand.Flush() -> {
        flushQueued = false;
        return flush();
      }
      case MemberCommand.Stop() -> stopIndex = OptionalLong.of(loop.core().commitIndex());
      case MemberCommand.Tick() -> {
        long now = System.nanoTime();
        if (now - tickedNanos < setup.raft().tick().toNanos() / 2) {
          setup.published().replication().tickDropped();
          return behavior; // skips the burst of timer messages after a pause
        }
        countIfLate(now - tickedNanos);
        tickedNanos = now;
        loop.tick();
        view.ticked(loop);
        setup.published().now().set(loop.now());
      }
      case MemberCommand.RequestsQueued() -> session.takeAll(loop::take);
      case MemberCommand.FromPeer(PeerEnvelope envelope) -> loop.received(envelope);
      case MemberCommand.BulkFromPeer(PeerEnvelope envelope) -> {
        if (!onBulk(envelope)) {
          return behavior;
        }
      }
      case MemberCommand.FromJournal(Journal.Reply reply) -> onJournal(reply);
      case MemberCommand.FromKeySpace(KeySpaceActor.Applied applied) ->
          loop.applied(applied.tree(), applied.position());
      case MemberCommand.CheckTaskEnded(Runnable callback) -> callback.run();
      case MemberCommand.PinsSaved(boolean durable) -> loop.pinsSaved(durable);
      case MemberCommand.SnapshotReceived(SnapshotOffer offer) -> loop.snapshotReceived(offer);
      case MemberCommand.FromBacklog(Input.BacklogRead result) -> loop.backlogRead(result);
      case MemberCommand.SnapshotFound found -> {
        found.offer().ifPresent(offer -> logOffer(offer, found.to()));
        loop.snapshotFound(found.offer(), found.to());
      }
      // The supervisor ends the process, so that unreadable data does not reach the log.
      case MemberCommand.SnapshotUnusable(MemberUnfit cause) -> throw cause;
    }
    return afterInput();
  }

  private Behavior<MemberCommand> flush() {
    try {
      loop.flush();
      return mayStop() ? Behaviors.stopped() : behavior;
    } catch (TreeNotLoaded installed) {
      environment.supervisor().tell(new RaftSupervisor.Reload());
      return Behaviors.stopped();
    }
  }

  /**
   * A stop waits until the journal has all that the member may have applied, because operators copy
   * and convert the directories of stopped members. It does not wait for a hung disk.
   */
  private boolean mayStop() {
    if (stopIndex.isEmpty()) {
      return false;
    }
    long missing = stopIndex.getAsLong() - loop.core().durableCommit();
    if (missing > 0 && loop.core().stall().equals(Optional.of(Stall.JOURNAL))) {
      LOG.atWarn()
          .addKeyValue("entries", missing)
          .log(
              "the journal hangs and lacks committed entries: for a backup or a conversion, use the"
                  + " data directory of another member");
      return true;
    }
    return missing <= 0;
  }

  /**
   * Queues a flush behind the messages in the mailbox, so that they share one journal event and one
   * sync. Returns the behaviour for the next message.
   */
  Behavior<MemberCommand> afterInput() {
    if (!flushQueued) {
      flushQueued = true;
      self.tell(new MemberCommand.Flush());
    }
    return behavior;
  }

  /** A leader whose timer was delayed this long has not sent its heartbeats in time. */
  private void countIfLate(long nanosSinceTick) {
    long heartbeatNanos =
        setup.raft().tick().toNanos() * setup.raft().core().timing().heartbeatTicks();
    if (nanosSinceTick > 2 * heartbeatNanos && behavior instanceof LeaderBehavior) {
      setup.published().replication().heartbeatLate();
    }
  }

  /** Switches the behaviour if the core has changed its role. */
  private void followRole(RaftCore core) {
    if (!behavior.covers(core.role())) {
      behavior.leave(core);
      behavior = RoleBehavior.enter(this, core);
    }
  }

  private boolean onBulk(PeerEnvelope envelope) {
    try {
      return loop.receivedBulk(envelope);
    } catch (MalformedData malformed) {
      LOG.atWarn()
          .addKeyValue("peer", envelope.origin().member())
          .addKeyValue("reason", malformed.getMessage())
          .log("dropped a malformed large message from a peer");
      return false;
    }
  }

  private void onJournal(Journal.Reply reply) {
    if (!begun) { // a joiner is about to send its first acknowledgement or vote
      setup.founding().formed();
      begun = true;
    }
    switch (reply) {
      case Journal.Appended(long durableSeq) -> loop.persisted(durableSeq);
      case Journal.SnapshotSaved(LogPosition position, long sizeBytes) -> {
        log(LOG.atInfo(), position).addKeyValue("bytes", sizeBytes).log("saved a snapshot");
        loop.snapshotSaved(sizeBytes);
      }
      case Journal.SnapshotFailed(LogPosition position, String reason) -> {
        log(LOG.atWarn(), position).addKeyValue("reason", reason).log("could not save a snapshot");
        loop.snapshotFailed();
      }
      case Journal.Recovered again ->
          throw new IllegalStateException("the journal restarted while its member was running");
    }
  }

  /** Fails all pending requests when the actor stops, for whatever reason. */
  Behavior<MemberCommand> onPostStop() {
    setup.access().disconnect(new Failure.Stopped());
    view.stopped();
    loop.stop();
    return Behaviors.same();
  }

  @Override
  public void append(JournalEvent event) {
    environment.journal().tell(new Journal.Append(event, fromJournal));
  }

  @Override
  public void save(Snapshot snapshot) {
    environment.journal().tell(new Journal.SaveSnapshot(snapshot, fromJournal));
  }

  @Override
  public boolean wantsSnapshot(KeySpace tree) {
    return environment.journals().values().wantsSnapshot(tree.storedBytes());
  }

  @Override
  public void noteCommit(long commit) {
    environment.journal().tell(new Journal.Note(commit));
  }

  @Override
  public boolean takeJournalProgress() {
    long before = journalSyncs;
    journalSyncs = environment.metrics().journalSyncs.get();
    return journalSyncs != before;
  }

  @Override
  public boolean diskHasSpace() {
    return environment.journals().hasSpace();
  }

  @Override
  public boolean backlogHasRoom(KeySpace tree) {
    return diskSpareBytes() >= DiskLimit.workBytes(tree);
  }

  @Override
  public long diskSpareBytes() {
    return environment.journals().spareBytes();
  }

  @Override
  public Optional<AlarmReport> ownAlarms() {
    return setup.published().ownAlarms().get();
  }

  @Override
  public void peerAlarms(Map<MemberId, AlarmReport> reports) {
    setup.published().peerAlarms().set(reports);
  }

  @Override
  public Optional<Fitness.Link> linkTo(MemberId peer) {
    boolean isSilent = setup.published().silent().get().contains(peer);
    if (!isSilent && !setup.published().reachable().get().contains(peer)) {
      return Optional.empty();
    }
    LinkState link = environment.metrics().peers.linkTo(peer.toString());
    return Optional.of(
        new Fitness.Link(
            isSilent ? Fitness.Quality.SILENT : qualityOf(link),
            link.isInterrupted(),
            link.error(),
            link.roundTripMicros()));
  }

  private static Fitness.Quality qualityOf(LinkState link) {
    if (link.isClosed()) {
      return Fitness.Quality.ONE_WAY;
    }
    if (link.dropsLargePackets()) {
      return Fitness.Quality.DROPS_LARGE_PACKETS;
    }
    return link.isLossy() || link.isInterrupted() ? Fitness.Quality.LOSSY : Fitness.Quality.SOUND;
  }

  @Override
  public long deliveriesTo(MemberId peer) {
    return environment.metrics().peers.linkTo(peer.toString()).deliveries();
  }

  @Override
  public void jumpsPast(long index) {
    if (index != loggedJump) {
      loggedJump = index;
      LOG.atWarn()
          .addKeyValue("past", index)
          .log("the revision jumps beyond that of a side that yields, so its clients list again");
    }
  }

  @Override
  public void handsOver(HandOver decision) {
    var departure = new Fitness.Departure(loop.core().term(), decision.reason());
    if (departure.equals(loggedDeparture) && decision.reason() == Fitness.Reason.STORAGE) {
      return; // Such an attempt is repeated at once if it fails.
    }
    loggedDeparture = departure;
    (decision.reason() == Fitness.Reason.STOPPING ? LOG.atInfo() : LOG.atWarn())
        .addKeyValue("successor", decision.successor())
        .addKeyValue("own", decision.own())
        .addKeyValue("theirs", decision.theirs())
        .log("this member hands over its leadership, because " + decision.cause());
  }

  @Override
  public void compacting(CompactionPolicy.Due due) {
    compactions.proposed(due, nanos());
  }

  @Override
  public void compactionWithheld(CompactionPolicy.Due due) {
    compactions.withheld(due, nanos());
  }

  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    return environment.journals().snapshots().receivedTree(meta);
  }

  @Override
  public void discard(SnapshotMeta arrived) {
    environment
        .files()
        .execute(() -> {
          try {
            environment.journals().snapshots().discard(arrived);
          } catch (IOException failed) {
            log(LOG.atWarn(), arrived.position())
                .setCause(failed)
                .log("could not delete a received snapshot");
          }
        });
  }

  @Override
  public void backlog(Effect.OnBacklog task) {
    BacklogStore store = environment.journals().snapshots().backlog();
    lastBacklogTask =
        lastBacklogTask.whenCompleteAsync(
            (done, failure) ->
                store.carryOut(task).map(MemberCommand.FromBacklog::new).ifPresent(self::tell),
            environment.files());
  }

  @Override
  public void findSnapshot(SnapshotMeta saved, MemberId to) {
    // This reads the whole snapshot, which must not keep the threads of the transfers busy.
    Thread.ofPlatform()
        .name("conclave-snapshot-offer")
        .daemon()
        .start(() -> self.tell(new MemberCommand.SnapshotFound(readOffer(saved), to)));
  }

  private void logOffer(SnapshotOffer offer, MemberId to) {
    LogPosition position = offer.meta().position();
    if (!position.equals(loggedOffers.put(to, position))) {
      log(LOG.atInfo(), position)
          .addKeyValue("peer", to)
          .addKeyValue("bytes", offer.sizeBytes())
          .log("starting to send a snapshot");
    }
  }

  private Optional<SnapshotOffer> readOffer(SnapshotMeta saved) {
    try {
      return environment.journals().snapshots().offer(saved);
    } catch (IOException failed) {
      if (unreadableSnapshot.getAndSet(saved.position().index()) != saved.position().index()) {
        log(LOG.atWarn(), saved.position())
            .setCause(failed)
            .log(
                "could not read a snapshot to offer it to a follower, so a newer one will be sent:"
                    + " check the disk");
      }
      return Optional.empty();
    }
  }

  @Override
  public void apply(List<Attached<Proposer>> entries) {
    for (int from = 0; from < entries.size(); from += APPLY_BATCH_MAX) {
      int to = Math.min(from + APPLY_BATCH_MAX, entries.size());
      environment.keySpace().tell(new KeySpaceActor.Apply(entries.subList(from, to), fromKeySpace));
    }
  }

  @Override
  public void replace(KeySpace tree, LogPosition position) {
    log(LOG.atInfo(), position).log("installed a snapshot of the leader");
    environment.keySpace().tell(new KeySpaceActor.Replace(tree, position, fromKeySpace));
  }

  @Override
  public void send(MemberId to, RaftMessage message) {
    behavior.send(to, message);
  }

  @Override
  public AgreementPort agreement() {
    return new AgreementWorker(
        setup,
        environment.metrics(),
        callback -> self.tell(new MemberCommand.CheckTaskEnded(callback)),
        () -> environment.keySpace().tell(KeySpaceActor.EndWatches.NOW));
  }

  @Override
  public void removed() {
    environment.supervisor().tell(new RaftSupervisor.SelfRemoved());
  }

  @Override
  public void stepped(Input input, RaftCore core) {
    followRole(core);
    behavior.stepped(input, core);
    view.stepped(input, core);
  }

  @Override
  public void drained(List<Effect> effects, RaftCore core) {
    followRole(core);
    behavior.drained(effects, core);
    view.drained(effects, loop);
  }

  ActorContext<MemberCommand> context() {
    return context;
  }

  MemberLoop loop() {
    return loop;
  }

  PeerDirectory directory() {
    return environment.directory();
  }

  RaftSettings settings() {
    return setup.raft();
  }

  Publications published() {
    return setup.published();
  }

  /** Reads the member's monotonic clock. */
  long nanos() {
    return setup.clocks().nanos().getAsLong();
  }

  private LoggingEventBuilder log(LoggingEventBuilder event, LogPosition position) {
    return event
        .addKeyValue("member", setup.identity().self())
        .addKeyValue("index", position.index());
  }
}
