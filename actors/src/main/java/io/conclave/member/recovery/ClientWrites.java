package io.conclave.member.recovery;

import io.conclave.auth.AuthState;
import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.recovery.Holdings.LastChange;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Finds out from a member's log and tree which writes of clients it holds. That works after a
 * crash, and for directories of earlier releases.
 */
public final class ClientWrites implements Supplier<DirectoryRules.Evidence> {
  private final boolean isRestored;
  private final long restoreFlags;
  private final TakeoverTracker takeovers;
  private LastChange lastChange;
  private KeySpace tree;
  private long appliedIndex;
  private long wallMillis;
  private long index;
  private boolean wroteSinceStart;
  private boolean hadLeader;

  /**
   * The newest write up to a snapshot's index, which the snapshot does not tell. Without this, an
   * idle cluster would seem to have written whenever it takes a snapshot.
   */
  public record Covered(long snapshotIndex, NewestWrite newest, boolean isOnlyRestored) {
    public void write(BinaryWriter out) {
      out.writeVarint(snapshotIndex)
          .writeLong(newest.wallMillis())
          .writeVarint(newest.index())
          .writeBoolean(isOnlyRestored);
    }

    public static Covered read(BinaryReader in) {
      return new Covered(
          in.readNatural(), new NewestWrite(in.readLong(), in.readNatural()), in.readBoolean());
    }
  }

  /** Begins with the recovered log, and the tree of its snapshot. */
  public ClientWrites(
      RecoveredState log,
      KeySpace tree,
      long restoreFlags,
      Optional<Covered> recorded,
      TakeoverTracker takeovers) {
    this.takeovers = takeovers;
    this.restoreFlags = restoreFlags;
    this.isRestored =
        log.snapshot().isPresent()
            && tree.members().stream().allMatch(member -> member.clientUrls().isEmpty());
    this.tree = tree;
    this.appliedIndex = log.covered().index();
    this.lastChange = isRestored ? LastChange.RESTORE : LastChange.WRITE;
    recorded
        .filter(covered -> covered.snapshotIndex == appliedIndex)
        .ifPresent(covered -> {
          wallMillis = covered.newest.wallMillis();
          index = covered.newest.index();
          lastChange = covered.isOnlyRestored ? LastChange.RESTORE : LastChange.WRITE;
        });
    takeovers.hiddenUpTo(log.before());
    takeovers.snapshotSaved(appliedIndex);
    for (LogEntry entry : log.entries()) {
      if (ForcedStart.hasWritten(entry)) {
        assumeWriteBefore(log);
      }
      observe(entry);
    }
    assumeWriteBefore(log);
    takeovers.recovered(log.hardState().commit());
    takeovers.applied(tree, appliedIndex);
  }

  /** If no write is known so far, the newest one may be among the entries that are gone. */
  private void assumeWriteBefore(RecoveredState log) {
    if (index == 0 && log.before().index() < appliedIndex) {
      LogEntry first = log.entries().getFirst(); // every write precedes it
      advance(first.stamp(), first.index());
    } else if (index == 0) {
      log.snapshot().ifPresent(this::coveredBy);
    }
  }

  /** Observes an event on its way to the journal, after the {@link Ancestry} has. */
  public void persisting(JournalEvent event) {
    if (event instanceof JournalEvent.Restored restored) {
      coveredBy(restored.snapshot());
      lastChange = LastChange.WRITE;
      takeovers.hiddenUpTo(restored.snapshot().position());
    } else if (event instanceof JournalEvent.Appended appended) {
      takeovers.truncatedAfter(appended.before().index());
      for (LogEntry entry : appended.entries()) {
        boolean isOfRunningLeader = entry.term() == event.hardState().term();
        hadLeader |= isOfRunningLeader;
        wroteSinceStart |= isOfRunningLeader && isWrite(entry);
        observe(entry);
      }
    }
  }

  private void observe(LogEntry entry) {
    boolean isWrite = isWrite(entry);
    if (isWrite) {
      advance(entry.stamp(), entry.index());
      lastChange = LastChange.WRITE;
    } else if (ForcedStart.hasWritten(entry)) {
      lastChange = LastChange.WRITE; // the flags of a restore no longer create this directory
      takeovers.forced(entry, new NewestWrite(wallMillis, index));
    }
    takeovers.observe(entry, isWrite);
  }

  /** Returns what to record for a snapshot, unless the log still has a later write. */
  public Optional<Covered> coveredUpTo(long snapshotIndex) {
    return index > snapshotIndex
        ? Optional.empty()
        : Optional.of(
            new Covered(
                snapshotIndex,
                new NewestWrite(wallMillis, index),
                lastChange == LastChange.RESTORE));
  }

  public void applied(KeySpace newest, long logIndex) {
    tree = newest;
    appliedIndex = logIndex;
    takeovers.applied(newest, logIndex);
  }

  /** A write that failed, such as a put with an unknown lease, leaves an empty store empty. */
  @Override
  public DirectoryRules.Evidence get() {
    boolean hasData = isRestored || index > appliedIndex || hasTracesOfClients();
    Optional<Takeover> unwritten = takeovers.unwritten();
    NewestWrite newest =
        unwritten.map(Takeover::inherited).orElse(new NewestWrite(wallMillis, index));
    boolean isRevocable = takeovers.current().filter(known -> !known.isWritten()).isPresent();
    return new DirectoryRules.Evidence(
        new Holdings(
            hasData ? newest : NewestWrite.NONE,
            isRevocable ? LastChange.FORCED_START : lastChange,
            restoreFlags),
        hasData && wroteSinceStart,
        hasData && hadLeader,
        unwritten.map(Takeover::base));
  }

  private boolean hasTracesOfClients() {
    return tree.storedNodes().hasNext()
        || tree.leaseCount() > 0
        || !tree.quotas().isEmpty()
        || !tree.auth().equals(AuthState.NONE)
        || !tree.history().isSilent();
  }

  /** A snapshot does not tell when its last write was made, so its own end stands for that. */
  private void coveredBy(SnapshotMeta snapshot) {
    advance(snapshot.stamp(), snapshot.position().index());
  }

  private void advance(Stamp stamp, long logIndex) {
    wallMillis = Math.max(wallMillis, stamp.wallTime()); // the next leader's clock may be behind
    index = logIndex;
  }

  private static boolean isWrite(LogEntry entry) {
    return entry.payload() instanceof Payload.Command command
        && CommandCodec.isClientWrite(command.bytes());
  }
}
