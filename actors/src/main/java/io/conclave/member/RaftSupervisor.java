package io.conclave.member;

import io.conclave.base.MalformedData;
import io.conclave.base.MemberUnfit;
import io.conclave.base.UnreadableValue;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.IdentityRefusal;
import io.conclave.member.peer.PeerTransport;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.Repair;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.watch.WatchFeed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Starts the journal, then the {@link RaftSubtree} on the recovered state, and supervises them as a
 * unit. When one of their actors stops, the others are stopped too, and after a backoff all start
 * again from the state on disk. After too many consecutive failures the process ends with {@link
 * ExitCode#RESTARTS_EXHAUSTED}.
 *
 * <p>In a new cluster, the empty journal first gets the bootstrap entry, which is the same on every
 * initial member.
 */
public final class RaftSupervisor extends AbstractMatchingBehavior<RaftSupervisor.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(RaftSupervisor.class);

  private final TimerScheduler<Command> timers;
  private final MemberSetup setup;
  private final WatchFeed feed;
  private final JournalFactory journals;
  private final ExitHandler exit;
  private final AtomicBoolean exiting = new AtomicBoolean();
  private final ActorRef<Journal.Reply> fromJournal;
  private final Set<ActorRef<?>> alive = new HashSet<>();
  private Optional<RaftSubtree> subtree = Optional.empty();
  private Optional<ActorRef<Journal.Command>> journal = Optional.empty();
  private Optional<ActorRef<Stopped>> stopping = Optional.empty();

  /** The state to start with once the entries that found the cluster are on disk. */
  private Optional<RecoveryOutcome.Run> founded = Optional.empty();

  private boolean failed;
  private boolean reloading;
  private int failures;

  /** A message to the supervisor. */
  public sealed interface Command {}

  /**
   * Stops the subtree for good. Pending requests are completed or failed, and new ones are refused.
   * The reply is {@link Stopped}, after all actors have stopped. A leader should first transfer
   * leadership with {@link MemberAccess#handOver}.
   */
  public record Stop(ActorRef<Stopped> replyTo) implements Command {}

  /** The reply to {@link Stop}. */
  public enum Stopped {
    ALL
  }

  private record FromJournal(Journal.Reply reply) implements Command {}

  private enum Timer implements Command {
    START,
    FORGIVE,
    LEAVE
  }

  /** A peer refuses this very process. */
  record SelfRefused(PeerTransport.SelfRefused refusal) implements Command {}

  /** The member has applied its own removal. */
  record SelfRemoved() implements Command {}

  /** The member has installed a snapshot, which can be loaded only in place of its old tree. */
  record Reload() implements Command {}

  private RaftSupervisor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      MemberSetup setup,
      WatchFeed feed,
      JournalFactory journals,
      ExitHandler exit) {
    super(context);
    this.timers = timers;
    this.setup = setup;
    this.feed = feed;
    this.journals = journals;
    this.exit = exit;
    this.fromJournal = context.messageAdapter(Journal.Reply.class, FromJournal::new);
    start();
  }

  /** To be spawned on {@link RaftSettings#DISPATCHER}. */
  public static Behavior<Command> create(
      MemberSetup setup, WatchFeed feed, JournalFactory journals, ExitHandler exit) {
    return Behaviors.withTimers(timers ->
        Behaviors.setup(
            context -> new RaftSupervisor(context, timers, setup, feed, journals, exit)));
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case FromJournal(Journal.Reply reply) -> onJournal(reply);
      case Timer.START -> start();
      case SelfRefused(PeerTransport.SelfRefused refusal) -> onSelfRefused(refusal);
      case SelfRemoved() -> onSelfRemoved();
      case Reload() -> onReload();
      case Timer.LEAVE -> leave();
      case Timer.FORGIVE -> failures = 0;
      case Stop(ActorRef<Stopped> replyTo) -> {
        return onStop(replyTo);
      }
    }
    return this;
  }

  @Override
  public Behavior<Command> onSignal(Signal signal) {
    return signal instanceof Terminated ended ? onEnded(ended) : this;
  }

  private void start() {
    failed = false;
    var classic =
        Adapter.actorOf(
            getContext(),
            journals.create(fromJournal, this::exitOnce).withDispatcher(RaftSettings.DISPATCHER),
            "journal");
    Adapter.watch(getContext(), classic);
    ActorRef<Journal.Command> started = Adapter.toTyped(classic);
    alive.add(started);
    journal = Optional.of(started);
  }

  /**
   * Calls the exit handler at most once, and disables restarts. The journal calls this on its own
   * thread.
   */
  private void exitOnce(ExitCode code, String reason) {
    if (exiting.compareAndSet(false, true)) {
      exit.exit(code, reason);
    }
  }

  /**
   * Handles a reply of the journal. Late replies of a stopped journal arrive before the next one
   * starts, and are ignored.
   */
  private void onJournal(Journal.Reply reply) {
    if (failed || stopping.isPresent()) {
      return;
    }
    switch (reply) {
      case Journal.Recovered recovered when subtree.isEmpty() -> onRecovered(recovered);
      case Journal.Appended(long durableSeq) when subtree.isEmpty() -> {
        RecoveryOutcome.Run next = founded.orElseThrow().at(durableSeq);
        founded = Optional.empty(); // frees its tree and log
        run(next);
      }
      case Journal.Reply unexpected -> {
        log(LOG.atError())
            .addKeyValue("reply", unexpected)
            .log("received an unexpected reply from the journal");
        countRestart("journal: unexpected " + unexpected.getClass().getSimpleName());
        fail();
      }
    }
  }

  private void onRecovered(Journal.Recovered recovered) {
    LogPosition newest = recovered.state().newest();
    if (newest.index() > 0) {
      log(LOG.atInfo())
          .addKeyValue("term", newest.term())
          .addKeyValue("index", newest.index())
          .log("recovered the journal");
    }
    switch (RecoveryOutcome.after(recovered, setup)) {
      case RecoveryOutcome.Run run -> run(run);
      case RecoveryOutcome.WriteFirst(JournalEvent.Appended event, RecoveryOutcome.Run then) -> {
        founded = Optional.of(then);
        journal.orElseThrow().tell(new Journal.Append(event, fromJournal));
      }
      case RecoveryOutcome.Refuse(ExitCode code, String reason) -> exitOnce(code, reason);
    }
  }

  private void run(RecoveryOutcome.Run step) {
    try {
      if (step.begun()) {
        setup.founding().formed();
      }
      run(setup.peers().boots().next(), step);
    } catch (IOException | UncheckedIOException notRecorded) {
      onBootNotRecorded(
          "The start counter can't be written to the data directory: " + notRecorded.getMessage());
    }
  }

  /**
   * Handles a failure to record the boot on disk. A first start is refused; a restart is retried
   * indefinitely, until a full disk has space again.
   */
  private void onBootNotRecorded(String reason) {
    if (failures == 0) {
      exitOnce(ExitCode.START_REFUSED, reason);
    } else {
      log(LOG.atError()).log(reason);
      fail();
      failures = Math.min(failures, setup.raft().restarts().max());
    }
  }

  private void run(Boot boot, RecoveryOutcome.Run step) {
    RaftSubtree started =
        new RaftSubtree(getContext(), setup, feed, journals, journal.orElseThrow(), boot, step);
    for (ActorRef<?> child : started.actors()) {
      alive.add(child);
      getContext().watch(child);
    }
    subtree = Optional.of(started);
    timers.startSingleTimer(Timer.FORGIVE, setup.raft().restarts().resetAfter());
  }

  private void onSelfRefused(PeerTransport.SelfRefused refusal) {
    if (refusal.why() == IdentityRefusal.REMOVED) {
      log(LOG.atWarn()).log(refusal.text());
      leave();
    } else {
      exitOnce(ExitCode.IDENTITY_REFUSED, refusal.text());
    }
  }

  /**
   * Exits after two heartbeat intervals, so that the client that requested the removal gets its
   * response and the leader its acknowledgement.
   */
  private void onSelfRemoved() {
    RaftSettings raft = setup.raft();
    Duration grace = raft.tick().multipliedBy(2L * raft.core().timing().heartbeatTicks());
    timers.startSingleTimer(Timer.LEAVE, grace);
  }

  private void leave() {
    // Start scripts that were written for etcd 3 look for these words.
    exitOnce(
        ExitCode.REMOVED, "Stopping: the member has been permanently removed from the cluster.");
  }

  private Behavior<Command> onStop(ActorRef<Stopped> replyTo) {
    stopping = Optional.of(replyTo);
    timers.cancelAll();
    setup.access().disconnect(new Failure.Stopped());
    stopNext();
    return alive.isEmpty() ? stopped() : this;
  }

  /**
   * Stops the next actor: the member first and the journal last, so that each still handles what
   * its predecessor sent.
   */
  private void stopNext() {
    subtree
        .flatMap(started -> started.actors().stream().filter(alive::contains).findFirst())
        .ifPresentOrElse(
            next -> subtree.orElseThrow().stop(next, getContext()),
            () -> journal.ifPresent(getContext()::stop));
  }

  private Behavior<Command> onEnded(Terminated ended) {
    alive.remove(ended.getRef());
    if (stopping.isPresent()) {
      stopNext();
      return alive.isEmpty() ? stopped() : this;
    }
    if (!failed) {
      unreadable(ended).ifPresent(why -> exitOnce(why.code(), why.reason()));
      if (!exiting.get()) {
        report(ended);
      }
      fail();
    }
    if (alive.isEmpty()) {
      subtree = Optional.empty();
      journal = Optional.empty();
      startAgain();
    }
    return this;
  }

  private void onReload() {
    if (stopping.isEmpty()) {
      log(LOG.atInfo())
          .log(
              "installed a snapshot of the leader that does not fit beside the old data; no keys"
                  + " are served while it loads");
      reloading = true;
      failed = true;
      alive.forEach(getContext()::stop);
    }
  }

  private void fail() {
    failed = true;
    failures++;
    timers.cancel(Timer.FORGIVE);
    alive.forEach(getContext()::stop);
  }

  private void report(Terminated ended) {
    String actor = ended.getRef().path().name();
    LoggingEventBuilder event = log(LOG.atError()).addKeyValue("actor", actor);
    String cause = "stopped";
    if (ended instanceof ChildFailed failure) {
      event = event.setCause(failure.cause());
      cause = failure.cause().toString();
    }
    event.log("a Raft actor has terminated; stopping the other Raft actors");
    countRestart(actor + ": " + cause);
  }

  private void countRestart(String cause) {
    Metrics.of(getContext().getSystem()).repairs.add(Repair.RESTARTED_ACTOR, cause);
  }

  private void startAgain() {
    if (exiting.get()) {
      return;
    }
    RaftSettings.Restarts restarts = setup.raft().restarts();
    if (failures > restarts.max()) {
      exitOnce(
          ExitCode.RESTARTS_EXHAUSTED,
          "The member failed " + failures + " times in a row; see the earlier errors in the log.");
      return;
    }
    setup.access().disconnect(new Failure.NotYet(MemberAccess.STARTING));
    if (reloading) {
      reloading = false;
      setup.published().tree().set(setup.published().tree().get().withoutKeys());
    }
    Duration wait = restarts.backoff(Math.max(1, failures));
    timers.startSingleTimer(Timer.START, wait);
  }

  private LoggingEventBuilder log(LoggingEventBuilder event) {
    return event.addKeyValue("member", setup.identity().self());
  }

  private Behavior<Command> stopped() {
    stopping.orElseThrow().tell(Stopped.ALL);
    return Behaviors.stopped();
  }

  /**
   * Returns the reason to exit if a restart can't help: the log holds a committed entry that this
   * program can't read, or may receive one because the cluster uses a later version. Otherwise
   * empty.
   */
  private static Optional<RecoveryOutcome.Refuse> unreadable(Terminated ended) {
    Throwable cause = ended instanceof ChildFailed failure ? failure.cause() : null;
    return switch (cause) {
      case MemberUnfit unfit ->
          Optional.of(new RecoveryOutcome.Refuse(ExitCode.START_REFUSED, unfit.getMessage()));
      case MalformedData what ->
          Optional.of(
              new RecoveryOutcome.Refuse(
                  ExitCode.DAMAGED_DATA,
                  "The log can't be applied: "
                      + what.getMessage()
                      + ". Use the version of Conclave that wrote it. If you already do, remove the"
                      + " member from its cluster and add it again with an empty data directory."
                      + " Without a quorum of other members, restore a backup."));
      case UnreadableValue value ->
          Optional.of(
              new RecoveryOutcome.Refuse(
                  ExitCode.DAMAGED_DATA,
                  "The log can't be applied, because a transaction compares a value that is"
                      + " damaged: "
                      + value.getMessage()
                      + ". This member can't take writes before it has applied that transaction:"
                      + " remove the member from its cluster and add it again with an empty data"
                      + " directory. Without a quorum of other members, restore a backup."));
      case null, default -> Optional.empty();
    };
  }
}
