package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.fake.FakeDiskValue;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.raft.core.RequestId;
import io.conclave.raft.core.Stamp;
import io.conclave.watch.EventLog;
import io.conclave.watch.WatchFeed;
import io.conclave.watch.WatcherHub;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The key space actor applies entries that compare values on disk on a thread that may block. */
final class ApplyingValuesOnDiskTest {
  private static final Bytes KEY = Bytes.utf8("/k");
  private static final Bytes LARGE = Bytes.utf8("v".repeat(2_000));

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<KeySpaceActor.Applied> member = kit.createTestProbe();
  private final Queue<String> readers = new ConcurrentLinkedQueue<>();
  private final AtomicInteger failuresLeft = new AtomicInteger();

  /** The number of times that a value is still found in the cache. */
  private final AtomicInteger hitsLeft = new AtomicInteger();

  private final ActorRef<KeySpaceActor.Command> actor =
      kit.spawn(
          KeySpaceActor.create(
              KeySpace.initial(100),
              LogPosition.ORIGIN,
              new Published<>(KeySpace.initial(100)),
              new WatchFeed(
                  kit.<WatcherHub.Command>createTestProbe().ref(), new EventLog(1000, 1 << 20)),
              (bytes, unused) -> onDisk(bytes)));
  private long index;

  private Value onDisk(Bytes bytes) {
    return new FakeDiskValue(bytes, this::onRead, () -> hitsLeft.getAndDecrement() > 0);
  }

  private void onRead() {
    readers.add(Thread.currentThread().getName());
    if (failuresLeft.getAndDecrement() > 0) {
      throw new UnreadableValue(UnreadableValue.Reason.DAMAGED, "damaged");
    }
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void comparisonsReadElsewhereAndLaterMessagesWait() {
    send(put(), swap(LARGE), putIf(Relation.EQUAL, LARGE), put());
    send(putIf(Relation.GREATER, Bytes.utf8("a")));
    send(put());

    assertEquals(
        List.of(4L, 5L, 6L),
        member.receiveSeveralMessages(3).stream().map(each -> each.tree().index()).toList());
    assertEquals(3, readers.size());
    assertTrue(readers.stream().allMatch(name -> name.contains("blocking-io")), readers.toString());
  }

  @Test
  void anotherLengthNeedsNoReadAndNeitherDoesAValueThatWasJustCached() {
    hitsLeft.set(1);
    send(put(), swap(Bytes.utf8("short")), putIf(Relation.EQUAL, Bytes.utf8("short")), swap(LARGE));

    assertEquals(2, member.receiveMessage().tree().index());
    assertEquals(List.of(), List.copyOf(readers));
  }

  @Test
  void anEntryThatMeetsADamagedValueIsAppliedOnceAfterTheRepair() {
    failuresLeft.set(1);
    send(put(), putIf(Relation.GREATER, Bytes.utf8("a")), put());

    KeySpaceActor.Applied applied = member.receiveMessage();
    assertEquals(3, applied.tree().index());
    assertEquals(new LogPosition(1, 3), applied.position());
    assertEquals(2, readers.size());
  }

  private void send(Command... commands) {
    List<Attached<Proposer>> entries = new ArrayList<>();
    for (Command command : commands) {
      Payload payload = new Payload.Command(CommandCodec.encode(command));
      LogEntry entry =
          new LogEntry(new LogPosition(1, ++index), RequestId.NONE, new Stamp(index, 0), payload);
      entries.add(new Attached<>(entry, Optional.empty()));
    }
    actor.tell(new KeySpaceActor.Apply(entries, member.ref()));
  }

  private static Command put() {
    return new Command.Set(KeyPath.of("/k"), LARGE, false, Ttl.PERMANENT, false);
  }

  private static Command swap(Bytes expected) {
    return new Command.CompareAndSwap(
        KeyPath.of("/k"), LARGE, false, Ttl.PERMANENT, false, Command.Condition.value(expected));
  }

  private static Command putIf(Relation relation, Bytes operand) {
    Compare compare =
        new Compare(KeyRange.of(KEY), KeyOperation.Target.VALUE, relation, 0, operand);
    KeyOperation put = new KeyOperation.Put(KEY, LARGE, false, false, false);
    return new Command.Operate(new KeyOperation.Txn(List.of(compare), List.of(put), List.of()));
  }
}
