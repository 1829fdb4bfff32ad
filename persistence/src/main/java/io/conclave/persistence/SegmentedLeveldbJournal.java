package io.conclave.persistence;

import static io.conclave.base.Require.require;
import static scala.jdk.javaapi.FutureConverters.asScala;

import io.conclave.base.ShortLists;
import io.conclave.metrics.Metrics;
import io.conclave.metrics.Repair;
import io.conclave.persistence.disk.DamagedData;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.disk.NoSpace;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.persistence.journal.EventParts;
import io.conclave.persistence.journal.LeveldbSegment.Event;
import io.conclave.persistence.journal.SegmentedLog;
import io.conclave.persistence.snapshot.HeapRoom;
import io.prometheus.metrics.model.snapshots.Unit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future.State;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.japi.pf.ReceiveBuilder;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.PartialFunction;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;

/**
 * The Pekko Persistence journal plugin, backed by a {@link SegmentedLog}. It serves one persistent
 * actor whose events are byte arrays.
 *
 * <p>A write is one synced batch, executed on the plugin's own thread. It succeeds or fails as a
 * whole, and is never rejected, because a rejection would leave a gap. After a failure nothing more
 * is written, and the process must exit. A write that does not fit on the disk is not started: it
 * is retried until there is space, without blocking other requests.
 */
@SuppressWarnings("this-escape") // non-final only for a test; any actor may call context()
public class SegmentedLeveldbJournal extends AsyncWriteJournal {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentedLeveldbJournal.class);

  /**
   * Idle time after which a seal records that all events are synced. From then on, the next start
   * detects damage to the newest write. It costs one sync, and only when the journal is idle.
   */
  private static final Duration SEAL_AFTER = Duration.ofMillis(20);

  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  private enum Tick {
    SEAL,
    RETRY
  }

  private final ExecutionContext background =
      context().system().dispatchers().lookup("conclave.persistence.segments-dispatcher");
  private final Metrics metrics = Metrics.of(context().system());
  private SegmentedLog log;
  private IOException unusable;
  private long lastAppendNanos;
  private boolean sealScheduled;
  private Optional<WaitingWrite> waiting = Optional.empty();
  private boolean retryScheduled;

  @Override
  public void postRestart(Throwable cause) throws Exception {
    metrics.repairs.add(Repair.RESTARTED_ACTOR, "journal plugin: " + cause);
    super.postRestart(cause);
  }

  /**
   * Opens the journal. An error is stored and returned to every request, because throwing here
   * would leave the requests hanging.
   */
  @Override
  public void preStart() {
    try {
      var settings = PersistenceSettings.of(context().system());
      DurableFiles.createDirectories(settings.journalDirectory());
      log = SegmentedLog.open(settings, background, reserve(settings));
    } catch (IOException e) {
      unusable = e;
    } catch (RuntimeException e) {
      unusable = new IOException(e.toString(), e);
    }
  }

  /** Returns the reserve that is checked for free space before each write. */
  DiskReserve reserve(PersistenceSettings settings) throws IOException {
    return DiskReserve.of(settings.journalDirectory(), settings.diskReserveBytes());
  }

  @Override
  public void postStop() {
    if (log == null) {
      return;
    }
    try {
      log.close();
    } catch (IOException | RuntimeException e) {
      LOG.atWarn().setCause(e).log("journal did not close cleanly");
    }
  }

  @Override
  public PartialFunction<Object, BoxedUnit> receivePluginInternal() {
    return ReceiveBuilder.create()
        .matchEquals(Tick.SEAL, tick -> onSealTick())
        .matchEquals(Tick.RETRY, tick -> onRetryTick())
        .build()
        .onMessage();
  }

  @Override
  public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> messages) {
    WaitingWrite write;
    try {
      require(waiting.isEmpty(), "a second write arrived while one is waiting for disk space");
      write = new WaitingWrite(events(messages), new CompletableFuture<>());
    } catch (RuntimeException e) {
      fail(e);
      return Futures.failed(e);
    }
    if (!attempt(write)) {
      LOG.atWarn()
          .addKeyValue("bytes", write.bytes())
          .log("the disk is full: the journal waits for room");
      retryLater(write);
    }
    // The conversion would wake a thread of the common pool, even for a finished write.
    return write.done().state() == State.SUCCESS
        ? Futures.successful(write.done().resultNow())
        : asScala(write.done());
  }

  /**
   * Tries the write. Returns true if it succeeded or failed, and false if it must wait for space.
   */
  private boolean attempt(WaitingWrite write) {
    try {
      append(write);
    } catch (NoSpace full) {
      return false;
    } catch (IOException | RuntimeException e) {
      fail(e);
      write.done().completeExceptionally(e);
      return true;
    }
    lastAppendNanos = System.nanoTime();
    scheduleSeal(SEAL_AFTER);
    write.done().complete(List.of());
    return true;
  }

  private void retryLater(WaitingWrite write) {
    waiting = Optional.of(write);
    if (!retryScheduled) {
      retryScheduled = true;
      schedule(RETRY_AFTER, Tick.RETRY);
    }
  }

  private void onRetryTick() {
    retryScheduled = false;
    if (waiting.isEmpty()) {
      return;
    }
    WaitingWrite write = waiting.get();
    waiting = Optional.empty();
    if (attempt(write)) {
      LOG.info("the disk has free space again: the journal has resumed writing");
    } else {
      retryLater(write);
    }
  }

  /**
   * Fails the write that waits for space. A recovering actor is unaware of it, so it must not run.
   */
  private void failWaitingWrite() {
    waiting.ifPresent(write ->
        write
            .done()
            .completeExceptionally(
                new IOException("the actor that requested the write has stopped")));
    waiting = Optional.empty();
  }

  @Override
  public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    failWaitingWrite();
    try {
      long last = usable().last();
      requireOurs(persistenceId);
      if (last < fromSequenceNr) {
        throw new DamagedData(
            "The journal is damaged: it ends at event "
                + last
                + ", but a snapshot covers events up to "
                + fromSequenceNr
                + ".");
      }
      return Futures.successful(last);
    } catch (IOException | RuntimeException e) {
      return Futures.failed(e);
    }
  }

  @Override
  public Future<Void> doAsyncReplayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replayCallback) {
    try {
      requireOurs(persistenceId);
      return usable()
          .replay(
              fromSequenceNr,
              toSequenceNr,
              max,
              (sequenceNr, payload) -> {
                HeapRoom.require(payload.remaining()); // events may pile up in the mailbox
                replayCallback.accept(repr(persistenceId, sequenceNr, payload));
              });
    } catch (IOException | RuntimeException e) {
      return Futures.failed(e);
    }
  }

  @Override
  public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    try {
      requireOurs(persistenceId);
      return usable().dropUpTo(toSequenceNr);
    } catch (IOException | RuntimeException e) {
      return Futures.failed(e);
    }
  }

  private void append(WaitingWrite write) throws IOException {
    long begunNanos = System.nanoTime();
    usable().append(write.events(), metrics.journalSyncs::incrementAndGet);
    metrics.journalAppends.observe(Unit.nanosToSeconds(System.nanoTime() - begunNanos));
    metrics.journalBytes.inc(write.bytes());
    countSync(begunNanos);
  }

  private void countSync(long begunNanos) {
    metrics.journalSyncNanos.addAndGet(System.nanoTime() - begunNanos);
    metrics.journalSyncs.incrementAndGet();
  }

  private SegmentedLog usable() throws IOException {
    if (unusable != null) {
      throw unusable;
    }
    return log;
  }

  private void fail(Exception cause) {
    if (unusable == null) {
      unusable = new IOException("The journal has already failed: " + cause.getMessage(), cause);
    }
  }

  private void onSealTick() {
    sealScheduled = false;
    Duration idle = Duration.ofNanos(System.nanoTime() - lastAppendNanos);
    if (unusable != null) {
      return;
    }
    if (idle.compareTo(SEAL_AFTER) < 0) {
      scheduleSeal(SEAL_AFTER.minus(idle));
      return;
    }
    try {
      long begunNanos = System.nanoTime();
      if (log.seal()) {
        countSync(begunNanos);
      } else {
        scheduleSeal(SEAL_AFTER);
      }
    } catch (IOException | RuntimeException e) {
      fail(e);
      LOG.atError()
          .setCause(e)
          .log("journal failed while idle; the next write will end the process");
    }
  }

  private void scheduleSeal(Duration after) {
    if (!sealScheduled) {
      sealScheduled = true;
      schedule(after, Tick.SEAL);
    }
  }

  private void schedule(Duration after, Tick tick) {
    var scheduler = context().system().scheduler();
    scheduler.scheduleOnce(after, self(), tick, context().dispatcher(), ActorRef.noSender());
  }

  private static List<Event> events(Iterable<AtomicWrite> messages) {
    List<Event> events = new ArrayList<>();
    for (AtomicWrite write : messages) {
      requireOurs(write.persistenceId());
      for (PersistentRepr repr : CollectionConverters.asJava(write.payload())) {
        Object payload =
            repr.payload() instanceof byte[] whole ? EventParts.of(whole) : repr.payload();
        require(
            payload instanceof EventParts, "an event must be bytes, not %s", payload.getClass());
        events.add(new Event(repr.sequenceNr(), (EventParts) payload));
      }
    }
    return events;
  }

  private static PersistentRepr repr(String persistenceId, long sequenceNr, ByteBuffer payload) {
    byte[] bytes = new byte[payload.remaining()];
    payload.get(bytes);
    return PersistentRepr.apply(
        bytes,
        sequenceNr,
        persistenceId,
        PersistentRepr.Undefined(),
        false,
        ActorRef.noSender(),
        PersistentRepr.Undefined());
  }

  private static void requireOurs(String persistenceId) {
    require(
        persistenceId.equals(PersistenceSettings.PERSISTENCE_ID),
        "the journal serves the actor %s, not %s",
        PersistenceSettings.PERSISTENCE_ID,
        persistenceId);
  }

  /**
   * A write that is not finished, and may have to wait for disk space.
   *
   * @param done completed with an empty list, which means success to Pekko, or with the failure
   */
  private record WaitingWrite(
      List<Event> events, CompletableFuture<Iterable<Optional<Exception>>> done) {
    private long bytes() {
      return ShortLists.sum(events, event -> event.payload().length());
    }
  }
}
