package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.KeyOperation.Compare;
import io.conclave.keyspace.command.KeyOperation.DeleteRange;
import io.conclave.keyspace.command.KeyOperation.Put;
import io.conclave.keyspace.command.KeyOperation.Range;
import io.conclave.keyspace.command.KeyOperation.Relation;
import io.conclave.keyspace.command.KeyOperation.Target;
import io.conclave.keyspace.command.KeyOperation.Txn;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests permissions on v3 keys: patterns as ranges, and every part of a request. */
final class RightsTest {
  private static final Bytes HASH = Bytes.utf8("hash");
  private static final Caller ANN = new Caller.Known(Bytes.utf8("ann"), HASH);
  private static final Caller ROOT = new Caller.Known(Bytes.utf8("root"), HASH);
  private static final Caller GUEST = new Caller.Guest();
  private static final long OTHERS = 1;
  private static final long OWN = 2;

  private final KeySpace tree = prepared();

  private static KeySpace prepared() {
    KeySpace tree = KeySpace.initial(10);
    for (Command each :
        List.of(
            user("root"),
            user("ann", "some"),
            role("some", List.of("/a/*", "/b*", "/c*", "/one"), List.of("/a/*", "/w")),
            role("guest", List.of("/open/*"), List.of()),
            new Command.Grant(OTHERS, 100),
            new Command.Grant(OWN, 100),
            new Command.Operate(put("/z", OTHERS, false)),
            new Command.Operate(put("/a/1", OWN, false)),
            new Command.Operate(put("/w", OWN, false)),
            new Command.ChangeAuth(new AuthChange.Switch(true)))) {
      tree = tree.apply(each, Stamp.ZERO).after();
    }
    return tree;
  }

  private static Command user(String name, String... roles) {
    List<Bytes> names = List.of(roles).stream().map(Bytes::utf8).toList();
    return new Command.ChangeAuth(
        new AuthChange.PutUser(Bytes.utf8(name), HASH, Names.of(names), List.of(), List.of()));
  }

  private static Command role(String name, List<String> read, List<String> write) {
    Names reads = Names.of(read.stream().map(Bytes::utf8).toList());
    Names writes = Names.of(write.stream().map(Bytes::utf8).toList());
    return new Command.ChangeAuth(
        new AuthChange.PutRole(
            Bytes.utf8(name),
            new Permissions(true, reads, writes),
            Permissions.ABSENT,
            Permissions.ABSENT));
  }

  private static Put put(String key, long lease, boolean previous) {
    return new Put(Bytes.utf8(key), Bytes.EMPTY, lease, false, false, previous);
  }

  private static KeyRange range(String key, String end) {
    Bytes to = end == null ? Bytes.EMPTY : Bytes.utf8(end.replace('0', '\0'));
    return new KeyRange(Bytes.utf8(key), to);
  }

  /** An end of 0 stands for none. */
  @ParameterizedTest
  @CsvSource({
    "/a/1, , true",
    "/a, , false",
    "/one, , true",
    "/one/, , false",
    "a/1, , false",
    "/a/, /a/z, true",
    "/a/x, /a/x/y, true",
    "/a/, /az, false",
    "/a, /a/z, false",
    "/b, /d, true",
    "/b/x, /cc, true",
    "/a/, /d, false",
    "/one, /one/, false",
    "/b, 0, false"
  })
  void patternsAreRanges(String key, String end, boolean allowed) {
    assertEquals(allowed, reads(ANN, key, end));
    assertEquals(true, reads(ROOT, key, end));
    assertEquals(false, reads(GUEST, key, end));
  }

  private boolean reads(Caller caller, String key, String end) {
    return allows(caller, Range.of(range(key, end)));
  }

  private boolean allows(Caller caller, KeyOperation operation) {
    return tree.allows(caller, new Command.Operate(operation));
  }

  @Test
  void whatIsToldOfKeysBeforeHasToBeReadable() {
    assertEquals(true, allows(ANN, put("/w", 0, false)));
    assertEquals(false, allows(ANN, put("/w", 0, true)));
    assertEquals(true, allows(ANN, new DeleteRange(range("/w", null), false)));
    assertEquals(false, allows(ANN, new DeleteRange(range("/w", null), true)));
    assertEquals(true, allows(ANN, new DeleteRange(range("/a/", "/a/x"), true)));
    assertEquals(false, allows(ANN, new DeleteRange(range("/one", null), false)));
  }

  @Test
  void allPartsOfATransactionCount() {
    KeyOperation allowed = put("/a/1", 0, false);
    KeyOperation forbidden = put("/one", 0, false);
    assertEquals(true, allows(ANN, new Txn(List.of(), List.of(allowed), List.of(allowed))));
    assertEquals(false, allows(ANN, new Txn(List.of(), List.of(allowed), List.of(forbidden))));
    assertEquals(false, allows(ANN, new Txn(List.of(), List.of(forbidden), List.of())));
    KeyOperation inner = new Txn(List.of(), List.of(), List.of(forbidden));
    assertEquals(false, allows(ANN, new Txn(List.of(), List.of(inner), List.of())));
    Compare secret = new Compare(range("/z", null), Target.VERSION, Relation.EQUAL, 0, Bytes.EMPTY);
    assertEquals(false, allows(ANN, new Txn(List.of(secret), List.of(), List.of())));
  }

  @Test
  void aLeaseBelongsToWhoMayChangeAllItsKeys() {
    assertEquals(true, tree.allows(ANN, new Command.Grant(3, 100)));
    assertEquals(false, tree.allows(GUEST, new Command.Grant(3, 100)));
    assertEquals(true, tree.allows(ANN, new Command.Revoke(OWN)));
    assertEquals(false, tree.allows(ANN, new Command.Revoke(OTHERS)));
    assertEquals(true, tree.allows(ROOT, new Command.Revoke(OTHERS)));
    assertEquals(true, allows(ANN, put("/a/2", OWN, false)));
    assertEquals(false, allows(ANN, put("/a/2", OTHERS, false)));
  }

  @Test
  void commandsAreJudgedWhereTheyAreApplied() {
    Command put = new Command.Operate(put("/one", 0, false));
    Command asked = new Command.WithCaller(ANN, false, false, put);
    assertEquals(new Outcome.Forbidden(), tree.apply(asked, Stamp.ZERO).outcome());
  }

  @Test
  void compactionNeedsRootAndRevocationAUser() {
    assertEquals(true, tree.allows(ROOT, new Command.Compact(1)));
    assertEquals(false, tree.allows(ANN, new Command.Compact(1)));
    assertEquals(true, tree.allows(new Caller.Guest(), new Command.AutoCompact(1)));
    long withoutKeys = 3;
    assertEquals(true, tree.allows(ANN, new Command.Revoke(withoutKeys)));
    assertEquals(false, tree.allows(GUEST, new Command.Revoke(withoutKeys)));
  }

  @Test
  void aCompactionThatAUserLoggedUnderTheOldRuleKeepsItsOutcome() {
    Command logged = new Command.WithCaller(ANN, false, false, new Command.Compact(1));
    assertEquals(new Outcome.Done(tree.index()), tree.apply(logged, Stamp.ZERO).outcome());
  }
}
