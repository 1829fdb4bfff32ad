package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.User;
import io.conclave.auth.V3Marks;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.StoreStats.Counter;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.Membership.Member;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the key space's state other than keys: the index, the membership and the statistics. */
final class KeySpaceTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(-2);
  private static final Member FIRST = new Member(ONE, "one", List.of("http://a:1"), false);
  private static final Member SECOND = new Member(TWO, "", List.of("http://b:1"), true);

  @Test
  void aFreshMemberStandsAtIndexThree() {
    KeySpace fresh = fresh();
    assertEquals(3, fresh.index());
    assertEquals("2.3.0", fresh.clusterVersion());
    assertEquals(1, fresh.stats().get(Counter.CREATE_SUCCESS));
    assertEquals(2, fresh.stats().get(Counter.SETS_SUCCESS));
    assertEquals(
        List.of(new ClusterMember(ONE, "one", List.of("http://a:1"), List.of("http://c:1"))),
        fresh.members());
  }

  @Test
  void anInitialMemberHasItsNameBeforeItPublishes() {
    KeySpaceBatch batch = KeySpace.initial(10).batch();
    batch.applyBootstrap(Membership.of(List.of(FIRST)), Stamp.ZERO);
    KeySpace begun = batch.seal();
    assertEquals(
        List.of(new ClusterMember(ONE, "one", List.of("http://a:1"), List.of())), begun.members());
    assertEquals("", begun.clusterVersion());
  }

  /**
   * A member that applies a change of permissions late may still propose a write that was allowed
   * before.
   */
  @Test
  void aWriteIsJudgedByTheRightsOfItsMoment() {
    KeySpaceBatch batch = fresh().batch();
    int version = CommandVersion.WITH_CALLER.number;
    batch.apply(new Command.Publish(ONE, "one", List.of("http://c:1"), version), Stamp.ZERO);
    Bytes hash = Bytes.utf8("$2a$10$0123456789");
    List<Bytes> none = List.of();
    AuthChange root = new AuthChange.PutUser(User.ROOT, hash, Names.NULL, none, none);
    batch.apply(new Command.ChangeAuth(root), Stamp.ZERO);
    Command write = new Command.Set(KeyPath.of("/a"), Bytes.EMPTY, false, Ttl.PERMANENT, false);
    Command byRoot = asked(new Caller.Known(User.ROOT, Bytes.utf8("23456789")), write);
    Command byGuest = asked(new Caller.Guest(), write);
    batch.apply(new Command.ChangeAuth(new AuthChange.Switch(true)), Stamp.ZERO);
    assertInstanceOf(Outcome.Changed.class, batch.apply(byGuest, Stamp.ZERO).outcome());

    Command noGuests = new Command.ChangeAuth(new AuthChange.DeleteRole(Role.GUEST));
    assertEquals(new Outcome.Forbidden(), batch.apply(noGuests, Stamp.ZERO).outcome());
    batch.apply(asked(new Caller.Owner(), noGuests), Stamp.ZERO);
    long index = batch.index();
    assertEquals(new Outcome.Forbidden(), batch.apply(byGuest, Stamp.ZERO).outcome());
    assertEquals(new Outcome.Forbidden(), batch.apply(write, Stamp.ZERO).outcome());
    assertEquals(index, batch.index());
    assertInstanceOf(Outcome.Changed.class, batch.apply(byRoot, Stamp.ZERO).outcome());
    Command otherHash = asked(new Caller.Known(User.ROOT, Bytes.utf8("x3456789")), write);
    assertEquals(new Outcome.Forbidden(), batch.apply(otherHash, Stamp.ZERO).outcome());
  }

  /**
   * The rule applies from command version 3 on. A new kind of command must not change who may
   * write, or members of two releases would apply one entry differently.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5})
  void whoMayWriteWithoutANameDependsOnTheVersionThatBroughtTheRule(int version) {
    KeySpaceBatch batch = fresh().batch();
    batch.apply(new Command.Publish(ONE, "one", List.of(), version), Stamp.ZERO);
    List<Bytes> none = List.of();
    AuthChange root = new AuthChange.PutUser(User.ROOT, Bytes.utf8("x"), Names.NULL, none, none);
    for (AuthChange change :
        List.of(root, new AuthChange.Switch(true), new AuthChange.DeleteRole(Role.GUEST))) {
      batch.apply(asked(new Caller.Owner(), new Command.ChangeAuth(change)), Stamp.ZERO);
    }
    Outcome outcome = batch.apply(V2Store.set("/a", "v"), Stamp.ZERO).outcome();
    assertEquals(version >= 3, outcome instanceof Outcome.Forbidden);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anUpgradeOrARestoreAppliesTheRulesOfV3OnlyToAStoreWithoutGuests(boolean isClosed) {
    KeySpaceBatch batch = fresh().batch();
    batch.apply(new Command.Publish(ONE, "one", List.of(), 8), Stamp.ZERO);
    Bytes app = Bytes.utf8("app");
    Role.Permissions none = Role.Permissions.ABSENT;
    for (AuthChange change :
        List.of(
            new AuthChange.SetPassword(User.ROOT, Bytes.utf8("x"), true),
            new AuthChange.PutRole(app, none, none, none),
            isClosed ? new AuthChange.Enable() : new AuthChange.Switch(true),
            new AuthChange.Switch(false))) {
      batch.apply(asked(new Caller.Owner(), new Command.ChangeAuth(change)), Stamp.ZERO);
    }
    KeySpace old = batch.seal();
    assertEquals(V3Marks.NONE, old.auth().marks());

    for (KeySpace start : List.of(old, old.restoredFor(old.membership(), Jump.NONE))) {
      batch = start.batch();
      batch.apply(new Command.Publish(ONE, "one", List.of(), 10), Stamp.ZERO);
      batch.apply(new Command.ChangeAuth(new AuthChange.Switch(true)), Stamp.ZERO);
      AuthState auth = batch.seal().auth();
      assertEquals(isClosed, auth.anonymousRole().isEmpty());
      assertEquals(isClosed, auth.marks().roles().contains(app));
    }
  }

  private static Command asked(Caller caller, Command command) {
    return new Command.WithCaller(caller, false, false, command);
  }

  @Test
  void addingMovesTheIndexByOneAndRemovingByTwo() {
    KeySpace before = fresh();
    Change add = new Change.Add(SECOND);
    KeySpace added = reconfigured(before, add);
    assertEquals(4, added.index());
    assertEquals(List.of(ONE, TWO), added.members().stream().map(ClusterMember::id).toList());

    Change promote = new Change.Promote(TWO);
    KeySpace voting = reconfigured(added, promote);
    assertEquals(4, voting.index());
    assertTrue(voting.membership().isVoter(TWO));

    Change move = new Change.UpdatePeerUrls(TWO, List.of("http://c:1"));
    KeySpace elsewhere = reconfigured(voting, move);
    assertEquals(5, elsewhere.index());

    Change remove = new Change.Remove(TWO);
    KeySpace removed = reconfigured(elsewhere, remove);
    assertEquals(7, removed.index());
    assertEquals(List.of(ONE), removed.members().stream().map(ClusterMember::id).toList());
  }

  private static KeySpace reconfigured(KeySpace before, Change change) {
    KeySpaceBatch batch = before.batch();
    batch.applyReconfigure(before.membership().after(change), change, Stamp.ZERO);
    return batch.seal();
  }

  @Test
  void publishingAfterRemovalChangesNothing() {
    KeySpace before = fresh();
    KeySpace.Result result =
        before.apply(new Command.Publish(TWO, "late", List.of("http://d:1"), 1), Stamp.ZERO);
    assertEquals(new Outcome.Done(3), result.outcome());
    assertEquals(before.members(), result.after().members());
  }

  static KeySpace fresh() {
    KeySpaceBatch batch = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT).batch();
    batch.applyBootstrap(Membership.of(List.of(FIRST)), Stamp.ZERO);
    batch.apply(new Command.Publish(ONE, "one", List.of("http://c:1"), 1), Stamp.ZERO);
    batch.apply(new Command.SetClusterVersion("2.3.0"), Stamp.ZERO);
    return batch.seal();
  }
}
