package io.conclave.keyspace;

import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.Outcome;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.watch.WatchFeed;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The only writer of the tree: folds batches of committed entries into it, publishes the new root
 * once per batch, or more often if much is to be told, tells the watcher hub, and answers whoever
 * waits for an outcome, in this order.
 *
 * <p>Shares its fate with the Raft member: if anything in here fails, both start again from disk.
 */
public final class KeySpaceActor extends AbstractMatchingBehavior<KeySpaceActor.Command> {
  private final Published<KeySpace> published;
  private final WatchFeed feed;
  private final AppliedTree applied;

  /** What the key space accepts. */
  public sealed interface Command {}

  /**
   * Apply these entries, which continue the log; answered by {@link Applied}.
   *
   * @param entries committed and durable here, with those who wait for them
   */
  public record Apply(List<Attached<Proposer>> entries, ActorRef<Applied> replyTo)
      implements Command {}

  /**
   * Go on from an installed snapshot; answered by {@link Applied}. Watches are served from its
   * history, or end if that does not reach back to what they were told last.
   */
  public record Replace(KeySpace tree, LogPosition position, ActorRef<Applied> replyTo)
      implements Command {}

  /** Stop after everything that was sent before. */
  public enum Stop implements Command {
    NOW
  }

  /** The answer: the published tree has applied exactly up to {@code position}. */
  public record Applied(KeySpace tree, LogPosition position) {}

  private KeySpaceActor(
      ActorContext<Command> context,
      KeySpace tree,
      LogPosition applied,
      Published<KeySpace> published,
      WatchFeed feed) {
    super(context);
    this.applied = new AppliedTree(tree, applied);
    this.published = published;
    this.feed = feed;
    // Behind a restart the tree may come from a snapshot that was being installed.
    goOnFrom(published.get().index());
  }

  /**
   * @param tree to go on from
   * @param applied position of the last entry in it
   * @param published where the newest tree is shown; it is never replaced by an older one, which a
   *     restart from an older snapshot begins with
   */
  public static Behavior<Command> create(
      KeySpace tree, LogPosition applied, Published<KeySpace> published, WatchFeed feed) {
    // A behaviour is kept as long as its actor; the first tree must not be.
    AtomicReference<KeySpace> first = new AtomicReference<>(tree);
    return Behaviors.setup(
        context -> new KeySpaceActor(context, first.getAndSet(null), applied, published, feed));
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    return switch (command) {
      case Apply apply -> onApply(apply);
      case Replace replace -> onReplace(replace);
      case Stop.NOW -> Behaviors.stopped();
    };
  }

  private Behavior<Command> onApply(Apply apply) {
    List<LogEntry> entries = apply.entries().stream().map(Attached::entry).toList();
    for (int done = 0; done < entries.size(); ) {
      AppliedTree.Applied part = applied.apply(entries.subList(done, entries.size()));
      publish();
      if (part.omitsEvents()) {
        feed.breakOff();
      } else {
        feed.publish(part.events());
      }
      for (Outcome outcome : part.outcomes()) {
        Attached<Proposer> attached = apply.entries().get(done++);
        if (attached.reply().isPresent()) {
          attached.reply().get().applied(outcome, attached.entry().position());
        }
      }
    }
    apply.replyTo().tell(new Applied(applied.tree(), applied.position()));
    return this;
  }

  private Behavior<Command> onReplace(Replace replace) {
    long told = applied.tree().index();
    applied.replace(replace.tree(), replace.position());
    goOnFrom(told);
    replace.replyTo().tell(new Applied(applied.tree(), applied.position()));
    return this;
  }

  /** Watches were told up to {@code told}. */
  private void goOnFrom(long told) {
    publish();
    if (Long.compareUnsigned(applied.tree().index(), told) > 0) {
      applied
          .tree()
          .history()
          .from(told + 1)
          .ifPresentOrElse(events -> feed.publish(events.toList()), feed::breakOff);
    }
  }

  private void publish() {
    KeySpace tree = applied.tree();
    if (Long.compareUnsigned(tree.index(), published.get().index()) >= 0) {
      published.set(tree);
    }
  }
}
