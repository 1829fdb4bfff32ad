package io.conclave.member;

import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.ExpiryScheduler;
import io.conclave.keyspace.KeySpaceActor;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.MemberLoop;
import io.conclave.member.loop.MemberPort;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.PeerDirectory;
import io.conclave.member.peer.PeerEnvelope;
import io.conclave.member.peer.PeerLane;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.PeerTransport;
import io.conclave.member.peer.SnapshotTransferActor;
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
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Runs a {@link MemberLoop} in an actor. It provides the mailbox, the timer and the {@link
 * MemberPort}, and makes no decisions.
 *
 * <p>It accepts messages from the other actors of the subtree, and {@link PeerEnvelope}, which is
 * the only one that can arrive over the network.
 */
final class RaftMember extends AbstractMatchingBehavior<Object> implements MemberPort {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  /**
   * Maximum entries in one message to the key space, which shares its thread; about a millisecond
   * of work.
   */
  private static final int APPLY_BATCH_MAX = 256;

  private final Environment environment;
  private final MemberSetup setup;
  private final ActorRef<Object> self;
  private final MemberAccess.Session session;
  private final Leadership leadership;
  private final MemberLoop loop;
  private final ViewPublisher view;
  private boolean begun;
  private long tickedNanos = System.nanoTime();
  private boolean flushQueued;

  /**
   * The collaborators of one start of the member.
   *
   * @param keySpace the key space actor, which starts from the recovered snapshot
   * @param files the executor for blocking file operations
   * @param directory the links to the peers, for this boot
   */
  record Environment(
      MemberSetup setup,
      JournalFactory journals,
      ActorRef<Journal.Command> journal,
      ActorRef<KeySpaceActor.Command> keySpace,
      Executor files,
      PeerDirectory directory,
      ActorRef<RaftSupervisor.Command> supervisor) {}

  /** Fails all pending requests and stops the member; sent by the supervisor. */
  enum Stop {
    NOW
  }

  private enum Wakeup {
    TICK,
    /** Flushes the loop, after all messages that are already in the mailbox. */
    FLUSH,
    /** Requests are queued in {@link MemberAccess}. */
    REQUESTS
  }

  private record OfferRead(Optional<SnapshotOffer> offer, MemberId to) {}

  /** An envelope that arrived on {@link PeerLane#BULK}. */
  record Bulk(PeerEnvelope envelope) {}

  private RaftMember(
      ActorContext<Object> context, Environment environment, RecoveryOutcome.Run start) {
    super(context);
    this.environment = environment;
    this.setup = environment.setup();
    this.self = context.getSelf();
    this.leadership = new Leadership(context, environment.directory(), setup.published());
    RaftSettings raft = setup.raft();
    this.loop =
        new MemberLoop(
            new MemberLoop.Settings(
                setup.identity(),
                raft.core(),
                raft.pending().proposalBytesMax(),
                setup.keySpace().history(),
                raft.intervals()),
            environment.directory(),
            new MemberLoop.Start(
                start.recovered(),
                start.tree(),
                setup.peers().pins().saved(),
                setup.peers().address()),
            setup.clocks(),
            this,
            new PeerTransport(
                context,
                environment.directory(),
                setup.peers().pins(),
                setup.streams(),
                environment.files(),
                refused -> environment.supervisor().tell(new RaftSupervisor.SelfRefused(refused))),
            setup.random());
    this.begun = loop.core().lastPosition().index() > 0;
    this.view = new ViewPublisher(setup, environment.directory(), loop);
    this.session = setup.access().connect(() -> self.tell(Wakeup.REQUESTS));
    flushSoon();
  }

  static Behavior<Object> create(Environment environment, RecoveryOutcome.Run start) {
    // cleared on use, to free the tree and log
    AtomicReference<RecoveryOutcome.Run> once = new AtomicReference<>(start);
    return Behaviors.withTimers(
        timers ->
            Behaviors.setup(
                context -> {
                  timers.startTimerAtFixedRate(Wakeup.TICK, environment.setup().raft().tick());
                  return new RaftMember(context, environment, once.getAndSet(null));
                }));
  }

  @Override
  public Behavior<Object> onMessage(Object message) {
    switch (message) {
      case Wakeup.FLUSH -> {
        flushQueued = false;
        loop.flush();
        return this;
      }
      case Stop.NOW -> {
        return Behaviors.stopped();
      }
      case Wakeup.TICK -> {
        long now = System.nanoTime();
        if (now - tickedNanos < setup.raft().tick().toNanos() / 2) {
          return this; // skips the burst of timer messages after a pause
        }
        tickedNanos = now;
        loop.tick();
        setup.published().now().set(loop.now());
      }
      case Wakeup.REQUESTS -> session.takeAll(loop::take);
      case Request request -> loop.take(request);
      case PeerEnvelope envelope -> loop.received(envelope);
      case Bulk(PeerEnvelope envelope) -> {
        if (!onBulk(envelope)) {
          return this;
        }
      }
      case Journal.Reply reply -> onJournal(reply);
      case KeySpaceActor.Applied(KeySpace tree, LogPosition position) ->
          loop.applied(tree, position);
      case ExpiryScheduler.SyncDue.NOW -> loop.expire();
      case SnapshotOffer complete -> loop.snapshotReceived(complete);
      case SnapshotTransferActor.Fetched(MemberId by) -> loop.snapshotChunkFetched(by);
      case OfferRead(Optional<SnapshotOffer> offer, MemberId to) -> loop.snapshotFound(offer, to);
      case PeerTransport.PinsSaved(boolean durable) -> loop.pinsSaved(durable);
      case LaterVersion outdated -> throw outdated; // unreadable data must not reach the log
      default -> {
        return Behaviors.unhandled();
      }
    }
    flushSoon();
    return this;
  }

  /**
   * Queues a flush behind the messages in the mailbox, so that they share one journal event and one
   * sync.
   */
  private void flushSoon() {
    if (!flushQueued) {
      flushQueued = true;
      self.tell(Wakeup.FLUSH);
    }
  }

  private boolean onBulk(PeerEnvelope envelope) {
    try {
      return loop.receivedBulk(envelope);
    } catch (MalformedData malformed) {
      LOG.atWarn()
          .addKeyValue("peer", envelope.origin().member())
          .addKeyValue("reason", malformed.getMessage())
          .log("dropped a large message");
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
      case Journal.Recovered _ ->
          throw new IllegalStateException("the journal has started again without its member");
    }
  }

  /** Fails all pending requests when the actor stops, for whatever reason. */
  @Override
  public Behavior<Object> onSignal(Signal signal) {
    if (signal instanceof PostStop) {
      setup.access().disconnect(new Failure.Stopped());
      view.stopped();
      loop.stop();
    }
    return this;
  }

  @Override
  public void append(JournalEvent event) {
    environment.journal().tell(new Journal.Append(event, self.narrow()));
  }

  @Override
  public void save(Snapshot snapshot) {
    environment.journal().tell(new Journal.SaveSnapshot(snapshot, self.narrow()));
  }

  @Override
  public void noteCommit(long commit) {
    environment.journal().tell(new Journal.Note(commit));
  }

  @Override
  public boolean diskHasSpace() {
    return environment.journals().hasSpace();
  }

  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    return environment.journals().snapshots().receivedTree(meta);
  }

  @Override
  public void discard(SnapshotMeta arrived) {
    environment
        .files()
        .execute(
            () -> {
              try {
                environment.journals().snapshots().discard(arrived);
              } catch (IOException failed) {
                log(LOG.atWarn(), arrived.position())
                    .setCause(failed)
                    .log("a received snapshot can't be deleted");
              }
            });
  }

  @Override
  public void findSnapshot(SnapshotMeta saved, MemberId to) {
    environment.files().execute(() -> self.tell(new OfferRead(readOffer(saved), to)));
  }

  private Optional<SnapshotOffer> readOffer(SnapshotMeta saved) {
    try {
      return environment.journals().snapshots().offer(saved);
    } catch (IOException failed) {
      log(LOG.atWarn(), saved.position()).setCause(failed).log("a snapshot can't be offered");
      return Optional.empty();
    }
  }

  @Override
  public void apply(List<Attached<Proposer>> entries) {
    for (int from = 0; from < entries.size(); from += APPLY_BATCH_MAX) {
      int to = Math.min(from + APPLY_BATCH_MAX, entries.size());
      environment
          .keySpace()
          .tell(new KeySpaceActor.Apply(entries.subList(from, to), self.narrow()));
    }
  }

  @Override
  public void replace(KeySpace tree, LogPosition position) {
    log(LOG.atInfo(), position).log("installed a snapshot of the leader");
    environment.keySpace().tell(new KeySpaceActor.Replace(tree, position, self.narrow()));
  }

  @Override
  public void send(MemberId to, RaftMessage message) {
    leadership.send(to, message);
  }

  @Override
  public void removed() {
    environment.supervisor().tell(new RaftSupervisor.SelfRemoved());
  }

  @Override
  public void stepped(Input input, RaftCore core) {
    view.stepped(input, core);
  }

  @Override
  public void drained(List<Effect> effects, RaftCore core) {
    for (Effect effect : effects) {
      if (effect instanceof Effect.RoleChanged || effect instanceof Effect.MembershipChanged) {
        leadership.update(core);
      }
    }
    view.drained(effects, loop);
  }

  private LoggingEventBuilder log(LoggingEventBuilder event, LogPosition position) {
    return event
        .addKeyValue("member", setup.identity().self())
        .addKeyValue("index", position.index());
  }
}
