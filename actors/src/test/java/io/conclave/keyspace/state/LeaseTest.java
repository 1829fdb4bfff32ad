package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests keys with a lease, written through either API. */
final class LeaseTest {
  private static final long LEASE = 0x694d_7b3f_4c1a_8b05L;
  private static final long OTHER = -1;
  private static final long SECONDS = 10;

  private KeySpace tree = FlatKeyProperties.ofCommandVersion(CommandVersion.LEASE.number);
  private List<LiveEvent> told = List.of();
  private long now = 10_000;

  @BeforeEach
  void grant() {
    assertInstanceOf(Outcome.Done.class, apply(new Command.Grant(LEASE, SECONDS)));
  }

  private Outcome apply(Command command) {
    KeySpace.Result result = tree.apply(command, new Stamp(now, 0));
    tree = result.after();
    told = result.events();
    return result.outcome();
  }

  @Test
  void leasesAndTheirKeysAreListedAndCountedFromAnyPlace() {
    apply(new Command.Grant(OTHER, SECONDS));
    assertEquals(LEASE, tree.leasesFrom(0).iterator().next().id());
    assertEquals(OTHER, tree.leasesFrom(LEASE + 1).iterator().next().id());
    IntStream.range(100, 900).forEach(i -> put("/k" + i, LEASE));
    IntStream.range(200, 500).forEach(i -> put("/k" + i, OTHER));
    var lease = tree.lease(LEASE).orElseThrow();
    assertEquals(500, lease.lazyKeys().size());
    assertEquals(150, lease.count(new KeyRange(Bytes.utf8("/k150"), Bytes.utf8("/k6"))));
    assertEquals("/k500", lease.keysFrom(Bytes.utf8("/k2")).next().utf8());
  }

  private Outcome put(String key, long lease) {
    return apply(new Command.Operate(ofPut(key, lease)));
  }

  private static Put ofPut(String key, long lease) {
    return new Put(Bytes.utf8(key), Bytes.utf8("x"), lease, false, false, false);
  }

  private List<String> keys() {
    return tree.lease(LEASE).orElseThrow().keys().stream().map(Bytes::utf8).toList();
  }

  private boolean exists(String key) {
    var found = (Outcome.Operated) tree.read(Range.of(KeyRange.of(Bytes.utf8(key))));
    return !((KeyResult.Found) found.result()).keys().isEmpty();
  }

  private NodeView ofV2(String key) {
    Lookup found = tree.get(KeyPath.of(key), false, false, now);
    return assertInstanceOf(Lookup.Found.class, found).event().node();
  }

  private void sync() {
    apply(new Command.Sync());
  }

  @Test
  void endsWithAllItsKeysAtOnceAndNotEarlier() {
    List<String> all = List.of("/a", "/a/b", "bare", "bare/b");
    all.forEach(key -> put(key, LEASE));
    put("/other", 0);
    assertEquals(all, keys());
    now += SECONDS * 1000 - 1;
    sync();
    assertEquals(all, keys());
    now++;
    assertTrue(tree.wantsSync(now));
    sync();
    assertTrue(tree.lease(LEASE).isEmpty());
    all.forEach(key -> assertFalse(exists(key), key));
    assertTrue(exists("/other"));
    assertTrue(tree.nextExpiry().isEmpty());
  }

  @Test
  void lastsAsLongAsItIsRenewed() {
    put("/a", LEASE);
    for (int i = 0; i < 5; i++) {
      now += SECONDS * 1000 - 1;
      sync();
      assertEquals(
          new Outcome.Renewed(List.of(0L, SECONDS), tree.index()),
          apply(new Command.KeepAlive(List.of(OTHER, LEASE))));
    }
    assertTrue(exists("/a"));
  }

  @Test
  void revokingDeletesItsKeys() {
    put("/a", LEASE);
    put("/b", LEASE);
    apply(new Command.Revoke(LEASE));
    assertEquals(2, told.size());
    assertTrue(told.stream().allMatch(one -> one.event().action() == KeyEvent.Action.DELETE));
    assertFalse(exists("/a") || exists("/b"));
    assertEquals(Outcome.Rejected.LEASE_NOT_FOUND, apply(new Command.Revoke(LEASE)));
    assertEquals(Outcome.Rejected.LEASE_NOT_FOUND, put("/a", LEASE));
  }

  @Test
  void anUnknownLeaseIsReportedBeforeAMissingKey() {
    var put =
        new Command.Operate(
            new KeyOperation.Put(Bytes.utf8("/none"), Bytes.EMPTY, LEASE, true, false, false));
    assertEquals(Outcome.Rejected.KEY_NOT_FOUND, apply(put));
    apply(new Command.Revoke(LEASE));
    assertEquals(Outcome.Rejected.LEASE_NOT_FOUND, apply(put));
  }

  @Test
  void isATtlForV2() {
    put("/a", LEASE);
    now += 2_000;
    assertEquals(SECONDS - 2, ofV2("/a").ttl());
    assertEquals(10_000 + SECONDS * 1000, ofV2("/a").expiration());
    assertEquals(SECONDS - 2, ofV2("/").nodes().getFirst().ttl());
    apply(new Command.KeepAlive(List.of(LEASE)));
    assertEquals(SECONDS, ofV2("/a").ttl());
  }

  @Test
  void whoeverWritesAKeyWithoutItTakesTheKeyAway() {
    List<String> all = List.of("/a", "/b", "/c", "/d", "/e", "/f/g/h", "/keep");
    all.forEach(key -> put(key, LEASE));
    put("/a", 0);
    apply(V2Store.set("/b", "2"));
    apply(V2Store.update("/c", "2"));
    apply(V2Store.refresh("/d", 60));
    apply(V2Store.delete("/e"));
    apply(V2Store.deleteAll("/f"));
    assertEquals(List.of("/keep"), keys());
    apply(new Command.Operate(new Put(Bytes.utf8("/keep"), Bytes.EMPTY, 0, false, true, false)));
    assertEquals(List.of("/keep"), keys());
    apply(new Command.Revoke(LEASE));
    assertTrue(exists("/a") && exists("/b") && exists("/c") && exists("/d"));
    assertFalse(exists("/keep"));
    assertEquals(60, ofV2("/d").ttl());
  }

  @Test
  void aKeyHasOneLease() {
    apply(new Command.Grant(OTHER, SECONDS));
    put("/a", LEASE);
    put("/a", OTHER);
    assertEquals(List.of(), keys());
    apply(new Command.Revoke(LEASE));
    assertTrue(exists("/a"));
    apply(new Command.Revoke(OTHER));
    assertFalse(exists("/a"));
  }

  @Test
  void isCompared() {
    put("/a", LEASE);
    var compare =
        new Compare(
            KeyRange.of(Bytes.utf8("/a")), Target.LEASE, Relation.EQUAL, LEASE, Bytes.EMPTY);
    var txn = new Txn(List.of(compare), List.of(ofPut("/yes", 0)), List.of());
    apply(new Command.Operate(txn));
    assertTrue(exists("/yes"));
  }

  @Test
  void isGrantedOnce() {
    assertEquals(Outcome.Rejected.LEASE_EXISTS, apply(new Command.Grant(LEASE, 1)));
  }

  /** Members of the previous release refuse them, and all members must apply an entry alike. */
  @Test
  @Tag("gate")
  void takesOnlySoManyKeysBeforeAllMembersAreUpgraded() {
    for (int i = 0; !tree.lease(LEASE).orElseThrow().isLarge(); i++) {
      put("/many/" + i, LEASE);
    }
    assertEquals(Outcome.Rejected.LEASE_FULL, put("/one/more", LEASE));
    apply(new Command.Revoke(LEASE));
    assertEquals(FlatKeyProperties.withRevisions().treeBytes(), tree.treeBytes());
  }

  /** Leases expire a thousand keys at a time, because a member can do nothing else meanwhile. */
  @Test
  void manyEndOneAfterTheOther() {
    IntStream.range(1, 3_000)
        .forEach(id -> {
          apply(new Command.Grant(id, 1));
          put("/" + id, id);
        });
    now += 1_000;
    for (int i = 0; i < 3; i++) {
      assertTrue(tree.wantsSync(now));
      sync();
      assertTrue(told.size() <= KeySpace.EXPIRE_MAX);
    }
    assertFalse(tree.wantsSync(now));
  }

  @Test
  void isInSnapshots() {
    List.of("/a", "/a/b", "bare", "//", "/d/e/f").forEach(key -> put(key, LEASE));
    apply(new Command.Grant(OTHER, 5));
    TreeCodec.Reader reader = new TreeCodec.Reader();
    TreeCodec.write(tree, reader::accept);
    KeySpace restored = reader.finish();
    assertEquals(tree, restored);
    assertEquals(
        keys(), restored.lease(LEASE).orElseThrow().keys().stream().map(Bytes::utf8).toList());
    assertEquals(tree.treeBytes(), restored.treeBytes());
    apply(new Command.Operate(new DeleteRange(KeyRange.of(Bytes.utf8("/a")), false)));
    assertFalse(tree.equals(restored));
  }
}
