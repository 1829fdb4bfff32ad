package io.conclave.member.loop;

import io.conclave.keyspace.CompactionPolicy;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.agreement.AgreementPort;
import io.conclave.member.peer.Fitness;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.RaftCore;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.SnapshotMeta;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The interface through which a {@link MemberLoop} reaches its disk, its key space and its peers.
 * The process implements it with actors, the simulator in virtual time.
 *
 * <p>It is called on the loop's thread only. Every call returns at once and never calls back. Its
 * result is reported later, through the loop's method that its comment names.
 */
public interface MemberPort {
  /**
   * Makes {@code event} durable; {@link MemberLoop#persisted} follows, before the next call. A
   * failure is never reported: the process ends.
   */
  void append(JournalEvent event);

  /**
   * Saves a snapshot beside the running journal; {@link MemberLoop#snapshotSaved} or {@link
   * MemberLoop#snapshotFailed} follows, before the next call.
   */
  void save(Snapshot snapshot);

  /**
   * Whether the value files need another snapshot, to return disk space or to record a repair.
   *
   * @param tree the newest applied tree
   */
  boolean wantsSnapshot(KeySpace tree);

  /**
   * A snapshot to save.
   *
   * @param tree the tree as of {@code meta.position()}
   * @param firstKept the lowest log index that the journal must retain, for followers that are a
   *     little behind
   * @param onProgress is run, on any thread, whenever the disk has completed a part of the save
   */
  record Snapshot(SnapshotMeta meta, KeySpace tree, long firstKept, Runnable onProgress) {}

  /**
   * Returns the tree of a snapshot received from another member. It stays in memory until {@link
   * #discard}.
   */
  KeySpace receivedTree(SnapshotMeta meta);

  /** Releases a received snapshot that has been installed or is not needed. */
  void discard(SnapshotMeta arrived);

  /**
   * Passes a task to the store of the backlog, after the earlier ones; {@link
   * MemberLoop#backlogRead} follows if it has a result. A member whose options allow no backlog
   * never calls this.
   */
  void backlog(Effect.OnBacklog task);

  /**
   * Finds and checks the file of a saved snapshot, which may take long; {@link
   * MemberLoop#snapshotFound} follows.
   *
   * @param to the member to which it will be offered
   */
  void findSnapshot(SnapshotMeta saved, MemberId to);

  /**
   * Writes the commit index to the witness note, unsynced. Recovery treats it as committed, so it
   * must not cover entries that are not durable here.
   */
  void noteCommit(long commit);

  /** Whether the disk has enough free space for appends. Returns within microseconds. */
  boolean diskHasSpace();

  /**
   * Returns the free disk space beyond the reserve, which may be negative. Returns within
   * microseconds.
   */
  long diskSpareBytes();

  /** Returns false while a backlog would take disk space that puts into this tree lack. */
  boolean backlogHasRoom(KeySpace tree);

  /** Returns this member's alarms, or empty until they are measured. */
  Optional<AlarmReport> ownAlarms();

  /** Publishes the latest report of each peer that has sent one lately. */
  default void peerAlarms(Map<MemberId, AlarmReport> reports) {}

  /** Whether the journal has finished a sync since the last call. An event can take several. */
  boolean takeJournalProgress();

  /** Returns the state of the link to a peer; empty while it is too early to tell. */
  Optional<Fitness.Link> linkTo(MemberId peer);

  /** Returns a count that grows while the connection for entries and snapshots to a peer moves. */
  long deliveriesTo(MemberId peer);

  /** Observes that this leader has decided to leave. */
  default void handsOver(HandOver decision) {}

  /** Observes that this leader proposes a jump past the store index of a side that yields. */
  default void jumpsPast(long index) {}

  /** Observes a compaction that this member is about to propose. */
  void compacting(CompactionPolicy.Due due);

  /** Reports, at each tick, that this member needs a compaction and a quorum does not. */
  default void compactionWithheld(CompactionPolicy.Due due) {}

  /**
   * Applies the next entries of the log, publishes the tree, then notifies their proposers; {@link
   * MemberLoop#applied} follows, once or several times.
   */
  void apply(List<Attached<Proposer>> entries);

  /** Replaces the tree with that of an installed snapshot; {@link MemberLoop#applied} follows. */
  void replace(KeySpace tree, LogPosition position);

  /** Sends to the currently trusted boot of that member. The message may be lost. */
  void send(MemberId to, RaftMessage message);

  /** Returns the port for the comparison between members. Called once, when the loop is created. */
  AgreementPort agreement();

  /** Reports that this member has applied its own removal. Called once. */
  void removed();

  /** Observes an input after the core has processed it. It must not change the core. */
  void stepped(Input input, RaftCore core);

  /** Observes the drained effects before they are carried out. It must not change the core. */
  void drained(List<Effect> effects, RaftCore core);
}
