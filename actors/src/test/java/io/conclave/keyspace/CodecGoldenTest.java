package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Command.Condition;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.GrowthMargin;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.ClusterState;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.codec.GoldenValues;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Member;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pins the formats of commands and of the tree, because data on disk must stay readable. */
final class CodecGoldenTest {
  private static final MemberId ONE = MemberId.parse("ce2a822cea30bfca");
  private static final KeyPath KEY = KeyPath.of("/foo/bär");
  private static final Bytes VALUE = Bytes.copyOf(new byte[] {'v', 0, -1});
  private static final Ttl MINUTE = new Ttl.Seconds(60);

  /** Returns the commands in the golden file, by name. Never change a value: add new ones. */
  private static Map<String, Command> commands() {
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("set", new Command.Set(KEY, VALUE, false, Ttl.PERMANENT, false));
    commands.put("set-root", new Command.Set(KeyPath.ROOT, Bytes.EMPTY, true, MINUTE, false));
    commands.put("set-refresh", new Command.Set(KEY, Bytes.EMPTY, false, MINUTE, true));
    commands.put("set-ttl-max", new Command.Set(KEY, VALUE, false, new Ttl.Seconds(-1), false));
    commands.put("create", new Command.Create(KEY, VALUE, false, MINUTE));
    commands.put("create-dir", new Command.Create(KEY, Bytes.EMPTY, true, Ttl.PERMANENT));
    commands.put("in-order", new Command.CreateInOrder(KEY, VALUE, false, Ttl.PERMANENT));
    commands.put("update", new Command.Update(KEY, VALUE, false, Ttl.PERMANENT, false));
    commands.put("update-dir", new Command.Update(KEY, Bytes.EMPTY, true, MINUTE, true));
    commands.put(
        "swap-value",
        new Command.CompareAndSwap(
            KEY, VALUE, false, MINUTE, false, Condition.value(Bytes.utf8("old"))));
    commands.put(
        "swap-index",
        new Command.CompareAndSwap(
            KEY, VALUE, false, Ttl.PERMANENT, true, new Condition(false, Bytes.EMPTY, -1)));
    commands.put("delete", new Command.Delete(KEY, false, false));
    commands.put("delete-dir", new Command.Delete(KEY, true, false));
    commands.put("delete-recursive", new Command.Delete(KEY, true, true));
    commands.put(
        "compare-and-delete",
        new Command.CompareAndDelete(KEY, new Condition(true, Bytes.EMPTY, 300)));
    commands.put("sync", new Command.Sync());
    commands.put(
        "publish", new Command.Publish(ONE, "grün", List.of("http://a:2379", "http://a:4001"), 1));
    commands.put("version", new Command.SetClusterVersion("2.3.0"));
    return commands;
  }

  /** Changes of users and roles, which came with the second version. */
  private static Map<String, Command> authCommands() {
    Bytes name = Bytes.utf8("jürgen");
    Names names = Names.of(List.of(VALUE, Bytes.EMPTY));
    Permissions half = new Permissions(true, names, Names.NULL);
    List<Bytes> none = List.of();
    Map<String, AuthChange> changes = new LinkedHashMap<>();
    changes.put("put-user", new AuthChange.PutUser(name, VALUE, names, none, none));
    changes.put(
        "change-user",
        new AuthChange.PutUser(name, Bytes.EMPTY, Names.NULL, List.of(VALUE), List.of(name)));
    changes.put("delete-user", new AuthChange.DeleteUser(VALUE));
    changes.put(
        "put-role", new AuthChange.PutRole(name, half, Permissions.ABSENT, Permissions.ABSENT));
    changes.put("change-role", new AuthChange.PutRole(name, Permissions.ABSENT, half, half));
    changes.put("delete-role", new AuthChange.DeleteRole(VALUE));
    changes.put("put-root", new AuthChange.PutUser(User.ROOT, VALUE, Names.NULL, none, none));
    changes.put("on", new AuthChange.Switch(true));
    changes.put("off", new AuthChange.Switch(false));
    Map<String, Command> commands = new LinkedHashMap<>();
    changes.forEach((key, change) -> commands.put(key, new Command.ChangeAuth(change)));
    return commands;
  }

  /** Commands that carry their caller, added in the third version. */
  private static Map<String, Command> askedCommands() {
    Bytes name = Bytes.utf8("jürgen");
    Command delete = new Command.Delete(KEY, true, true);
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("guest", new Command.WithCaller(new Caller.Guest(), false, false, delete));
    commands.put("owner", new Command.WithCaller(new Caller.Owner(), true, false, delete));
    Caller user = new Caller.Known(name, Bytes.utf8("12345678"));
    commands.put("user", new Command.WithCaller(user, false, true, delete));
    Caller certified = new Caller.Known(name, Bytes.EMPTY);
    Command on = new Command.ChangeAuth(new AuthChange.Switch(true));
    commands.put("certified", new Command.WithCaller(certified, false, false, on));
    return commands;
  }

  @Test
  void whoAsksHasTheBytesOfTheGoldenFile() {
    requireGolden("asked-codec-v1.txt", askedCommands());
  }

  /** The v3 changes of users and roles, added in the fifth version. */
  private static Map<String, Command> authCommandsOfV3() {
    Bytes name = Bytes.utf8("jürgen");
    Map<String, AuthChange> changes = new LinkedHashMap<>();
    changes.put("add-user", new AuthChange.SetPassword(name, VALUE, true));
    changes.put("set-password", new AuthChange.SetPassword(name, VALUE, false));
    changes.put("permit", new AuthChange.Permit(name, KEY.bytes(), true, false));
    changes.put("drop-role", new AuthChange.DropRole(name));
    changes.put("enable", new AuthChange.Enable());
    Map<String, Command> commands = new LinkedHashMap<>();
    changes.forEach((key, change) -> commands.put(key, new Command.ChangeAuth(change)));
    return commands;
  }

  @Test
  void whatV3DoesToUsersHasTheBytesOfTheGoldenFile() {
    requireGolden("auth-v3-codec-v1.txt", authCommandsOfV3());
  }

  /** The v3 key operations, added in the fourth version. */
  private static Map<String, Command> operations() {
    Bytes key = KEY.bytes();
    KeyRange one = KeyRange.of(key);
    KeyRange all = KeyRange.from(Bytes.utf8("bare"));
    var put = new KeyOperation.Put(key, VALUE, false, false, true);
    var touch = new KeyOperation.Put(Bytes.utf8("bare"), Bytes.EMPTY, true, true, false);
    var bounds = new KeyOperation.Bounds(2, 300);
    var range =
        new KeyOperation.Range(
            new KeyRange(key, VALUE),
            7,
            KeyOperation.Order.DESCEND,
            KeyOperation.SortTarget.VALUE,
            true,
            true,
            bounds,
            KeyOperation.Bounds.NONE);
    var compares =
        List.of(
            new KeyOperation.Compare(
                one, KeyOperation.Target.VALUE, KeyOperation.Relation.NOT_EQUAL, 0, VALUE),
            new KeyOperation.Compare(
                all, KeyOperation.Target.LEASE, KeyOperation.Relation.LESS, -5, Bytes.EMPTY));
    var nested = new KeyOperation.Txn(List.of(), List.of(put), List.of());
    Map<String, KeyOperation> operations = new LinkedHashMap<>();
    operations.put("put", put);
    operations.put("touch", touch);
    operations.put("delete", new KeyOperation.DeleteRange(one, false));
    operations.put("delete-all", new KeyOperation.DeleteRange(all, true));
    operations.put("range", range);
    operations.put("txn", new KeyOperation.Txn(compares, List.of(range, nested), List.of(touch)));
    Map<String, Command> commands = new LinkedHashMap<>();
    operations.forEach((name, each) -> commands.put(name, new Command.Operate(each)));
    return commands;
  }

  /** Returns a tree with all the state that only v3 operations create. */
  private static KeySpace treeWithOperations() {
    KeySpaceBatch batch = KeySpace.initial(20).batch();
    Member member = new Member(ONE, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    int version = CommandVersion.OPERATE.number;
    batch.apply(new Command.Publish(ONE, "one", List.of(), version), Stamp.ZERO);
    for (String key : List.of("/a", "/a/b", "bare/", "/a", "/twice")) {
      var put = new KeyOperation.Put(Bytes.utf8(key), VALUE, false, false, false);
      var txn = new KeyOperation.Txn(List.of(), List.of(put, put), List.of());
      batch.apply(new Command.Operate(txn), Stamp.ZERO);
    }
    KeyPath twice = KeyPath.of("/twice");
    batch.apply(new Command.Set(twice, VALUE, false, MINUTE, false), Stamp.ZERO);
    return batch.seal();
  }

  @Test
  void whatV3AsksForHasTheBytesOfTheGoldenFile() {
    requireGolden("operation-codec-v1.txt", operations(), treeWithOperations());
  }

  /** The lease commands, added in the fifth version. */
  private static Map<String, Command> leaseCommands() {
    Bytes bare = Bytes.utf8("bare");
    Command grant = new Command.Grant(-1, 60);
    var put = new KeyOperation.Put(KEY.bytes(), VALUE, -1, false, false, true);
    var other = new KeyOperation.Put(bare, Bytes.EMPTY, 0, true, false, false);
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("grant", grant);
    commands.put("grant-asked", new Command.WithCaller(new Caller.Guest(), false, true, grant));
    commands.put("put", new Command.Operate(put));
    commands.put(
        "txn", new Command.Operate(new KeyOperation.Txn(List.of(), List.of(other), List.of(put))));
    commands.put("keep-alive", new Command.KeepAlive(List.of(-1L, 0x694d7b3f4c1a8b05L)));
    commands.put("revoke", new Command.Revoke(7));
    return commands;
  }

  private static KeySpace treeWithLeases() {
    KeySpaceBatch batch = treeWithOperations().batch();
    Stamp stamp = new Stamp(5_000, 1_700_000_000_000L);
    leaseCommands().values().forEach(command -> batch.apply(command, stamp));
    for (String key : List.of("/foo", "bare/")) {
      var put = new KeyOperation.Put(Bytes.utf8(key), VALUE, -1, false, false, false);
      batch.apply(new Command.Operate(put), stamp);
    }
    batch.apply(new Command.Grant(7, 2), stamp);
    return batch.seal();
  }

  @Test
  void leasesHaveTheBytesOfTheGoldenFile() {
    requireGolden("lease-codec-v1.txt", leaseCommands(), treeWithLeases());
  }

  /** Returns a tree with a v3 change history. */
  private static KeySpace treeWithChanges() {
    KeySpaceBatch batch = treeWithOperations().batch();
    int version = CommandVersion.LEASE.number;
    batch.apply(new Command.Publish(ONE, "one", List.of(), version), Stamp.ZERO);
    leaseCommands().values().forEach(command -> batch.apply(command, Stamp.ZERO));
    batch.apply(new Command.Compact(batch.index()), Stamp.ZERO);
    batch.apply(new Command.Set(KeyPath.of("/a/d/x"), VALUE, false, MINUTE, false), Stamp.ZERO);
    batch.apply(new Command.Delete(KeyPath.of("/a/d"), true, true), Stamp.ZERO);
    operations().values().forEach(command -> batch.apply(command, Stamp.ZERO));
    return batch.seal();
  }

  @Test
  void changesHaveTheBytesOfTheGoldenFile() {
    requireGolden(
        "change-codec-v1.txt", Map.of("compact", new Command.Compact(300)), treeWithChanges());
  }

  @Test
  void theLeaseClockHasTheBytesOfTheGoldenFile() {
    Command expire = new Command.ExpireLeases(new LeaseClock(12_000, 4_000, 11_000, 11_000, 1_000));
    KeySpaceBatch batch = KeySpace.initial(20).batch();
    batch.apply(new Command.Grant(7, 2), new Stamp(6_000, 0));
    batch.apply(expire, new Stamp(12_001, 0));
    requireGolden("lease-clock-codec-v1.txt", Map.of("expire-leases", expire), batch.seal());
  }

  @Test
  void raisingTheVersionHasTheBytesOfTheGoldenFile() {
    requireGolden("founding-codec-v1.txt", Map.of("raise-version", new Command.RaiseVersion(6)));
  }

  @Test
  void theCommandsOfVersion7HaveTheBytesOfTheGoldenFile() {
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("raise-version", new Command.RaiseVersion(7));
    commands.put("auto-compact", new Command.AutoCompact(300));
    commands.put("discard-history", new Command.DiscardHistory(70_000));
    requireGolden("command-codec-v7.txt", commands);
  }

  @Test
  void theCommandsOfVersion8HaveTheBytesOfTheGoldenFile() {
    Command delete = new Command.Delete(KEY, true, true);
    Bytes name = Bytes.utf8("büro");
    Caller user = new Caller.Known(Bytes.utf8("jürgen"), Bytes.utf8("12345678"));
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("raise-version", new Command.RaiseVersion(8));
    commands.put("guest", new Command.WithCaller(new Caller.Guest(), true, false, name, delete));
    commands.put("owner", new Command.WithCaller(new Caller.Owner(), false, true, name, delete));
    commands.put("user", new Command.WithCaller(user, false, false, name, put("a", VALUE, -1)));
    requireGolden("command-codec-v8.txt", commands);
  }

  @Test
  void theCommandsAndMarksOfVersion9HaveTheBytesOfTheGoldenFile() {
    Permissions none = Permissions.ABSENT;
    Map<String, AuthChange> changes = new LinkedHashMap<>();
    changes.put("add-user", new AuthChange.SetPassword(Bytes.utf8("ann"), VALUE, true));
    changes.put("add-root-role", new AuthChange.PutRole(Role.ROOT, none, none, none));
    changes.put("permit", new AuthChange.Permit(Role.GUEST, KEY.bytes(), true, false));
    changes.put("enable", new AuthChange.Enable());
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("raise-version", new Command.RaiseVersion(9));
    changes.forEach((name, change) ->
        commands.put(name, new Command.ChangeAuth(new AuthChange.ThroughV3(change))));
    KeySpaceBatch batch = treeWithUsers().batch();
    commands.values().forEach(command -> batch.apply(command, Stamp.ZERO));
    KeySpace tree = batch.seal();
    assertTrue(tree.auth().marks().isGuestPrivate());
    assertEquals(List.of(Role.GUEST, Role.ROOT), List.copyOf(tree.auth().marks().roles()));
    requireGolden("command-codec-v9.txt", commands, tree);
  }

  @Test
  void theSecretAndTheCompactedEventsOfVersion15HaveTheBytesOfTheGoldenFile() {
    Command secret = new Command.SetTokenSecret(Bytes.utf8("random"));
    KeySpace tree = KeySpace.initial(10);
    Command set = new Command.Set(KeyPath.of("/k"), Bytes.utf8("v"), false, Ttl.PERMANENT, false);
    for (Command command :
        List.of(new Command.RaiseVersion(15), secret, set, set, new Command.Compact(2))) {
      tree = tree.apply(command, Stamp.ZERO).after();
    }
    requireGolden("command-codec-v15.txt", Map.of("set-token-secret", secret), tree);
  }

  @Test
  void theJumpOfVersion14HasTheBytesOfTheGoldenFile() {
    Command jump = new Command.SkipIndexes(5_000_000_000L);
    KeySpace tree = KeySpace.initial(10).apply(jump, Stamp.ZERO).after();
    requireGolden("command-codec-v14.txt", Map.of("skip-indexes", jump), tree);
  }

  @Test
  void theCommandsAndQuotasOfVersion11HaveTheBytesOfTheGoldenFile() {
    Command prune = new Command.RevokeUnused(List.of(-1L, 7L));
    Map<String, Command> commands = new LinkedHashMap<>();
    commands.put("raise-version", new Command.RaiseVersion(11));
    commands.put("set-quota", new Command.SetQuota(Bytes.utf8("/bär/"), 5_000_000_000L));
    commands.put("set-small-quota", new Command.SetQuota(Bytes.utf8("/full/"), 1));
    commands.put("set-root-quota", new Command.SetQuota(Bytes.utf8("/"), 300));
    commands.put("delete-quota", new Command.SetQuota(Bytes.utf8("/"), 0));
    commands.put("revoke-unused", prune);
    commands.put("with-caller", new Command.WithCaller(new Caller.Guest(), false, true, prune));

    KeySpaceBatch batch = KeySpace.initial(20).batch();
    Stamp stamp = new Stamp(5_000, 1_700_000_000_000L);
    batch.apply(new Command.RaiseVersion(10), stamp);
    batch.apply(new Command.Grant(-1, 60), stamp);
    batch.apply(new Command.Grant(7, 60), stamp);
    batch.apply(put("/bär/leased", VALUE, -1), stamp);
    commands.values().forEach(command -> batch.apply(command, stamp));
    batch.apply(put("/full/refused", VALUE, 0), stamp);
    KeySpace tree = batch.seal();
    assertTrue(tree.lease(-1).isPresent() && tree.lease(7).isEmpty());
    assertEquals(
        List.of(0L, 1L), tree.quotas().list().stream().map(PrefixQuota::refusals).toList());
    requireGolden("command-codec-v11.txt", commands, tree);
  }

  @Test
  void theMarginsAndRenewalsOfVersion12HaveTheBytesOfTheGoldenFile() {
    Command raise = new Command.RaiseVersion(12);
    KeySpaceBatch batch = KeySpace.initial(20).batch();
    List.of(
            new Command.RaiseVersion(10),
            raise,
            new Command.Grant(-1, 60),
            new Command.Grant(7, 60),
            new Command.KeepAlive(List.of(-1L)),
            put("/full/key", VALUE, 0),
            new Command.SetQuota(Bytes.utf8("/full/"), 1),
            new Command.SetQuota(Bytes.utf8("/roomy/"), 300),
            put("/full/key", Bytes.utf8("grows into the margin"), 0),
            put("/full/refused", VALUE, 0))
        .forEach(command -> batch.apply(command, new Stamp(5_000, 1_700_000_000_000L)));
    KeySpace tree = batch.seal();
    requireGolden("command-codec-v12.txt", Map.of("raise-version", raise), tree);

    // The equality of trees covers neither quotas nor renewals.
    TreeCodec.Reader reader = new TreeCodec.Reader();
    reader.accept(GoldenValues.read("command-codec-v12.txt").get("tree"));
    KeySpace read = reader.finish();
    assertEquals(tree.quotas().list(), read.quotas().list());
    assertTrue(read.quotas().list().getFirst().marginFrom() > 0);
    assertTrue(read.lease(-1).orElseThrow().wasKeptAlive());
    assertFalse(read.lease(7).orElseThrow().wasKeptAlive());
  }

  /** With other bounds, a replay of the log would refuse other writes than the cluster did. */
  @ParameterizedTest
  @CsvSource({"1, 128, 8192", "1, 129, 4096", "1, 2048, 4096", "1000000, 128, 50000"})
  void theMarginOfVersion12KeepsItsBounds(long base, long growth, long margin) {
    assertTrue(GrowthMargin.SMALL.admits(base, growth, base + margin));
    assertFalse(GrowthMargin.SMALL.admits(base, growth, base + margin + 1));
    assertFalse(GrowthMargin.SMALL.admits(base, 2049, base + 2049));
  }

  @ParameterizedTest
  @CsvSource({"1, 128, 262144", "1, 129, 131072", "1, 65536, 131072", "10000000, 128, 500000"})
  void theMarginOfPodsInVersion13KeepsItsBounds(long base, long growth, long margin) {
    assertTrue(GrowthMargin.POD.admits(base, growth, base + margin));
    assertFalse(GrowthMargin.POD.admits(base, growth, base + margin + 1));
    assertFalse(GrowthMargin.POD.admits(base, 65_537, base + 65_537));
  }

  @ParameterizedTest
  @CsvSource({
    "/registry/pods/default/a, POD",
    "/kubernetes.io/pods/n/a, POD",
    "/registry/pods/a, OBJECT",
    "/registry/pods/n/a/b, OBJECT",
    "/registry/configmaps/pods/a, OBJECT",
    "/mypods/n/a, SMALL"
  })
  void version13ChoosesTheMarginByTheKey(String key, GrowthMargin margin) {
    assertEquals(margin, GrowthMargin.of(Stream.of(Bytes.utf8(key))));
  }

  private static Command put(String key, Bytes value, long lease) {
    return new Command.Operate(
        new KeyOperation.Put(Bytes.utf8(key), value, lease, false, false, false));
  }

  /**
   * Returns a tree with large values in its keys, its events, its closed pages and its open page.
   * From version 8 on, its changes have origins.
   */
  private static KeySpace treeWithLargeValues(int commandVersion) {
    Bytes large = Bytes.utf8("L".repeat(1_024));
    Bytes replaced = Bytes.utf8("R".repeat(1_025));
    List<Command> commands = new ArrayList<>();
    commands.add(new Command.RaiseVersion(6));
    commands.add(put("inherited", VALUE, 0));
    commands.add(new Command.RaiseVersion(commandVersion));
    commands.addAll(authCommands().values());
    commands.add(new Command.Grant(-1, 6_000));
    commands.add(new Command.Grant(7, 6_000));
    commands.add(put("revoked", VALUE, 7));
    commands.add(new Command.Compact(1));
    commands.add(new Command.AutoCompact(2));
    commands.add(put("/large", replaced, 0));
    commands.add(put("/large", large, -1));
    commands.add(new Command.Set(KEY, Bytes.utf8("D".repeat(1_026)), false, MINUTE, false));
    commands.add(new Command.Delete(KeyPath.of("/foo"), true, true));
    commands.add(put("closes-the-page", Bytes.utf8("s".repeat(1_023)), 0));
    commands.add(new Command.Set(KEY, VALUE, false, new Ttl.Seconds(1), false));
    commands.add(new Command.Sync());
    commands.add(new Command.Revoke(7));
    Command last = put("/large/below", Bytes.utf8("B".repeat(1_027)), 0);
    Bytes certificate = commandVersion == 8 ? Bytes.utf8("büro") : Bytes.EMPTY;
    commands.add(new Command.WithCaller(new Caller.Guest(), false, false, certificate, last));

    KeySpaceBatch batch = KeySpace.initial(new HistoryLimits(20, 16 << 10)).batch();
    long time = 0;
    for (Command command : commands) {
      time += 20_000;
      batch.apply(command, new Stamp(time, 1_700_000_000_000L + time));
    }
    return batch.seal();
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 8})
  void format3HasTheBytesOfTheGoldenFile(int commandVersion) {
    KeySpace tree = treeWithLargeValues(commandVersion);
    Map<String, Bytes> now = new LinkedHashMap<>();
    List<Bytes> chunks = new ArrayList<>();
    TreeCodec.write(
        tree, List.of(), chunks::add, large -> now.put("value-" + now.size(), large.read()));
    now.put("tree", chunks.stream().reduce(Bytes.EMPTY, Bytes::concat));
    Map<String, Bytes> golden =
        GoldenValues.read("tree-codec-v3-commands-v" + commandVersion + ".txt");
    assertEquals(GoldenValues.text(golden, bytes -> bytes), GoldenValues.text(now, bytes -> bytes));

    Bytes records = golden.remove("tree");
    TreeCodec.Reader reader = new TreeCodec.Reader();
    golden.values().forEach(reader::acceptLarge);
    reader.accept(records);
    assertEquals(tree, reader.finish());
  }

  @Test
  void pagesAndOriginsInFormat2HaveTheBytesOfTheGoldenFile() {
    requireGolden("tree-codec-v2-commands-v8.txt", Map.of(), treeWithLargeValues(8));
  }

  /** The tree has omitted events, and packed keys both without and with their last states. */
  @Test
  @Tag("gate")
  void largeDeletesHaveTheBytesOfTheGoldenFile() {
    StoreRig store = new StoreRig(CommandVersion.LARGE_DELETE.number);
    store.tree = store.tree.withHistory(new HistoryLimits(8, 16 << 10));
    store.apply(StoreRig.put("/compacted/a", 3 << 20));
    store.apply(StoreRig.put("/compacted/b", 3 << 20));
    for (int i = 10; i < 50; i++) {
      store.apply(put("/bulk/" + i + "/" + "k".repeat(1 << 20), VALUE, 0));
    }
    KeyRange bulk = KeyRange.withPrefix(Bytes.utf8("/bulk/"));
    store.apply(new Command.Operate(new KeyOperation.DeleteRange(bulk, false)));
    long omitted = store.tree.index();
    store.apply(new Command.Delete(KeyPath.of("/compacted"), true, true));
    store.apply(new Command.Compact(store.tree.revision()));

    // The long name keeps the removal of three keys from becoming three single deletes.
    String directory = "/" + "d".repeat(700);
    store.apply(new Command.Grant(-1, 6_000));
    store.apply(put(directory + "/leased", VALUE, -1));
    store.apply(StoreRig.put(directory + "/large", 1_024));
    store.apply(new Command.Set(KeyPath.of(directory + "/ttl"), VALUE, false, MINUTE, false));
    store.apply(new Command.Delete(KeyPath.of(directory), true, true));
    long unpackedBytes = store.tree.changes().removalHeapBytes();
    store.fill(2, 1_000);

    assertTrue(store.tree.history().omittedAt(omitted).isPresent());
    assertNotEquals(unpackedBytes, store.tree.changes().removalHeapBytes());
    requireGolden("tree-codec-v2-commands-v9.txt", Map.of(), store.tree);
  }

  private static KeySpace treeWithUsers() {
    KeySpaceBatch batch = KeySpace.initial(20).batch();
    authCommands().values().forEach(command -> batch.apply(command, Stamp.ZERO));
    return batch.seal();
  }

  /** Returns a tree that uses every feature of the format. Never change it: add another. */
  private static KeySpace tree() {
    return tree(commands());
  }

  private static KeySpace tree(Map<String, Command> commands) {
    KeySpaceBatch batch = KeySpace.initial(20).batch();
    Stamp stamp = new Stamp(5_000, 1_700_000_000_000L);
    Member member = new Member(ONE, "one", List.of("http://a:2380"), false);
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    commands.values().forEach(command -> batch.apply(command, stamp));
    KeyPath queue = KeyPath.of("/queue");
    batch.apply(new Command.CreateInOrder(queue, VALUE, false, MINUTE), stamp);
    batch.apply(new Command.CreateInOrder(queue, VALUE, true, MINUTE), stamp);
    batch.apply(new Command.Set(KEY, VALUE, false, Ttl.PERMANENT, false), stamp);
    batch.apply(new Command.Set(KEY, Bytes.EMPTY, false, MINUTE, true), stamp);
    batch.apply(new Command.Update(queue, Bytes.EMPTY, true, MINUTE, false), stamp);
    batch.apply(
        new Command.CompareAndSwap(KEY, VALUE, false, MINUTE, false, Condition.value(VALUE)),
        stamp);
    batch.apply(new Command.Sync(), new Stamp(70_000, 1_700_000_000_001L));
    batch.apply(new Command.Create(KEY, VALUE, true, MINUTE), stamp);
    batch.apply(new Command.Delete(KeyPath.of("/foo"), false, true), stamp);
    batch.apply(new Command.Create(KEY, VALUE, false, new Ttl.Seconds(-1)), stamp);
    batch.apply(new Command.Create(KeyPath.of("/a"), VALUE, true, MINUTE), stamp);
    return batch.seal();
  }

  @Test
  void everyCommandHasTheBytesOfTheGoldenFile() {
    requireGolden("command-codec-v1.txt", commands());
  }

  @Test
  void theTreeHasTheBytesOfTheGoldenFile() {
    requireGolden("tree-codec-v2.txt", Map.of(), tree());
  }

  @Test
  void usersAndRolesHaveTheBytesOfTheGoldenFile() {
    requireGolden("auth-codec-v1.txt", authCommands(), treeWithUsers());
  }

  /** Members of the first release published no command version. */
  @Test
  void whatTheFirstReleaseWroteIsRead() {
    List<String> urls = List.of("http://a:2379", "http://a:4001");
    var published = new Command.Publish(ONE, "grün", urls, ClusterState.FIRST_RELEASE);
    Map<String, Bytes> golden = GoldenValues.read("first-release.txt");
    assertEquals(published, CommandCodec.decode(golden.get("publish")));

    Map<String, Command> commands = commands();
    commands.put("publish", published);
    TreeCodec.Reader reader = new TreeCodec.Reader();
    reader.accept(golden.get("tree"));
    assertEquals(tree(commands), reader.finish());
  }

  /**
   * Asserts that these commands, and a tree if given, encode to the golden file and decode from it.
   */
  private static void requireGolden(String file, Map<String, Command> commands, KeySpace... trees) {
    Map<String, Bytes> golden = GoldenValues.read(file);
    Map<String, Bytes> now = new LinkedHashMap<>();
    commands.forEach((name, command) -> now.put(name, CommandCodec.encode(command)));
    for (KeySpace tree : trees) {
      now.put("tree", encode(tree));
    }
    assertEquals(
        GoldenValues.text(golden, bytes -> bytes),
        GoldenValues.text(now, bytes -> bytes),
        "format changed");

    commands.forEach(
        (name, command) -> assertEquals(command, CommandCodec.decode(golden.get(name)), name));
    for (KeySpace tree : trees) {
      TreeCodec.Reader reader = new TreeCodec.Reader();
      reader.accept(golden.get("tree"));
      assertEquals(tree, reader.finish());
    }
  }

  @Test
  void aCutCommandIsRefused() {
    Map<String, Command> all = new LinkedHashMap<>(commands());
    all.putAll(authCommands());
    all.putAll(askedCommands());
    all.putAll(operations());
    all.putAll(leaseCommands());
    all.putAll(authCommandsOfV3());
    all.forEach((name, command) -> {
      Bytes whole = CommandCodec.encode(command);
      for (int length = 0; length < whole.length(); length++) {
        Bytes cut = whole.slice(0, length);
        assertThrows(MalformedData.class, () -> CommandCodec.decode(cut), name);
      }
      Bytes longer = whole.concat(Bytes.utf8("x"));
      assertThrows(MalformedData.class, () -> CommandCodec.decode(longer), name);
    });
  }

  @Test
  void aLaterVersionIsRefusedByName() {
    byte[] later = CommandCodec.encode(new Command.Sync()).toArray();
    later[0] = CommandCodec.VERSION + 1;
    LaterVersion refused =
        assertThrows(LaterVersion.class, () -> CommandCodec.decode(Bytes.adopt(later)));
    assertTrue(refused.getMessage().contains("version " + later[0]), refused.getMessage());

    byte[] laterTree = encode(tree()).toArray();
    laterTree[5] = TreeCodec.VERSION + 1;
    LaterVersion refusedTree =
        assertThrows(
            LaterVersion.class, () -> new TreeCodec.Reader().accept(Bytes.adopt(laterTree)));
    assertTrue(
        refusedTree.getMessage().contains("version " + laterTree[5]), refusedTree.getMessage());
  }

  @Test
  void unknownKindsAndFlagsAreRefused() {
    byte[] sync = CommandCodec.encode(new Command.Sync()).toArray();
    sync[1] = 99;
    assertThrows(MalformedData.class, () -> CommandCodec.decode(Bytes.adopt(sync)));
    byte[] delete = CommandCodec.encode(new Command.Delete(KEY, true, true)).toArray();
    delete[2] |= 0x40;
    assertThrows(MalformedData.class, () -> CommandCodec.decode(Bytes.adopt(delete)));
  }

  @Test
  void aKeyThatIsNotCleanIsRefused() {
    byte[] delete = CommandCodec.encode(new Command.Delete(KEY, true, true)).toArray();
    delete[delete.length - 1] = '/';
    assertThrows(MalformedData.class, () -> CommandCodec.decode(Bytes.adopt(delete)));
  }

  private static Bytes encode(KeySpace tree) {
    Bytes[] all = {Bytes.EMPTY};
    TreeCodec.write(tree, chunk -> all[0] = all[0].concat(chunk));
    return all[0];
  }
}
