package io.conclave.keyspace;

import io.conclave.base.ShortLists;
import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.watch.WatchFeed;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The actor that applies committed log entries, and the only writer of the tree. For each batch it
 * publishes the new tree, appends the events to the log of the watches, and passes the outcomes to
 * the waiting proposers, in this order. A batch with large outcomes or many events is handled in
 * several such parts.
 *
 * <p>The actor runs on lent threads, which must not block. An entry that compares a value on disk
 * or deletes many keys is therefore applied on the dispatcher for blocking I/O, while later
 * messages are stashed.
 *
 * <p>It is supervised together with the Raft member: if it fails, both restart from disk.
 */
public final class KeySpaceActor extends AbstractMatchingBehavior<KeySpaceActor.Command> {
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** An entry that needs a damaged value is tried this often, so that a repair can finish. */
  private static final int ATTEMPTS_MAX = 60;

  /** The messages that arrived during a read. The member limits the entries that it sends ahead. */
  private final Deque<Command> stashed = new ArrayDeque<>();

  /**
   * The entry that is being applied on another thread, which then owns {@link #applied}; or null.
   */
  private Reading readingOrNull;

  private final Published<KeySpace> published;
  private final WatchFeed feed;
  private final AppliedTree applied;
  private final FreshRevisions fresh = new FreshRevisions();

  /** The messages that this actor accepts. */
  public sealed interface Command {}

  /**
   * Applies entries that continue the log. The reply is {@link Applied}.
   *
   * @param entries committed entries, each with its waiting proposer, if any
   */
  public record Apply(List<Attached<Proposer>> entries, ActorRef<Applied> replyTo)
      implements Command {}

  /**
   * Replaces the tree with that of an installed snapshot. The reply is {@link Applied}. Watches
   * catch up from the snapshot's history, or end if it does not reach back to the last event that
   * they were sent.
   */
  public record Replace(KeySpace tree, LogPosition position, ActorRef<Applied> replyTo)
      implements Command {}

  /** Ends the v1 and v2 watches, because the tree differs from that of the other members. */
  public enum EndWatches implements Command {
    NOW
  }

  /** Stops the actor after it has handled all earlier messages. */
  public enum Stop implements Command {
    NOW
  }

  /** The reply: {@code tree} contains exactly the entries up to {@code position}. */
  public record Applied(KeySpace tree, LogPosition position) {}

  /**
   * @param done the number of entries of {@code apply} that are applied
   * @param failures the number of attempts that have met an unreadable value
   */
  private record Reading(Apply apply, int done, int failures) {}

  private record ReadEnded(AppliedTree.Applied partOrNull, Throwable failureOrNull)
      implements Command {}

  private enum Retry implements Command {
    NOW
  }

  private KeySpaceActor(
      ActorContext<Command> context,
      KeySpace tree,
      LogPosition applied,
      Published<KeySpace> published,
      WatchFeed feed,
      ValueStore values,
      AppliedTree.Observer... observers) {
    super(context);
    this.applied = new AppliedTree(tree, applied, values, observers);
    this.published = published;
    this.feed = feed;
    if (published.get().isPlaceholder()) {
      withdrawTreeThatIsAhead();
    }
    // After a restart, the tree may come from a snapshot that was being installed.
    publishAndCatchUp(published.get().index());
  }

  /**
   * @param tree the tree to start from
   * @param applied the position of the last entry applied to {@code tree}
   * @param published receives the newest tree. It is never set to an older tree, such as the one
   *     that a restart from an older snapshot begins with
   */
  public static Behavior<Command> create(
      KeySpace tree,
      LogPosition applied,
      Published<KeySpace> published,
      WatchFeed feed,
      ValueStore values,
      AppliedTree.Observer... observers) {
    // The behaviour lives as long as its actor, so it must not keep a reference to the first tree.
    AtomicReference<KeySpace> first = new AtomicReference<>(tree);
    return Behaviors.setup(context ->
        new KeySpaceActor(
            context, first.getAndSet(null), applied, published, feed, values, observers));
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case ReadEnded ended -> onReadEnded(ended);
      case Retry.NOW -> stashed.contains(Stop.NOW) ? Behaviors.stopped() : read(readingOrNull);
      case Command later when readingOrNull != null -> {
        stashed.add(later);
        yield this;
      }
      case Apply apply -> onApply(apply, 0);
      case Replace replace -> onReplace(replace);
      case EndWatches.NOW -> {
        feed.breakOff();
        yield this;
      }
      case Stop.NOW -> Behaviors.stopped();
    };
  }

  private Behavior<Command> onApply(Apply apply, int first) {
    List<LogEntry> entries = ShortLists.map(apply.entries(), Attached::entry);
    for (int done = first; done < entries.size(); ) {
      applied.retainChangesFrom(fresh.first(firstUnpublished(), System.nanoTime()));
      AppliedTree.Applied part = applied.applyWithoutReading(entries.subList(done, entries.size()));
      if (part.outcomes().isEmpty()) {
        return read(new Reading(apply, done, 0));
      }
      done = deliver(part, apply, done);
    }
    apply.replyTo().tell(new Applied(applied.tree(), applied.position()));
    return this;
  }

  /**
   * Delivers the results of the entries from {@code first} on, and returns the next entry's place.
   */
  private int deliver(AppliedTree.Applied part, Apply apply, int first) {
    fresh.publishing(firstUnpublished(), System.nanoTime());
    int knownGaps = published.get().storage().gaps().size();
    publish();
    if (applied.tree().storage().gaps().size() > knownGaps) {
      feed.breakOff(); // a watch may wait for an index that was skipped
    }
    feed.publish(part.events());
    int done = first;
    for (Outcome outcome : part.outcomes()) {
      Attached<Proposer> attached = apply.entries().get(done++);
      if (attached.reply().isPresent()) {
        attached.reply().get().applied(outcome, attached.entry().position());
      }
    }
    return done;
  }

  private Behavior<Command> read(Reading reading) {
    readingOrNull = reading;
    LogEntry entry = reading.apply.entries().get(reading.done).entry();
    Executor blocking =
        getContext().getSystem().dispatchers().lookup(DispatcherSelector.blocking());
    getContext()
        .pipeToSelf(
            CompletableFuture.supplyAsync(() -> applied.applyReading(entry), blocking),
            ReadEnded::new);
    return this;
  }

  private Behavior<Command> onReadEnded(ReadEnded ended) {
    Reading reading = readingOrNull;
    if (ended.failureOrNull != null) {
      Throwable cause =
          ended.failureOrNull instanceof CompletionException wrapper
              ? wrapper.getCause()
              : ended.failureOrNull;
      if (!(cause instanceof UnreadableValue) || reading.failures + 1 == ATTEMPTS_MAX) {
        throw cause instanceof RuntimeException failure
            ? failure
            : new IllegalStateException(cause);
      }
      readingOrNull = new Reading(reading.apply, reading.done, reading.failures + 1);
      getContext().scheduleOnce(RETRY_INTERVAL, getContext().getSelf(), Retry.NOW);
      return this;
    }
    readingOrNull = null;
    Behavior<Command> next =
        onApply(reading.apply, deliver(ended.partOrNull, reading.apply, reading.done));
    while (next == this && readingOrNull == null && !stashed.isEmpty()) {
      next = onMessage(stashed.remove());
    }
    return next;
  }

  private Behavior<Command> onReplace(Replace replace) {
    long lastSentIndex = applied.tree().index();
    applied.replace(replace.tree(), replace.position());
    withdrawTreeThatIsAhead();
    publishAndCatchUp(lastSentIndex);
    replace.replyTo().tell(new Applied(applied.tree(), applied.position()));
    return this;
  }

  /**
   * The published tree may have a higher store index than a snapshot, if it differed from the
   * majority's, or was ahead of the journal when the actors restarted.
   */
  private void withdrawTreeThatIsAhead() {
    if (Long.compareUnsigned(published.get().index(), applied.tree().index()) > 0) {
      published.set(applied.tree());
      feed.rewindTo(applied.tree().index());
    }
  }

  /**
   * Publishes the tree, and sends watches the events after index {@code lastSentIndex} from its
   * history. Ends the watches if the history does not reach back that far.
   */
  private void publishAndCatchUp(long lastSentIndex) {
    publish();
    if (Long.compareUnsigned(applied.tree().index(), lastSentIndex) > 0) {
      applied
          .tree()
          .history()
          .from(lastSentIndex + 1)
          .ifPresentOrElse(events -> feed.publish(events.toList()), feed::breakOff);
    }
  }

  private long firstUnpublished() {
    return published.get().revision() + 1;
  }

  private void publish() {
    KeySpace tree = applied.tree();
    if (Long.compareUnsigned(tree.index(), published.get().index()) >= 0) {
      published.set(tree);
    }
  }
}
