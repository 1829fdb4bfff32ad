package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyChange;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyResult;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.tree.BulkDelete;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.RangeReader;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.keyspace.tree.StoredNodes;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the v3 keys with a sorted map, while v2 writes the same keys. Any key may exist, as a
 * parent, child or sibling of others.
 */
@Order(1)
@Tag("gate")
final class FlatKeyProperties {
  private static final String ALPHABET = "//!-ab0._\u0001\u00ff";
  private static final int ROUNDS = 1_500;
  private static final int LEASES = 3;
  private static final int INDEX_BYTES = 48;
  private static final MemberId ONE = new MemberId(1);

  private final NavigableMap<Bytes, KeyValue> model = new TreeMap<>();
  private KeySpace tree = withRevisions();

  /** All keys as they were after each index. */
  private final NavigableMap<Long, List<KeyValue>> past = new TreeMap<>();

  /** All keys, as reconstructed by a watcher that receives every change. */
  private final NavigableMap<Bytes, KeyValue> watched = new TreeMap<>();

  private long heardOf;

  /** A tree of a cluster whose members all know v3. */
  static KeySpace withRevisions() {
    return ofCommandVersion(CommandCodec.VERSION);
  }

  static KeySpace ofCommandVersion(int version) {
    KeySpaceBatch batch = KeySpace.initial(100).batch();
    var member = new Membership.Member(ONE, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    batch.apply(new Command.Publish(ONE, "one", List.of(), version), Stamp.ZERO);
    return batch.seal();
  }

  private static Bytes key(RandomGenerator random, int lengthMax) {
    byte[] key = new byte[1 + random.nextInt(lengthMax)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) ALPHABET.charAt(random.nextInt(ALPHABET.length()));
    }
    return Bytes.adopt(key);
  }

  private static KeyRange range(RandomGenerator random) {
    Bytes from = key(random, random.nextInt(3) == 0 ? 1 : 5);
    return switch (random.nextInt(4)) {
      case 0 -> KeyRange.from(from);
      case 1 -> KeyRange.of(from);
      default -> new KeyRange(from, key(random, 5));
    };
  }

  private NavigableMap<Bytes, KeyValue> part(KeyRange range) {
    if (range.isOneKey()) {
      return model.subMap(range.key(), true, range.key(), true);
    } else if (!range.hasEnd()) {
      return model.tailMap(range.key(), true);
    }
    return range.key().compareTo(range.end()) >= 0
        ? new TreeMap<>()
        : model.subMap(range.key(), true, range.end(), false);
  }

  private KeyValue next(Bytes key, Bytes value, long revision, long lease) {
    KeyValue before = model.get(key);
    return new KeyValue(
        key,
        value,
        before == null ? Revisions.first(revision) : before.revisions().next(revision),
        lease);
  }

  private Outcome apply(Command command) {
    KeySpace before = tree;
    KeySpace.Result result = tree.apply(command, new Stamp(10, 0));
    tree = result.after();
    long grown = tree.treeBytes() - before.treeBytes();
    assertTrue(grown <= before.growth(command) + INDEX_BYTES, () -> grown + " by " + command);
    return result.outcome();
  }

  private KeyResult operate(KeyOperation operation) {
    return assertInstanceOf(Outcome.Operated.class, apply(new Command.Operate(operation)))
        .result()
        .resolved();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void agreesWithASortedMap(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    long empty = tree.treeBytes();
    for (int lease = 1; lease <= LEASES; lease++) {
      apply(new Command.Grant(lease, 60));
    }
    for (int i = 0; i < ROUNDS; i++) {
      String context = "seed " + seed + ", round " + i;
      long revision = tree.index() + 1;
      Bytes value = Bytes.utf8("v" + i);
      Bytes key = key(random, 6);
      switch (random.nextInt(9)) {
        case 0, 1, 2, 3 -> {
          long lease = random.nextInt(LEASES + 1);
          operate(new Put(key, value, lease, false, false, false));
          model.put(key, next(key, value, revision, lease));
        }
        case 4 -> {
          KeyRange range = KeyRange.of(key);
          long count = part(range).size();
          assertEquals(
              new KeyResult.Deleted(count, List.of()), operate(new DeleteRange(range, false)));
          part(range).clear();
        }
        case 5 -> {
          KeyRange range = range(random);
          if (part(range).size() < 12) {
            List<KeyValue> gone = List.copyOf(part(range).values());
            assertEquals(
                new KeyResult.Deleted(gone.size(), gone), operate(new DeleteRange(range, true)));
            part(range).clear();
          }
        }
        case 6 -> {
          long lease = random.nextInt(20 * LEASES);
          if (apply(new Command.Revoke(lease)) instanceof Outcome.Done) {
            model.values().removeIf(one -> one.lease() == lease);
            apply(new Command.Grant(lease, 60));
          }
        }
        default -> writeByV2(random, value, revision);
      }
      checkRange(random, context);
      checkHistory(random, context);
      if (i % 10 == 0) {
        checkBulkDelete(random, context);
      }
      if (i % 100 == 0) {
        assertEquals(List.copyOf(model.values()), all(tree), context);
        TreeCodec.Reader snapshot = new TreeCodec.Reader();
        TreeCodec.write(tree, snapshot::accept);
        KeySpace restored = snapshot.finish();
        assertEquals(tree, restored, context);
        assertEquals(restored.treeBytes(), tree.treeBytes(), context);
      }
    }
    for (Bytes key : List.copyOf(model.keySet())) {
      operate(new DeleteRange(KeyRange.of(key), false));
    }
    List<StoredNode> left = new ArrayList<>();
    tree.storedNodes().forEachRemaining(left::add);
    assertTrue(
        left.stream().allMatch(node -> node.kind() == StoredNode.Kind.DIRECTORY), "v2's own");
    for (StoredNode node : left) {
      if (node.depth() == 1) {
        apply(new Command.Delete(KeyPath.ROOT.child(node.name()), true, true));
      }
    }
    for (int lease = 1; lease <= LEASES; lease++) {
      assertEquals(List.of(), tree.lease(lease).orElseThrow().keys());
      apply(new Command.Revoke(lease));
    }
    assertEquals(empty, tree.treeBytes());
  }

  /**
   * Mixes both APIs, TTLs, leases, quotas and compactions. A twin applies the decoded commands in
   * batches and restarts from its snapshots, and must never differ.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void aTwinThatRestartsAgreesInAMixedSeries(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    apply(new Command.Sync());
    KeySpaceBatch twin = tree.batch();
    long time = 10;
    Set<Object> outcomes = new HashSet<>();
    for (int i = 0; i < ROUNDS; i++) {
      time += random.nextInt(200);
      Command command = mixedCommand(random, time);
      String context = "seed " + seed + ", round " + i;
      var stamp = new Stamp(time, 1_700_000_000_000L);
      KeySpace.Result result = tree.apply(command, stamp);
      Outcome ofTwin =
          twin.apply(CommandCodec.decode(CommandCodec.encode(command)), stamp).outcome();
      assertEquals(resolved(result.outcome()), resolved(ofTwin), context);
      outcomes.add(
          ofTwin instanceof Outcome.Refused(V2Error error) ? error.code() : ofTwin.getClass());
      tree = result.after();
      hearAll();
      past.put(tree.revision(), List.copyOf(all(tree)));
      assertEquals(past.lastEntry().getValue(), List.copyOf(watched.values()), context);
      assertEquals(watched.size(), tree.keyCount(), context);
      if (random.nextInt(40) == 0) {
        twin = restarted(twin.seal(), context).batch();
      }
    }
    assertTrue(
        outcomes.containsAll(
            List.of(V2Error.Code.QUOTA_EXCEEDED, Outcome.Operated.class, Outcome.Renewed.class)));
  }

  private static Outcome resolved(Outcome outcome) {
    return outcome instanceof Outcome.Operated done
        ? done.withResult(done.result().resolved())
        : outcome;
  }

  private KeySpace restarted(KeySpace twin, String context) {
    var reader = new TreeCodec.Reader();
    TreeCodec.write(twin, List.of(), reader::accept, reader::acceptLarge);
    KeySpace restored = reader.finish().withHistory(tree.history().limits());
    assertEquals(tree, restored, context);
    assertEquals(tree.treeBytes(), restored.treeBytes(), context);
    assertEquals(tree.keysHash(), restored.keysHash(), context);
    assertEquals(tree.nextExpiry(), restored.nextExpiry(), context);
    for (long at : past.descendingKeySet().stream().limit(6).toList()) {
      Optional<List<KeyValue>> expected = tree.at(at).map(old -> past.get(at));
      assertEquals(expected, restored.at(at).map(old -> List.copyOf(all(old))), context);
    }
    return restored;
  }

  private Command mixedCommand(RandomGenerator random, long time) {
    long lease = 1 + random.nextInt(LEASES);
    long revision = Math.max(1, tree.revision() - random.nextInt(30));
    return switch (random.nextInt(24)) {
      case 0, 1, 2, 3, 4, 5, 6, 7 -> KeySpaceProperties.randomCommand(random, tree.index());
      case 8, 9 -> new Command.Grant(lease, 2 + random.nextInt(20));
      case 10 ->
          random.nextBoolean()
              ? new Command.Revoke(lease)
              : new Command.RevokeUnused(List.of(lease));
      case 11 -> new Command.KeepAlive(List.of(lease));
      case 12 -> new Command.ExpireLeases(tree.leaseClock().runningUntil(time));
      case 13 ->
          random.nextBoolean() ? new Command.Compact(revision) : new Command.AutoCompact(revision);
      case 14 ->
          new Command.SetQuota(
              Bytes.utf8(random.nextBoolean() ? "/a/" : "/b/"), 100L * random.nextInt(20));
      case 15, 16 -> new Command.Operate(transaction(random));
      default -> new Command.Operate(write(random, mixedKey(random)));
    };
  }

  /** Many keys are those of v2's commands, or lie beside or below them. */
  private Bytes mixedKey(RandomGenerator random) {
    Bytes knownOrNull = watched.ceilingKey(Bytes.utf8("/").concat(key(random, 3)));
    return knownOrNull == null || random.nextInt(4) == 0
        ? key(random, 5)
        : random.nextBoolean() ? knownOrNull : knownOrNull.concat(key(random, 2));
  }

  private static KeyOperation write(RandomGenerator random, Bytes key) {
    Bytes value = Bytes.utf8(random.nextInt(8) == 0 ? "L".repeat(1020 + random.nextInt(8)) : "v1");
    return random.nextInt(5) > 0
        ? new Put(
            key,
            value,
            Math.max(0, random.nextInt(-LEASES, LEASES + 1)),
            false,
            false,
            random.nextBoolean())
        : new DeleteRange(random.nextBoolean() ? KeyRange.of(key) : KeyRange.withPrefix(key), true);
  }

  /** The writes of a branch have disjoint keys, as the API demands. */
  private KeyOperation transaction(RandomGenerator random) {
    Bytes key = mixedKey(random);
    var exists =
        new KeyOperation.Compare(
            KeyRange.of(key),
            KeyOperation.Target.VERSION,
            KeyOperation.Relation.GREATER,
            0,
            Bytes.EMPTY);
    return new KeyOperation.Txn(
        List.of(exists),
        List.of(
            write(random, key.concat(Bytes.utf8("/a"))),
            write(random, key.concat(Bytes.utf8("/b"))),
            Range.of(range(random))),
        List.of(write(random, key)));
  }

  private static KeyResult.Found read(KeySpace from, Range range) {
    return (KeyResult.Found) ((Outcome.Operated) from.read(range)).result();
  }

  private static List<KeyValue> all(KeySpace from) {
    return read(from, Range.of(KeyRange.ALL)).keys();
  }

  /** A bulk delete leaves the same tree as deleting the keys one by one. */
  private void checkBulkDelete(RandomGenerator random, String context) {
    KeyRange keys = range(random);
    long lease = 1 + random.nextInt(LEASES);
    boolean byLease = keys.isOneKey();
    BulkDelete.Split split =
        byLease ? BulkDelete.ofLease(tree.root(), lease) : BulkDelete.ofRange(tree.root(), keys);
    Command oneByOne =
        byLease ? new Command.Revoke(lease) : new Command.Operate(new DeleteRange(keys, false));
    Directory expected = tree.apply(oneByOne, new Stamp(10, 0)).after().root();
    assertEquals(nodes(expected), nodes(split.kept()), context);
    assertEquals(expected.dataBytes(), split.kept().dataBytes(), context);
    assertEquals(
        model.values().stream()
            .filter(one -> byLease ? one.lease() == lease : keys.contains(one.key()))
            .toList(),
        RangeReader.read(split.deleted(), Range.of(KeyRange.ALL), Long.MAX_VALUE).keys(),
        context);
  }

  private static List<StoredNode> nodes(Directory root) {
    List<StoredNode> nodes = new ArrayList<>();
    new StoredNodes(root).forEachRemaining(nodes::add);
    return nodes;
  }

  /** Checks that the changes reproduce all keys, and that reads at older revisions are correct. */
  private void checkHistory(RandomGenerator random, String context) {
    past.put(tree.revision(), List.copyOf(model.values()));
    hearAll();
    assertEquals(List.copyOf(model.values()), List.copyOf(watched.values()), context);
    long revision = past.firstKey() + random.nextLong(tree.revision() - past.firstKey() + 1);
    if (random.nextInt(10) == 0) {
      for (long at : List.of(past.ceilingKey(revision), past.firstKey())) {
        assertEquals(past.get(at), all(tree.at(at).orElseThrow()), context + ", at " + at);
      }
    }
  }

  private void hearAll() {
    for (var next = tree.changes().from(heardOf + 1);
        next.isPresent();
        next = tree.changes().from(heardOf + 1)) {
      heardOf = next.get().revision();
      next.get().forEach(KeyRange.ALL, this::hear);
    }
  }

  private void hear(KeyChange change) {
    KeyValue before =
        change.now().isPresent()
            ? watched.put(change.key(), change.now().get())
            : watched.remove(change.key());
    assertEquals(change.previous(), Optional.ofNullable(before));
    assertEquals(heardOf, change.revision());
    change.now().ifPresent(now -> assertEquals(heardOf, now.revisions().modified()));
  }

  /** Applies a v2 set or recursive delete, if the random key is a valid v2 path. */
  private void writeByV2(RandomGenerator random, Bytes value, long revision) {
    KeyPath path = FlatKey.pathOrNull(Bytes.utf8("/").concat(key(random, 4)));
    if (path == null) {
      return;
    }
    Bytes key = path.bytes();
    if (random.nextInt(3) > 0) {
      if (apply(new Command.Set(path, value, false, Ttl.PERMANENT, false))
          instanceof Outcome.Changed) {
        model.put(key, next(key, value, revision, 0));
      }
    } else if (apply(new Command.Delete(path, true, true)) instanceof Outcome.Changed) {
      model.remove(key);
      Bytes below = key.concat(Bytes.utf8("/"));
      model.subMap(below, true, key.concat(Bytes.utf8("0")), false).clear();
    }
  }

  private void checkRange(RandomGenerator random, String context) {
    KeyRange keys = range(random);
    List<KeyValue> wanted = List.copyOf(part(keys).values());
    int limit = random.nextInt(5);
    var plain = Range.of(keys);
    var limited =
        new Range(
            keys,
            limit,
            plain.order(),
            plain.target(),
            false,
            false,
            plain.modified(),
            plain.created());
    boolean more = limit > 0 && limit < wanted.size();
    assertEquals(
        new KeyResult.Found(more ? wanted.subList(0, limit) : wanted, more, wanted.size()),
        read(tree, limited),
        () -> context + ": " + keys.key().utf8() + " to " + keys.end().utf8());
  }
}
