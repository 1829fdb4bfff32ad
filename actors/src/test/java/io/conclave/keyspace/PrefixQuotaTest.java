package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.member.agreement.StateHash;
import io.conclave.raft.core.Stamp;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests which writes the quotas of prefixes refuse. */
final class PrefixQuotaTest {
  private StoreRig store = new StoreRig(CommandVersion.PREFIX_QUOTA.number);

  private Outcome limit(String prefix, long bytes) {
    return store.apply(new Command.SetQuota(Bytes.utf8(prefix), bytes));
  }

  private static Bytes value(int length) {
    return Bytes.adopt(new byte[length]);
  }

  private static KeyOperation put(String key, int length) {
    return new KeyOperation.Put(Bytes.utf8(key), value(length), false, false, false);
  }

  private static KeyOperation delete(String prefix) {
    return new KeyOperation.DeleteRange(KeyRange.withPrefix(Bytes.utf8(prefix)), false);
  }

  private Outcome txn(KeyOperation... operations) {
    return store.apply(
        new Command.Operate(
            new KeyOperation.Txn(
                List.of(), List.of(operations), List.of(put("/a/other-branch", 99_999)))));
  }

  private void accepts(KeyOperation... operations) {
    assertInstanceOf(Outcome.Operated.class, txn(operations));
  }

  private void refuses(String prefix, KeyOperation... operations) {
    long before = StateHash.of(store.tree);
    assertEquals(prefix, assertInstanceOf(Outcome.OverQuota.class, txn(operations)).quota().name());
    assertEquals(before, StateHash.of(store.tree));
  }

  @Test
  void nestedQuotasAllApplyAndOtherKeysContinue() {
    limit("/a/", 5000);
    limit("/a/b/", 2000);
    limit("bare/", 1);
    accepts(put("/a/b/1", 1500));
    refuses("/a/b/", put("/free", 1), put("/a/b/2", 1500));
    refuses("/a/", put("/a/1", 2000), put("/a/2", 2000));
    refuses("/a/", put("/a/", 9000));
    refuses("bare/", put("bare/x", 0));
    accepts(put("/a", 9000), put("/ab/x", 9000), put("a/x", 9000), put("/bare/x", 1));
    limit("/", 1);
    refuses("/", put("/a/b/2", 1));
    accepts(put("x", 1));
    limit("/", 0);
    accepts(put("/a/b/2", 1));
  }

  @Test
  void longerRevisionsLeasesAndTtlsAreNoGrowth() {
    store.apply(new Command.Grant(-1, 60));
    for (int length = 0; length < 8; length++) {
      accepts(put("/a/" + length, length));
    }
    limit("/a/", 1);
    for (int i = 0; i < 400; i++) {
      String key = "/a/" + i % 8;
      accepts(put(key, i % 8));
      accepts(new KeyOperation.Put(Bytes.utf8(key), Bytes.EMPTY, -1, true, false, false));
      assertInstanceOf(
          Outcome.Changed.class,
          store.apply(
              new Command.Update(KeyPath.of(key), Bytes.EMPTY, false, new Ttl.Seconds(9), true)));
      refuses("/a/", put(key, i % 8 + 1));
    }
  }

  @Test
  void existingKeysGrowIntoABoundedMarginAlsoFarAboveTheQuota() {
    store = new StoreRig(CommandVersion.QUOTA_MARGIN.number);
    accepts(put("/a/1", 50_000), put("/a/2", 50_000), put("/a/3", 50_000));
    limit("/a/", 1);
    refuses("/a/", put("/a/new", 0));
    refuses("/a/", put("/a/1", 53_000));
    accepts(put("/a/1", 52_000));
    accepts(put("/a/1", 54_000));
    store.restart();
    refuses("/a/", put("/a/1", 54_200));
    // Small marks still fit, until the other half of the margin is used up too.
    for (int i = 1; i <= 41; i++) {
      accepts(put("/a/2", 50_000 + 100 * i));
    }
    refuses("/a/", put("/a/2", 54_200));
    accepts(delete("/a/3"));
    accepts(put("/a/1", 56_000));
    accepts(put("/a/1", 58_000));
    refuses("/a/", put("/a/1", 60_000));
  }

  @Test
  void theLastStatusOfAPodFitsOnlyFromItsVersionOn() {
    store = new StoreRig(CommandVersion.QUOTA_MARGIN.number);
    accepts(
        put("/registry/pods/n/a", 3000),
        put("/registry/pods/n/b", 3000),
        put("/registry/secrets/n/a", 3000));
    limit("/registry/", 1);
    refuses("/registry/", put("/registry/pods/n/a", 33_000));
    store.apply(new Command.RaiseVersion(CommandVersion.POD_MARGIN.number));
    refuses("/registry/", put("/registry/secrets/n/a", 6000));
    refuses("/registry/", put("/registry/pods/n/a", 33_000), put("/registry/secrets/n/a", 3001));
    refuses("/registry/", put("/registry/pods/n/new", 0));
    refuses("/registry/", put("/registry/pods/n/a", 70_000));
    accepts(put("/registry/pods/n/a", 63_000));
    accepts(put("/registry/pods/n/a", 123_000));
    store.restart();
    refuses("/registry/", put("/registry/pods/n/b", 33_000));
    accepts(put("/registry/pods/n/b", 3100));
    accepts(put("/registry/secrets/n/a", 3100));
    accepts(delete("/registry/pods/n/a"));
    accepts(put("/registry/pods/n/b", 33_000));
  }

  @Test
  void theMarginAndRenewalsAreStoredOnlyFromTheirVersionOn() {
    for (CommandVersion version :
        List.of(CommandVersion.PREFIX_QUOTA, CommandVersion.QUOTA_MARGIN)) {
      store = new StoreRig(version.number);
      store.apply(new Command.Grant(7, 60));
      store.apply(new Command.KeepAlive(List.of(7L)));
      accepts(put("/a/1", 10));
      limit("/a/", 100);
      txn(put("/a/1", 100));
      var snapshot = new StringBuilder();
      TreeCodec.write(
          store.tree, part -> snapshot.append(HexFormat.of().formatHex(part.unsafeArray())));
      store.restart();
      boolean isNew = version == CommandVersion.QUOTA_MARGIN;
      assertEquals(isNew, snapshot.toString().contains("21032f612f64000064"));
      assertEquals(isNew, snapshot.toString().contains("220000000000000007"));
      assertEquals(isNew, store.tree.lease(7).orElseThrow().wasKeptAlive());
    }
  }

  @Test
  void theDeletesOfATransactionMakeRoomOnceAndOnlyInTheirPrefix() {
    accepts(put("/a/1", 2000), put("/a/2", 2000), put("/b/1", 9000));
    limit("/a/", 1);
    accepts(put("/a/3", 2000), delete("/a/1"));
    accepts(put("/a/3", 3000), put("/a/2", 1000));
    refuses("/a/", delete("/a/2"), delete("/a/2"), delete("/b/"), put("/a/4", 1001));
    refuses("/a/", delete("/a/"), put("/a/3", 5000));
    accepts(delete("/a/"));
  }

  @Test
  void everyGrowingWriteOfV2IsRefused() {
    accepts(put("/a/k", 1));
    limit("/a/", 100);
    KeyPath key = KeyPath.of("/a/k");
    for (Command write :
        List.of(
            new Command.Set(key, value(99), false, Ttl.PERMANENT, false),
            new Command.Create(KeyPath.of("/a/dir"), Bytes.EMPTY, true, Ttl.PERMANENT),
            new Command.CreateInOrder(KeyPath.of("/a"), value(99), false, Ttl.PERMANENT),
            new Command.Update(key, value(99), false, Ttl.PERMANENT, false),
            new Command.CompareAndSwap(
                key, value(99), false, Ttl.PERMANENT, false, Command.Condition.value(value(1))))) {
      assertEquals(
          V2Error.Code.QUOTA_EXCEEDED,
          assertInstanceOf(Outcome.Refused.class, store.apply(write)).error().code());
    }
    assertEquals(5, store.tree.quotas().list().getFirst().refusals());
  }

  @Test
  void batchesAndRestartsDoNotChangeTheDecisions() {
    var random = new Random(1);
    KeySpaceBatch batch = new StoreRig(CommandVersion.PREFIX_QUOTA.number).tree.batch();
    for (int i = 0; i < 1000; i++) {
      String prefix = "/a".repeat(random.nextInt(3)) + "/";
      List<KeyOperation> writes =
          List.of(
              put(prefix + random.nextInt(20), random.nextInt(1500)),
              delete(prefix + random.nextInt(60)));
      Command command =
          i % 50 == 0
              ? new Command.SetQuota(Bytes.utf8(prefix), 4000L * random.nextInt(4))
              : new Command.Operate(new KeyOperation.Txn(List.of(), writes, List.of()));
      assertEquals(batch.apply(command, Stamp.ZERO).outcome(), store.apply(command));
      if (i % 70 == 0) {
        store.restart();
      }
    }
    assertEquals(StateHash.of(batch.seal()), StateHash.of(store.tree));
  }

  @Test
  void theNumberOfQuotasIsLimited() {
    for (int i = 0; i < PrefixQuotas.COUNT_MAX; i++) {
      limit(i + "/", 1);
    }
    assertEquals(Outcome.Rejected.TOO_MANY_QUOTAS, limit("/", 1));
    assertEquals(Outcome.Rejected.QUOTA_NOT_FOUND, limit("/", 0));
    assertInstanceOf(Outcome.Done.class, limit("0/", 2));
  }

  @Test
  void theStoredFormsArePinned() {
    var command = new Command.SetQuota(Bytes.utf8("/a/"), 7);
    Bytes stored = Bytes.adopt(HexFormat.of().parseHex("0b1a032f612f07"));
    assertEquals(stored, CommandCodec.encode(command));
    assertEquals(command, CommandCodec.decode(stored));

    accepts(put("/a/1", 10), put("/a/b/2", 2000));
    store.apply(command);
    store.clusterTime = 9;
    refuses("/a/", put("/a/3", 0));
    var snapshot = new StringBuilder();
    TreeCodec.write(
        store.tree, part -> snapshot.append(HexFormat.of().formatHex(part.unsafeArray())));
    assertTrue(snapshot.toString().contains("20032f612f070109"));
    assertEquals(
        2264,
        store.tree.usedBytes(store.tree.quotas().list().getFirst()),
        "old log entries would be decided differently");
  }

  @Test
  void aNameIsPrintable() {
    assertEquals("/grün/", new PrefixQuota(Bytes.utf8("/grün/"), 1, 0, 0).name());
    assertEquals(
        "\\x0a\\xff/", new PrefixQuota(Bytes.adopt(new byte[] {10, -1, '/'}), 1, 0, 0).name());
  }
}
