package io.conclave.keyspace;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Expansion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The key space together with the position of the last log entry applied to it. {@link
 * KeySpaceActor} applies committed entries through this class. It is not thread-safe, but the trees
 * that it returns are immutable.
 */
public final class AppliedTree {
  /**
   * Limit on the outcomes, events and {@linkplain Expansion copies} that one call collects: enough
   * for a thousand small writes, and small compared with the smallest heap.
   */
  private static final long HELD_BYTES_MAX = 1 << 20;

  private final Observer[] observers;
  private final ValueStore values;
  private KeySpace tree;
  private LogPosition position;
  private long firstNeeded = Long.MAX_VALUE;

  /**
   * The result of applying some entries.
   *
   * @param outcomes one outcome for each entry that was applied
   * @param events the events to send to watchers, in order
   */
  public record Applied(List<Outcome> outcomes, List<LiveEvent> events) {}

  /** Is notified of the work of {@link #apply}, for the metrics and the log. */
  public interface Observer {
    void batchBegins(KeySpace tree);

    void commandApplied(Command command, Outcome outcome);

    void batchEnds(KeySpace tree);
  }

  /**
   * @param position the position of the last entry applied to {@code tree}
   */
  public AppliedTree(KeySpace tree, LogPosition position) {
    this(tree, position, ValueStore.IN_HEAP);
  }

  public AppliedTree(
      KeySpace tree, LogPosition position, ValueStore values, Observer... observers) {
    this.values = values;
    this.observers = observers;
    this.tree = tree;
    this.position = position;
  }

  /**
   * Applies a prefix of {@code entries}, and throws if they do not continue the log. It stops once
   * the outcomes and events take too much memory. A few bytes of log can cause that: a refresh
   * returns a whole value, an expiry reports a thousand keys, and a starting member applies
   * thousands of such entries in a row. The caller should deliver the result and then call again
   * with the remaining entries.
   *
   * @return the result of at least one entry
   * @throws MalformedData if a command can't be decoded
   * @throws LaterVersion if the cluster's command version is now newer than this program's, so that
   *     the next command may be unreadable
   */
  public Applied apply(List<LogEntry> entries) {
    Applied applied = applyWithoutReading(entries);
    return applied.outcomes().isEmpty() && !entries.isEmpty()
        ? applyReading(entries.getFirst())
        : applied;
  }

  /**
   * Like {@link #apply}, but never blocks: it stops before an entry that may read a value from the
   * disk, or take long. The result is empty if that is the first entry.
   */
  Applied applyWithoutReading(List<LogEntry> entries) {
    return apply(entries, false);
  }

  /**
   * Applies one entry, and may block on the disk for that.
   *
   * @throws UnreadableValue if the entry needs a damaged value; then nothing has changed
   */
  Applied applyReading(LogEntry entry) {
    LogPosition before = position;
    try {
      return apply(List.of(entry), true);
    } catch (UnreadableValue unreadable) {
      position = before;
      throw unreadable;
    }
  }

  private Applied apply(List<LogEntry> entries, boolean mayRead) {
    for (Observer observer : observers) {
      observer.batchBegins(tree);
    }
    KeySpaceBatch batch = tree.batch(bytes -> values.keep(bytes, position.index()));
    batch.retainChangesFrom(firstNeeded);
    List<Outcome> outcomes = new ArrayList<>();
    List<LiveEvent> events = new ArrayList<>();
    long held = 0;

    for (Iterator<LogEntry> rest = entries.iterator(); rest.hasNext() && held < HELD_BYTES_MAX; ) {
      LogEntry entry = rest.next();
      Command commandOrNull =
          entry.payload() instanceof Payload.Command(Bytes bytes)
              ? decode(bytes, entry.index())
              : null;
      if (!mayRead && commandOrNull != null && !batch.prepareWithoutReading(commandOrNull)) {
        break;
      }
      KeySpaceBatch.Applied step = apply(batch, entry, commandOrNull);
      outcomes.add(step.outcome());
      events.addAll(step.events());
      held += step.bytes() + (commandOrNull == null ? 0 : Expansion.bytesOf(commandOrNull));
    }
    tree = batch.seal();
    for (Observer observer : observers) {
      observer.batchEnds(tree);
    }
    CommandCodec.requireReadable(tree.commandVersion());
    return new Applied(outcomes, events);
  }

  private KeySpaceBatch.Applied apply(KeySpaceBatch batch, LogEntry entry, Command commandOrNull) {
    require(
        entry.index() == position.index() + 1 && entry.term() >= position.term(),
        "entry %s does not follow %s",
        entry.position(),
        position);
    position = entry.position();
    return switch (entry.payload()) {
      case Payload.Empty() -> new KeySpaceBatch.Applied(new Outcome.Done(batch.index()), List.of());
      case Payload.Command encoded -> {
        KeySpaceBatch.Applied applied = batch.apply(commandOrNull, entry.stamp());
        for (Observer observer : observers) {
          observer.commandApplied(commandOrNull, applied.outcome());
        }
        yield applied;
      }
      case Payload.Bootstrap(var membership) -> batch.applyBootstrap(membership, entry.stamp());
      case Payload.Reconfigure(var membership, var change) ->
          batch.applyReconfigure(membership, change, entry.stamp());
    };
  }

  /** Sets {@link KeySpaceBatch#retainChangesFrom} for the entries that follow. */
  void retainChangesFrom(long revision) {
    firstNeeded = revision;
  }

  /** Replaces the tree and position with those of an installed snapshot, which must be newer. */
  public void replace(KeySpace installed, LogPosition at) {
    require(
        at.index() > position.index(),
        "the tree at %s can't be replaced by a snapshot at %s",
        position,
        at);
    tree = installed;
    position = at;
  }

  private static Command decode(Bytes command, long index) {
    try {
      return CommandCodec.decode(command);
    } catch (MalformedData e) {
      throw new MalformedData("entry " + index + ": " + e.getMessage());
    }
  }

  public KeySpace tree() {
    return tree;
  }

  public LogPosition position() {
    return position;
  }
}
