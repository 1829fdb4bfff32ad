package io.conclave.member;

import io.conclave.keyspace.ValueStore;
import io.conclave.member.peer.SnapshotFiles;
import io.conclave.member.repair.RepairSettings;
import java.util.Optional;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Creates the journal actor, so that this module does not depend on how the journal is stored.
 *
 * <p>The actor accepts {@link Journal.Command}, sends {@link Journal.Recovered} to {@code owner}
 * once per start, before anything else, and stops itself on any exception. It calls the exit
 * handler with {@link ExitCode#JOURNAL_FAILED} as soon as a write or sync fails, with {@link
 * ExitCode#DAMAGED_DATA} when its recovery finds damage, and with {@link ExitCode#START_REFUSED}
 * when the files can't be read or written at all. After that it sends no more replies.
 */
public interface JournalFactory {
  Props create(ActorRef<Journal.Reply> owner, ExitHandler exit);

  /** Returns the journal's snapshot files, for transfers to and from other members. */
  SnapshotFiles snapshots();

  /** Returns the store for large values, to which the journal's snapshots refer. */
  ValueStore values();

  /** Returns how {@link #values} are scrubbed and reported; empty if they are not on disk. */
  Optional<RepairSettings> repair();

  /**
   * Whether the disk has enough free space for appends. While it has not, writes are refused and
   * reads continue. Called at each tick, so it must return within microseconds.
   */
  boolean hasSpace();

  /**
   * Returns the free disk space beyond the reserve as it was last measured. It may be negative,
   * because appends may use most of the reserve.
   */
  long spareBytes();
}
