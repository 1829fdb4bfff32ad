package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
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
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.LiveEvent;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how v2 and v3 see each other's writes, and the guarantees of a transaction. */
final class TransactionTest {
  private static final long BEGIN = 2; // the initial member and its publish command

  private KeySpace tree = FlatKeyProperties.withRevisions();
  private List<LiveEvent> told = List.of();
  private long now = 10_000;

  private Outcome apply(Command command) {
    KeySpace.Result result = tree.apply(command, new Stamp(now, 0));
    tree = result.after();
    told = result.events();
    return result.outcome();
  }

  private Outcome operate(KeyOperation operation) {
    return apply(new Command.Operate(operation));
  }

  private static Put put(String key, String value) {
    return new Put(Bytes.utf8(key), Bytes.utf8(value), false, false, false);
  }

  private static DeleteRange delete(String key) {
    return new DeleteRange(KeyRange.of(Bytes.utf8(key)), false);
  }

  private static Range get(String key) {
    return Range.of(KeyRange.of(Bytes.utf8(key)));
  }

  private static Compare exists(String key) {
    KeyRange one = KeyRange.of(Bytes.utf8(key));
    return new Compare(one, Target.VERSION, Relation.GREATER, 0, Bytes.EMPTY);
  }

  /** Returns the key as {@code value created modified version}, or "" if it does not exist. */
  private String shown(String key) {
    var read = (Outcome.Operated) tree.read(get(key));
    List<KeyValue> found = ((KeyResult.Found) read.result()).keys();
    return found.isEmpty() ? "" : shown(found.getFirst());
  }

  private static String shown(KeyValue found) {
    Revisions revisions = found.revisions();
    return "%s %d %d %d"
        .formatted(
            found.value().utf8(), revisions.created(), revisions.modified(), revisions.version());
  }

  private String ofV2(String key) {
    Lookup found = tree.get(KeyPath.of(key), true, true, now);
    if (!(found instanceof Lookup.Found(KeyEvent event))) {
      return "";
    }
    NodeView node = event.node();
    return node.dir()
        ? "dir " + node.nodes().stream().map(child -> child.key().toString()).toList()
        : node.value().utf8() + " " + node.createdIndex() + " " + node.modifiedIndex();
  }

  @Test
  void bothSeeTheSameKey() {
    operate(put("/a/b", "1"));
    assertEquals("1 3 3", ofV2("/a/b"));
    apply(V2Store.set("/a/b", "2"));
    assertEquals("2 4 4", ofV2("/a/b"), "for v2 it is a new one");
    assertEquals("2 3 4 2", shown("/a/b"));
    apply(V2Store.update("/a/b", "3"));
    operate(put("/a/b", "4"));
    assertEquals("4 4 6", ofV2("/a/b"));
    assertEquals("4 3 6 4", shown("/a/b"));
    assertEquals(KeyEvent.Action.SET, told.getFirst().event().action());
    operate(delete("/a/b"));
    assertEquals(KeyEvent.Action.DELETE, told.getFirst().event().action());
    assertEquals("dir []", ofV2("/a"), "v2 has written there");
  }

  @Test
  void aKeyMayHaveOthersBelowIt() {
    operate(put("/a", "1"));
    operate(put("/a/b", "2"));
    assertEquals("dir [/a/b]", ofV2("/a"));
    assertEquals("1 3 3 1", shown("/a"));
    operate(put("/a", "3"));
    assertEquals(List.of(), told, "v2 sees no such key");
    operate(delete("/a/b"));
    assertEquals("3 3 5", ofV2("/a"));
  }

  @Test
  void v2DoesNotSeeWhatItCantName() {
    for (String key : List.of("bare", "/", "//x", "/d/", "/d/.", "/d/../x", "/d//x")) {
      operate(put(key, key));
      assertEquals(List.of(), told, key);
      assertEquals(key, shown(key).split(" ")[0]);
    }
    assertEquals("dir [/d]", ofV2("/"));
    assertEquals("dir []", ofV2("/d"));
  }

  /** The TTL applies only to the key itself, not to keys that v3 has put below it since. */
  @Test
  void aKeyOfV2ExpiresInFrontOfWhatIsBelowIt() {
    apply(V2Store.set("/lock", "me", 5));
    operate(put("/lock/x", "1"));
    now += 6_000;
    apply(new Command.Sync());
    assertEquals("", shown("/lock"));
    assertEquals("1 4 4 1", shown("/lock/x"));
    assertEquals(true, tree.nextExpiry().isEmpty());
  }

  @Test
  void allChangesOfATransactionAreMadeAtItsFirstIndex() {
    var txn = new Txn(List.of(), List.of(put("/a", "1"), put("/b", "2"), get("/a")), List.of());
    var done = assertInstanceOf(Outcome.Operated.class, operate(txn));
    assertEquals(BEGIN + 1, done.revision());
    assertEquals("1 3 3 1", shown("/a"));
    assertEquals("2 3 3 1", shown("/b"));
    assertEquals("2 4 4", ofV2("/b"));
    assertEquals(2, told.size());
    var found = (KeyResult.Found) ((KeyResult.Decided) done.result()).results().getLast();
    assertEquals("1 3 3 1", shown(found.keys().getFirst()), "it sees its own puts");
    assertEquals("2 4 4", ofV2("/b"));
    operate(put("/b", "3"));
    assertEquals("3 3 5 2", shown("/b"));
  }

  @Test
  void allIsComparedBeforeAnythingChanges() {
    var inner = new Txn(List.of(exists("/a")), List.of(put("/c", "yes")), List.of(put("/c", "no")));
    operate(new Txn(List.of(), List.of(put("/a", "1"), inner), List.of()));
    assertEquals("no", shown("/c").split(" ")[0]);
  }

  @Test
  void whatIsRefusedChangesNothing() {
    var keep = new Put(Bytes.utf8("/none"), Bytes.EMPTY, true, false, false);
    var txn = new Txn(List.of(), List.of(put("/a", "1"), keep), List.of());
    assertEquals(Outcome.Rejected.KEY_NOT_FOUND, operate(txn));
    assertEquals(BEGIN, tree.index());
    assertEquals("", shown("/a"));
  }

  /** Members of the previous release refuse it, and all members must apply an entry alike. */
  @Test
  @Tag("gate")
  void whatLooksAtTooManyKeysIsRefusedBeforeAllMembersAreUpgraded() {
    tree = FlatKeyProperties.ofCommandVersion(CommandVersion.LEASE.number);
    KeySpaceBatch batch = tree.batch();
    for (int i = 0; i < 130_000; i++) {
      batch.apply(V2Store.set("/many/" + i, "x"), Stamp.ZERO);
    }
    tree = batch.seal();
    long before = tree.index();
    KeyRange many = new KeyRange(Bytes.utf8("/many/"), Bytes.utf8("/many0"));
    var all = new Compare(many, Target.VERSION, Relation.EQUAL, 1, Bytes.EMPTY);
    assertEquals(Outcome.Rejected.TOO_LARGE, operate(new DeleteRange(many, false)));
    assertEquals(
        Outcome.Rejected.TOO_LARGE,
        operate(new Txn(List.of(all), List.of(put("/a", "1")), List.of(put("/a", "2")))));
    assertEquals(
        Outcome.Rejected.TOO_LARGE,
        operate(new Txn(List.of(), List.of(put("/a", "1"), Range.of(many)), List.of())));
    assertEquals(before, tree.index());
    KeyRange some = new KeyRange(Bytes.utf8("/many/1"), Bytes.utf8("/many/2"));
    assertInstanceOf(Outcome.Operated.class, operate(new DeleteRange(some, false)));
  }

  @Test
  void theBranchThatIsNotTakenDoesNothing() {
    operate(new Txn(List.of(exists("/a")), List.of(put("/b", "1")), List.of(put("/c", "1"))));
    assertEquals("", shown("/b"));
    assertEquals("1 3 3 1", shown("/c"));
  }

  /** Permissions may have been revoked since the command was proposed. */
  @Test
  void rightsAreLookedAtWhereItIsApplied() {
    var root = new AuthChange.PutUser(User.ROOT, Bytes.utf8("x"), Names.NULL, List.of(), List.of());
    apply(new Command.ChangeAuth(root));
    apply(new Command.ChangeAuth(new AuthChange.Switch(true)));
    assertInstanceOf(Outcome.Operated.class, operate(put("/a", "1")), "guests may do everything");
    Command noGuests = new Command.ChangeAuth(new AuthChange.DeleteRole(Role.GUEST));
    apply(new Command.WithCaller(new Caller.Owner(), false, false, noGuests));
    assertInstanceOf(Outcome.Forbidden.class, operate(put("/a", "2")));
    Command byOwner = new Command.Operate(put("/a", "3"));
    assertInstanceOf(
        Outcome.Operated.class,
        apply(new Command.WithCaller(new Caller.Owner(), false, true, byOwner)));
    assertEquals("3", shown("/a").split(" ")[0]);
  }

  /** Otherwise members that were restored from an old snapshot would have different versions. */
  @Test
  void versionsAreCountedFromWhereAllMembersCanKeepThem() {
    tree = KeySpace.initial(100);
    apply(V2Store.set("/a", "1"));
    apply(V2Store.set("/a", "2"));
    assertEquals("2 2 2 1", shown("/a"));
  }
}
