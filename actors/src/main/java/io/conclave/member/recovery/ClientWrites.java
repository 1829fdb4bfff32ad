package io.conclave.member.recovery;

import io.conclave.auth.AuthState;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import io.conclave.raft.core.Stamp;
import java.util.function.Supplier;

/**
 * Finds out from a member's log and tree which writes of clients it holds. It needs no file of its
 * own, so it is right after a crash, and for directories of earlier releases.
 */
public final class ClientWrites implements Supplier<DirectoryRules.Evidence> {
  private final boolean isRestored;
  private KeySpace tree;
  private long appliedIndex;
  private long wallMillis;
  private long index;
  private boolean wroteSinceStart;
  private boolean hadLeader;

  /** Begins with the recovered log, and the tree of its snapshot. */
  public ClientWrites(RecoveredState log, KeySpace tree) {
    this.isRestored =
        log.snapshot().isPresent()
            && tree.members().stream().allMatch(member -> member.clientUrls().isEmpty());
    this.tree = tree;
    this.appliedIndex = log.covered().index();
    log.entries().stream()
        .filter(ClientWrites::isWrite)
        .forEach(entry -> advance(entry.stamp(), entry.index()));
    if (index == 0 && log.before().index() < appliedIndex) {
      LogEntry first = log.entries().getFirst(); // every write precedes it
      advance(first.stamp(), first.index());
    } else if (index == 0) {
      log.snapshot().ifPresent(this::coveredBy);
    }
  }

  /** Observes an event on its way to the journal. */
  public void persisting(JournalEvent event) {
    if (event instanceof JournalEvent.Restored restored) {
      coveredBy(restored.snapshot());
    } else if (event instanceof JournalEvent.Appended appended) {
      for (LogEntry entry : appended.entries()) {
        boolean isOfRunningLeader = entry.term() == event.hardState().term();
        hadLeader |= isOfRunningLeader;
        if (isWrite(entry)) {
          advance(entry.stamp(), entry.index());
          wroteSinceStart |= isOfRunningLeader;
        }
      }
    }
  }

  public void applied(KeySpace newest, long logIndex) {
    tree = newest;
    appliedIndex = logIndex;
  }

  /** A write that failed, such as a put with an unknown lease, leaves an empty store empty. */
  @Override
  public DirectoryRules.Evidence get() {
    boolean hasData = isRestored || index > appliedIndex || hasTracesOfClients();
    return new DirectoryRules.Evidence(
        hasData ? new NewestWrite(wallMillis, index) : NewestWrite.NONE,
        hasData && wroteSinceStart,
        hasData && hadLeader);
  }

  private boolean hasTracesOfClients() {
    return tree.storedNodes().hasNext()
        || tree.leaseCount() > 0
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
