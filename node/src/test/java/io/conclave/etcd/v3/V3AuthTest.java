package io.conclave.etcd.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.auth.V3Marks;
import io.conclave.base.Bytes;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.v3.AuthMerge.Merged;
import io.conclave.etcd.v3.AuthRecords.Permission;
import io.conclave.etcd.v3.AuthRecords.RoleRecord;
import io.conclave.etcd.v3.AuthRecords.UserRecord;
import io.conclave.etcd.v3.ImportOptions.Store;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the conversion of users and roles, and the merge of both stores' sets. */
final class V3AuthTest {
  private static final String HASH = "$2a$04$" + "a".repeat(53);
  private static final Caller ANONYMOUS = new Caller.Guest();
  private static final User ROOT = user("root", HASH, "root");

  private final List<String> warnings = new ArrayList<>();

  @Test
  void aFileKeepsWhatEtcdCannotExpress(@TempDir Path directory) throws IOException {
    Bytes range = new Scope(Bytes.utf8("a"), Bytes.utf8("c")).pattern();
    var ranges = new Permissions(true, Names.of(List.of(range)), Names.NULL);
    AuthState auth =
        AuthState.of(
            true,
            0,
            List.of(
                user("root", HASH),
                user("adopted", HASH + "secret", "z", "missing", "guest"),
                user("certificate", "")),
            List.of(
                role("guest", "/public/*"),
                role("z", "/b", "*", "/a/*", ""),
                new Role(Bytes.utf8("ranges"), ranges, Permissions.ABSENT, Permissions.ABSENT)));
    Map<String, BoltWriter.Bucket> buckets = new TreeMap<>();
    V3Auth.write(auth).forEach((name, entries) -> buckets.put(name, BoltWriter.Bucket.of(entries)));
    try (OutputStream out = Files.newOutputStream(directory.resolve("db"))) {
      BoltWriter.plan(buckets).writeTo(out);
    }
    try (BoltFile file = BoltFile.open(directory.resolve("db"))) {
      AuthRecords records = AuthRecords.read(file);
      assertEquals(auth, V3Auth.state(records, warnings::add));
      assertEquals(List.of(), warnings);
      assertEquals(Bytes.utf8(HASH), records.users.get(Bytes.utf8("adopted")).hash());
      assertEquals(List.of(Role.ROOT), records.users.get(User.ROOT).roles());
      assertTrue(records.users.get(Bytes.utf8("certificate")).noPassword());
    }
    assertEquals(1, V3Auth.exportWarnings(auth).size());
  }

  @Test
  void aRoleGuestThatEtcdHasChangedDoesNotAdmitAnonymousClients() {
    AuthRecords records =
        V3Auth.records(on(List.of(ROOT, user("ann", HASH, "guest")), role("guest", "/a")));
    Bytes original = records.roles.get(Role.GUEST).original();
    records.roles.put(Role.GUEST, new RoleRecord(List.of(permission("/b", "")), original));
    AuthState auth = V3Auth.state(records, warnings::add);
    assertFalse(reads(auth, ANONYMOUS, "/b"));
    assertTrue(reads(auth, known("ann"), "/b"));
    assertFalse(reads(auth, known("ann"), "/a"));
    assertEquals(
        Set.of(Role.GUEST),
        AuthMerge.merge(on(List.of(ROOT)), auth, Optional.empty()).auth().rolesByName().keySet());
    for (AuthState v2 :
        List.of(on(List.of(ROOT), role("guest")), on(List.of(ROOT, user("bob", HASH, "guest"))))) {
      Merged merged = AuthMerge.merge(v2, auth, Optional.empty());
      assertWarns(merged, "renamed to guest-v3");
      assertFalse(reads(merged.auth(), ANONYMOUS, "/b"));
    }
  }

  @Test
  void permissionsCoverTheSameKeysAsInEtcd() {
    AuthRecords records = V3Auth.records(on(List.of(ROOT, user("ann", HASH, "one"))));
    List<Permission> permissions =
        List.of(permission("", "\0"), permission("a*", ""), permission("y", "\0"));
    records.roles.put(Bytes.utf8("one"), new RoleRecord(permissions, Bytes.EMPTY));
    AuthState auth = V3Auth.state(records, warnings::add);
    assertEquals(
        List.of("a*", "z"),
        Stream.of("a", "a*", "ab", "x", "z")
            .filter(key -> reads(auth, known("ann"), key))
            .toList());
    assertTrue(warnings.getFirst().contains("empty key"), warnings::toString);
  }

  @Test
  void changesOfUsersAreReported() {
    var records = new AuthRecords();
    records.users.put(User.ROOT, new UserRecord(Bytes.utf8("x"), List.of(), false, Bytes.EMPTY));
    AuthState auth = V3Auth.state(records, warnings::add);
    assertEquals(Bytes.EMPTY, auth.user(User.ROOT).orElseThrow().passwordHash());
    assertEquals(2, warnings.size(), warnings::toString);
  }

  @Test
  void equalStoresMergeSilently() {
    AuthState v2 = on(List.of(user("root", HASH)), role("guest", "/*"));
    AuthState v3 = on(List.of(user("root", HASH + "secret", "root")), role("guest", "/*"));
    assertEquals(new Merged(v3, List.of(), List.of()), AuthMerge.merge(v2, v3, Optional.empty()));
  }

  @Test
  void differentUsersAndRolesConflictUnlessAStoreWins() {
    AuthState v2 = on(List.of(ROOT, user("ann", HASH, "one")), role("one", "/a"));
    AuthState v3 = on(List.of(ROOT, user("ann", HASH)), role("one", "/b"));
    assertEquals(2, AuthMerge.merge(v2, v3, Optional.empty()).conflicts().size());
    assertEquals(v3, AuthMerge.merge(v2, v3, Optional.of(Store.V3)).auth());
    Merged merged = AuthMerge.merge(v2, v3, Optional.of(Store.V2));
    assertEquals(v2, merged.auth());
    assertEquals(List.of(), merged.conflicts());
    assertWarns(merged, "v2 users now also apply to the keys of the v3 store: ann");
  }

  @Test
  void v2GuestsReachProtectedV3KeysOnlyIfV2Wins() {
    AuthState v2 = on(List.of(ROOT), role("guest", "/*"));
    AuthState v3 = on(List.of(ROOT));
    assertEquals(1, AuthMerge.merge(v2, v3, Optional.empty()).conflicts().size());
    assertFalse(reads(AuthMerge.merge(v2, v3, Optional.of(Store.V3)).auth(), ANONYMOUS, "/a"));
    Merged merged = AuthMerge.merge(v2, v3, Optional.of(Store.V2));
    assertTrue(reads(merged.auth(), ANONYMOUS, "/a"));
    assertWarns(merged, "can now reach");
  }

  @Test
  void authenticationStaysOnIfOneStoreHasIt() {
    Merged merged = AuthMerge.merge(AuthState.NONE, on(List.of(ROOT)), Optional.of(Store.V2));
    assertTrue(merged.auth().isEnabled());
    assertWarns(merged, "v2 clients need credentials");
  }

  @Test
  void aRoleThatOnlyTheOtherStoreDefinesIsReported() {
    AuthState v2 = on(List.of(ROOT, user("ann", HASH, "one")));
    AuthState v3 = on(List.of(ROOT), role("one", "/b"));
    assertWarns(AuthMerge.merge(v2, v3, Optional.empty()), "now get its permissions: ann");
  }

  @Test
  void anExportKeepsTheMarksAndWhetherRootIsStored() {
    AuthState plain =
        on(List.of(ROOT), role("guest", "/g"), role("two", "/a"), role("three", "/b"));
    for (AuthState auth :
        List.of(
            plain,
            plain.withMarks(marks(false)),
            plain.withMarks(marks(true)),
            plain.withMarks(marks(false, "guest")),
            plain.withMarks(marks(true, "guest", "three")),
            on(List.of(ROOT)).withMarks(marks(false)),
            on(List.of(ROOT), role("root")).withMarks(marks(false, "root")))) {
      assertEquals(auth, V3Auth.state(V3Auth.records(auth), warnings::add), auth.marks()::toString);
    }
    assertEquals(List.of(), warnings);
    assertEquals(List.of(), V3Auth.exportWarnings(plain.withMarks(marks(true))));
  }

  @Test
  void rolesOfEtcdAreMarkedAndIncludeRoot() {
    AuthState auth = V3Auth.state(withoutOriginals("root", "guest", "one"), warnings::add);
    assertEquals(marks(true, "root", "guest", "one"), auth.marks());
  }

  @Test
  void rolesOfAClosedStoreThatTheFirstVersionSavedAreMarked() {
    AuthRecords records = withoutOriginals("root", "one");
    records.isFromConclave = true;
    assertEquals(marks(false, "one"), V3Auth.state(records, warnings::add).marks());
    records.revision++;
    assertEquals(marks(false, "root", "one"), V3Auth.state(records, warnings::add).marks());
  }

  @Test
  void aMergeMarksTheRolesThatItTakesFromV3() {
    AuthState v2 = on(List.of(ROOT), role("two"), role("same"), role("other", "/a"));
    AuthState v3 =
        on(List.of(ROOT), role("same"), role("other", "/b"))
            .withMarks(marks(false, "same", "other"));
    assertEquals(v3.marks(), AuthMerge.merge(v2, v3, Optional.of(Store.V3)).auth().marks());
    assertEquals(
        marks(false, "same"), AuthMerge.merge(v2, v3, Optional.of(Store.V2)).auth().marks());
  }

  @Test
  void aPrivateGuestStaysPrivateThroughBothStores() {
    AuthState v3 =
        on(List.of(ROOT, user("ann", HASH, "guest")), role("guest", "/a"))
            .withMarks(marks(true, "guest"));
    AuthState v2 = V3Auth.withoutPrivateGuest(v3, warnings::add).withMarks(V3Marks.NONE);
    assertEquals(Set.of(Bytes.utf8("guest-v3")), v2.rolesByName().keySet());
    for (AuthState other : List.of(v2, AuthState.NONE)) {
      Merged merged = AuthMerge.merge(other, v3, Optional.empty());
      assertEquals(List.of(), merged.conflicts());
      assertFalse(reads(merged.auth(), ANONYMOUS, "/a"));
      assertTrue(reads(merged.auth(), known("ann"), "/a"));
    }
  }

  private static AuthRecords withoutOriginals(String... roles) {
    var records = new AuthRecords();
    records.isEnabled = true;
    records.users.put(User.ROOT, V3Auth.record(ROOT, Bytes.EMPTY));
    names(roles)
        .list()
        .forEach(name -> records.roles.put(name, new RoleRecord(List.of(), Bytes.EMPTY)));
    records.revision = records.exportRevision();
    return records;
  }

  private static V3Marks marks(boolean isGuestPrivate, String... roles) {
    return new V3Marks(true, isGuestPrivate, new TreeSet<>(names(roles).list()));
  }

  private static void assertWarns(Merged merged, String text) {
    assertTrue(merged.warnings().toString().contains(text), merged.warnings()::toString);
  }

  private static boolean reads(AuthState auth, Caller caller, String key) {
    return AccessRule.allowsKey(auth, caller, Bytes.utf8(key), false, false);
  }

  private static Caller known(String name) {
    return new Caller.Known(Bytes.utf8(name), Bytes.EMPTY);
  }

  private static AuthState on(List<User> users, Role... roles) {
    return AuthState.of(true, 0, users, List.of(roles));
  }

  private static User user(String name, String hash, String... roles) {
    return new User(Bytes.utf8(name), Bytes.utf8(hash), names(roles));
  }

  private static Role role(String name, String... readable) {
    var permissions = new Permissions(true, names(readable), names());
    return new Role(Bytes.utf8(name), permissions, Permissions.ABSENT, Permissions.ABSENT);
  }

  private static Names names(String... names) {
    return Names.of(Stream.of(names).map(Bytes::utf8).toList());
  }

  private static Permission permission(String key, String end) {
    return new Permission(Permission.READ, new Scope(Bytes.utf8(key), Bytes.utf8(end)));
  }

  @Test
  void anImportedUserKeepsTheOptionNoPassword() {
    var records = new AuthRecords();
    records.users.put(User.ROOT, new UserRecord(Bytes.EMPTY, List.of(), true, Bytes.EMPTY));
    User user = V3Auth.state(records, warnings::add).user(User.ROOT).orElseThrow();
    assertTrue(user.hasNoPassword());
    assertEquals(Bytes.EMPTY, user.passwordHash());
  }
}
