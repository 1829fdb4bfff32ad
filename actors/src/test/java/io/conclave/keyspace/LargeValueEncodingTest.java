package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.ValueKeeper;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Large values are encoded by reference, which must not show in the stored bytes. */
final class LargeValueEncodingTest {
  private static final List<Bytes> VALUES =
      Stream.of(5_000, 0, 1_023, 1_024, 70_000, 3).map(LargeValueEncodingTest::random).toList();

  private static Bytes random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return Bytes.adopt(bytes);
  }

  @Test
  void aPayloadIsEncodedLikeOtherBytes() {
    BinaryWriter copied = new BinaryWriter(0).writeBytes(Bytes.join(VALUES));
    BinaryWriter shared = new BinaryWriter(0).writePayload(VALUES);
    VALUES.forEach(copied::writeBytes);
    VALUES.forEach(shared::writePayload);
    assertEquals(copied.finish(), shared.finish());
  }

  @Test
  void aTransactionWithACallerIsDecodedOnlyAtItsExactLength() {
    List<KeyOperation> puts = new ArrayList<>();
    VALUES.forEach(
        value -> puts.add(new KeyOperation.Put(random(9), value, 7, false, false, false)));
    var txn = new Command.Operate(new KeyOperation.Txn(List.of(), puts, puts));
    var command = new Command.WithCaller(new Caller.Guest(), false, false, Bytes.utf8("cn"), txn);
    Bytes encoded = CommandCodec.encode(command);
    assertEquals(command, CommandCodec.decode(encoded));
    assertThrows(MalformedData.class, () -> CommandCodec.decode(encoded.concat(random(1))));
    assertThrows(
        MalformedData.class, () -> CommandCodec.decode(encoded.slice(0, encoded.length() - 1)));
  }

  @Test
  void aSmallKeyDoesNotKeepItsLargeTransactionAlive() {
    var small = new KeyOperation.Put(random(1_500), random(2_000), false, false, false);
    var large = new KeyOperation.Put(random(9), random(1 << 20), false, false, false);
    Bytes entry =
        CommandCodec.encode(
            new Command.Operate(new KeyOperation.Txn(List.of(), List.of(small, large), List.of())));
    var txn = (KeyOperation.Txn) ((Command.Operate) CommandCodec.decode(entry)).operation();
    var survivor = (KeyOperation.Put) txn.success().getFirst();
    assertEquals(1_500, survivor.key().retainedBytes());
    assertEquals(0, survivor.value().retainedBytesBeside(entry));
    assertEquals(2_000, ValueKeeper.IN_HEAP.keepIfLarge(survivor.value()).read().retainedBytes());
    assertEquals(2_000, ValueStore.IN_HEAP.keep(survivor.value(), 1).read().retainedBytes());
  }

  @Test
  void aSnapshotNumbersEachValueOnceByItsIdentity() {
    List<Bytes> values = Stream.generate(() -> Bytes.adopt(new byte[1_024])).limit(3_000).toList();
    List<Value> passed = new ArrayList<>();
    var numbering = new ValueWriter.Numbering(passed::add);
    for (int i = 0; i < 2 * values.size(); i++) {
      int number = i % values.size();
      BinaryWriter out = new BinaryWriter(0);
      numbering.write(out, values.get(number));
      assertEquals(
          number, new BinaryReader(out.finish()).readVarint() - ValueWriter.FIRST_REFERENCE);
    }
    assertEquals(values.size(), passed.size());
  }
}
