package io.conclave.member;

import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.SnapshotFiles;
import io.conclave.member.repair.RepairSettings;
import io.conclave.raft.core.HardState;
import io.conclave.raft.core.JournalEvent;
import io.conclave.raft.core.JournalFold;
import io.conclave.raft.core.RecoveredState;
import io.conclave.raft.core.SnapshotMeta;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * An in-memory disk, and journal actors that implement the journal protocol on it. Acknowledged
 * events survive a restart and are interpreted by {@link JournalFold}. Tests can inject faults.
 */
final class JournalDisk {
  private static final Duration SLOW_SYNC = Duration.ofMillis(200);

  private final MemorySnapshots files = new MemorySnapshots();
  private final List<JournalEvent> events = new ArrayList<>();
  private Optional<Snapshot> snapshot = Optional.empty();
  private HardState owned = HardState.INITIAL;
  private long cut;
  private Journal.Note note = new Journal.Note(0);
  private int recoveries;
  private Fault fault = Fault.NONE;

  /** The newest snapshot. */
  record Snapshot(SnapshotMeta meta, KeySpace tree) {}

  /** The fault to inject at the next command, or at the next start. */
  enum Fault {
    NONE,
    /** The journal actor ends by a bug; nothing is written. */
    CRASH,
    /** The write fails: the process has to end. */
    WRITE_FAILS,
    /** The journal actor ends by a bug at every start. */
    CRASH_AT_START,
    /** Commands get no reply, and nothing is written. */
    HANGS,
    /** Each append takes {@link #SLOW_SYNC}. */
    SLOW,
    /** Recovery finds damage. */
    DAMAGED
  }

  JournalFactory factory() {
    return new JournalFactory() {
      @Override
      public Props create(ActorRef<Journal.Reply> owner, ExitHandler exit) {
        return Props.create(
            JournalActor.class, () -> new JournalActor(JournalDisk.this, owner, exit));
      }

      @Override
      public SnapshotFiles snapshots() {
        return files;
      }

      @Override
      public boolean hasSpace() {
        return true;
      }

      @Override
      public ValueStore values() {
        return ValueStore.IN_HEAP;
      }

      @Override
      public Optional<RepairSettings> repair() {
        return Optional.empty();
      }

      @Override
      public long spareBytes() {
        return Long.MAX_VALUE;
      }
    };
  }

  synchronized void set(Fault next) {
    fault = next;
  }

  synchronized void wipe() {
    events.clear();
    snapshot = Optional.empty();
    owned = HardState.INITIAL;
    cut = 0;
    note = new Journal.Note(0);
  }

  synchronized int recoveries() {
    return recoveries;
  }

  synchronized List<JournalEvent> events() {
    return List.copyOf(events);
  }

  MemorySnapshots files() {
    return files;
  }

  synchronized Optional<Snapshot> snapshot() {
    return snapshot;
  }

  private synchronized boolean strikes(Fault such) {
    boolean strikes = fault == such;
    if (strikes && such != Fault.CRASH_AT_START && such != Fault.HANGS && such != Fault.SLOW) {
      fault = Fault.NONE;
    }
    return strikes;
  }

  private synchronized JournalFold fold() {
    JournalFold fold = new JournalFold(snapshot.map(Snapshot::meta), owned, cut);
    for (long seq = cut + 1; seq <= events.size(); seq++) {
      fold.add(seq, events.get((int) seq - 1));
    }
    return fold;
  }

  private synchronized Journal.Recovered recover() {
    recoveries++;
    RecoveredState state = fold().recovered(note.commit());
    return new Journal.Recovered(state, snapshot.map(Snapshot::tree), events.size());
  }

  private synchronized long append(JournalEvent event) {
    events.add(event);
    if (event instanceof JournalEvent.Restored(HardState hardState, SnapshotMeta meta)) {
      keep(new Snapshot(meta, files.receivedTree(meta)), hardState, events.size());
    }
    return events.size();
  }

  private synchronized void save(Journal.SaveSnapshot request) {
    keep(
        new Snapshot(request.snapshot().meta(), request.snapshot().tree()),
        fold().hardState(),
        fold().cutFor(request.snapshot().firstKept()));
  }

  private void keep(Snapshot newest, HardState hardState, long newCut) {
    files.saved(newest.meta(), newest.tree());
    snapshot = Optional.of(newest);
    owned = hardState;
    cut = newCut;
  }

  private synchronized void noted(Journal.Note newest) {
    note = newest;
  }

  private static final class JournalActor extends AbstractActor {
    private final JournalDisk disk;
    private final ActorRef<Journal.Reply> owner;
    private final ExitHandler exit;

    private JournalActor(JournalDisk disk, ActorRef<Journal.Reply> owner, ExitHandler exit) {
      this.disk = disk;
      this.owner = owner;
      this.exit = exit;
    }

    @Override
    public void preStart() {
      if (disk.strikes(Fault.CRASH_AT_START)) {
        getContext().stop(getSelf());
      } else if (disk.strikes(Fault.DAMAGED)) {
        exit.exit(ExitCode.DAMAGED_DATA, "damaged");
        getContext().stop(getSelf());
      } else {
        owner.tell(disk.recover());
      }
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().match(Journal.Command.class, this::onCommand).build();
    }

    private void onCommand(Journal.Command command) {
      if (disk.strikes(Fault.HANGS)) {
        return;
      }
      if (disk.strikes(Fault.CRASH)) {
        getContext().stop(getSelf());
        return;
      }
      if (disk.strikes(Fault.WRITE_FAILS)) {
        exit.exit(ExitCode.JOURNAL_FAILED, "write failed");
        getContext().stop(getSelf());
        return;
      }
      switch (command) {
        case Journal.Append append when disk.strikes(Fault.SLOW) -> {
          var reply = new Journal.Appended(disk.append(append.event()));
          Runnable confirm = () -> append.replyTo().tell(reply);
          getContext()
              .system()
              .scheduler()
              .scheduleOnce(SLOW_SYNC, confirm, getContext().dispatcher());
        }
        case Journal.Append append ->
            append.replyTo().tell(new Journal.Appended(disk.append(append.event())));
        case Journal.SaveSnapshot request -> {
          disk.save(request);
          request
              .replyTo()
              .tell(new Journal.SnapshotSaved(request.snapshot().meta().position(), 1000));
        }
        case Journal.Note newest -> disk.noted(newest);
      }
    }
  }
}
