package io.conclave.member;

import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.MemberPort;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.RecoveredState;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The protocol between the Raft member and the actor that keeps its durable history. The journal
 * sends {@link Recovered} once after each of its starts, before anything else.
 */
public final class Journal {
  private Journal() {}

  /** A message to the journal. */
  public sealed interface Command {}

  /**
   * Makes {@code event} durable. The reply is {@link Appended}, after the sync, and the next {@code
   * Append} may be sent only then. A failure gets no reply: the process ends.
   */
  public record Append(JournalEvent event, ActorRef<Reply> replyTo) implements Command {}

  /**
   * Saves a snapshot while the journal keeps running. The reply is {@link SnapshotSaved} or {@link
   * SnapshotFailed}. Afterwards the journal may delete events that no recovery needs.
   */
  public record SaveSnapshot(MemberPort.Snapshot snapshot, ActorRef<Reply> replyTo)
      implements Command {}

  /** A message from the journal. */
  public sealed interface Reply {}

  /**
   * The state that the journal recovered from disk.
   *
   * @param tree the tree of the snapshot, or empty if there is none
   * @param durableSeq highest sequence number that is on disk
   */
  public record Recovered(RecoveredState state, Optional<KeySpace> tree, long durableSeq)
      implements Reply {}

  /** The event, and all before it, is on disk. */
  public record Appended(long durableSeq) implements Reply {}

  public record SnapshotSaved(LogPosition position, long sizeBytes) implements Reply {}

  /**
   * The snapshot could not be saved. The older snapshots are intact, and it can be retried later.
   */
  public record SnapshotFailed(LogPosition position, String reason) implements Reply {}

  /**
   * Writes the commit index to the witness note, unsynced and at most once a second (architecture,
   * "Journal", witness note).
   *
   * @param commit an index up to which the entries that this journal has confirmed are the
   *     committed ones. Recovery treats it as committed, so it must not cover unconfirmed entries:
   *     the disk may hold different ones at the same indices.
   */
  public record Note(long commit) implements Command {}
}
