package io.conclave.keyspace;

import static io.conclave.raft.core.Require.require;

import io.conclave.keyspace.tree.Command;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.KeySpaceBatch;
import io.conclave.keyspace.tree.LiveEvent;
import io.conclave.keyspace.tree.Outcome;
import io.conclave.raft.codec.LaterVersion;
import io.conclave.raft.codec.MalformedData;
import io.conclave.raft.core.Bytes;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The tree together with how far of the log it holds; what each kind of entry does to it. Not
 * thread-safe, but the trees that it gives out are immutable.
 */
public final class AppliedTree {
  /** Enough for a thousand small writes, and little beside the smallest heap. */
  private static final long HELD_BYTES_MAX = 1 << 20;

  private KeySpace tree;
  private LogPosition position;

  /**
   * What some entries did.
   *
   * @param outcomes one for each entry that was applied
   * @param events what watchers are told, in order
   * @param omitsEvents see {@link KeySpaceBatch.Applied#omitsEvents}
   */
  public record Applied(List<Outcome> outcomes, List<LiveEvent> events, boolean omitsEvents) {}

  /**
   * @param position of the last entry in {@code tree}
   */
  public AppliedTree(KeySpace tree, LogPosition position) {
    this.tree = tree;
    this.position = position;
  }

  /**
   * Applies the first of these entries, which continue the log; throws if they don't. It stops
   * where outcomes and events begin to fill the memory, which a few bytes in the log can do: a
   * refresh tells a whole value, an expiry a thousand keys. A start applies thousands of them in a
   * row. Pass on what this tells, then call again with the rest.
   *
   * @return what at least one entry did
   * @throws MalformedData if a command can't be read
   * @throws LaterVersion if the next one may be unknown here, because the others all know more
   */
  public Applied apply(List<LogEntry> entries) {
    KeySpaceBatch batch = tree.batch();
    List<Outcome> outcomes = new ArrayList<>();
    List<LiveEvent> events = new ArrayList<>();
    long held = 0;
    boolean omitsEvents = false;
    for (Iterator<LogEntry> rest = entries.iterator(); rest.hasNext() && held < HELD_BYTES_MAX; ) {
      KeySpaceBatch.Applied step = apply(batch, rest.next());
      outcomes.add(step.outcome());
      events.addAll(step.events());
      held += step.bytes();
      omitsEvents |= step.omitsEvents();
    }
    tree = batch.seal();
    CommandCodec.requireReadable(tree.commandVersion());
    return new Applied(outcomes, events, omitsEvents);
  }

  private KeySpaceBatch.Applied apply(KeySpaceBatch batch, LogEntry entry) {
    require(
        entry.index() == position.index() + 1 && entry.term() >= position.term(),
        "entry %s does not follow %s",
        entry.position(),
        position);
    position = entry.position();
    return switch (entry.payload()) {
      case Payload.Empty() -> new KeySpaceBatch.Applied(new Outcome.Done(batch.index()), List.of());
      case Payload.Command(var bytes) -> batch.apply(decode(bytes), entry.stamp());
      case Payload.Bootstrap(var membership) -> batch.applyBootstrap(membership, entry.stamp());
      case Payload.Reconfigure(var membership, var change) ->
          batch.applyReconfigure(membership, change, entry.stamp());
    };
  }

  /** An installed snapshot takes the place of everything before. */
  public void replace(KeySpace installed, LogPosition at) {
    require(at.index() > position.index(), "%s replaced by a snapshot at %s", position, at);
    tree = installed;
    position = at;
  }

  private Command decode(Bytes command) {
    try {
      return CommandCodec.decode(command);
    } catch (MalformedData e) {
      throw new MalformedData("entry " + position.index() + ": " + e.getMessage());
    }
  }

  public KeySpace tree() {
    return tree;
  }

  public LogPosition position() {
    return position;
  }
}
