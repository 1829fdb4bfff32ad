package io.conclave.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AuthChange.Reason;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.Role.Names;
import io.conclave.base.Bytes;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests v3 changes of users and roles. The recordings of etcd cover the v2 changes. */
final class AuthStateTest {
  private static final Bytes ANN = Bytes.utf8("ann");
  private static final Bytes APP = Bytes.utf8("app");
  private static final Bytes KEYS = Bytes.utf8("/a/*");

  private AuthState auth = AuthState.NONE;

  private void change(AuthChange change) {
    AuthState.Applied applied = auth.apply(change);
    assertTrue(!(applied.result() instanceof Result.Refused), () -> "" + applied.result());
    auth = applied.after();
  }

  private Reason refusal(AuthChange change) {
    AuthState.Applied applied = auth.apply(change);
    return assertInstanceOf(Result.Refused.class, applied.result()).reason();
  }

  @Test
  void aUserIsAddedOnceAndThenGetsNewPasswords() {
    var password = new AuthChange.SetPassword(ANN, Bytes.utf8("2"), false);
    assertEquals(Reason.USER_NOT_FOUND, refusal(password));
    change(new AuthChange.SetPassword(ANN, Bytes.utf8("1"), true));
    assertEquals(
        Reason.USER_EXISTS, refusal(new AuthChange.SetPassword(ANN, Bytes.utf8("3"), true)));
    change(password);
    assertEquals(Bytes.utf8("2"), auth.user(ANN).orElseThrow().passwordHash());
  }

  @Test
  void onlyASetUpWithoutV3AdmitsAnonymousClients() {
    addRootUser();
    change(new AuthChange.Switch(true));
    assertTrue(auth.anonymousRole().isPresent());
    assertEquals(List.of(Role.GUEST, Role.ROOT), List.copyOf(auth.v3RoleNames()));
    change(new AuthChange.Switch(false));
    change(v3(new AuthChange.Enable()));
    assertTrue(auth.anonymousRole().isEmpty());
    change(new AuthChange.Switch(false));
    change(new AuthChange.Switch(true));
    assertTrue(auth.anonymousRole().isEmpty());
  }

  @Test
  void aRedundantGrantThroughV3MakesTheSwitchOfV2CloseTheStore() {
    addRootUser();
    auth = auth.apply(rolesOfRoot(List.of(Role.ROOT), List.of())).after();
    change(new AuthChange.Switch(true));
    assertTrue(auth.role(Role.GUEST).isEmpty());
  }

  @Test
  void theDefaultGuestStaysSoUntilBothOfItsPermissionsAreRevoked() {
    Bytes all = Bytes.utf8("/*");
    addRootUser();
    change(new AuthChange.Switch(true));
    assertTrue(auth.hasDefaultGuest());
    change(new AuthChange.Permit(Role.GUEST, all, true, false));
    change(v3(newRole(ANN)));
    change(new AuthChange.Permit(Role.GUEST, KEYS, true, true));
    assertTrue(auth.hasDefaultGuest());
    change(new AuthChange.Permit(Role.GUEST, all, false, false));
    assertFalse(auth.hasDefaultGuest());
  }

  @Test
  void addingTheRoleRootDoesNotOpenV3ToTheDefaultGuest() {
    addRootUser();
    change(new AuthChange.Switch(true));
    change(new AuthChange.Permit(Role.GUEST, Bytes.utf8("/*"), true, false));
    change(v3(newRole(Role.ROOT)));
    assertTrue(auth.anonymousRole().isPresent());
    assertTrue(auth.hasDefaultGuest());
  }

  @Test
  void aGuestRoleOfV3IsPrivateAndItsMarksEndWithIt() {
    addRootUser();
    change(v3(new AuthChange.Enable()));
    change(v3(newRole(Role.GUEST)));
    change(v3(new AuthChange.Permit(Role.GUEST, KEYS, true, true)));
    assertTrue(auth.anonymousRole().isEmpty());
    change(new AuthChange.DeleteRole(Role.GUEST));
    change(newRole(Role.GUEST));
    assertTrue(auth.anonymousRole().isPresent());
    assertFalse(auth.marks().roles().contains(Role.GUEST));
  }

  @Test
  void aGrantThroughV3KeepsAClosedStoreClosedAndAnOpenOneOpen() {
    addRootUser();
    change(v3(new AuthChange.Enable()));
    change(newRole(Role.GUEST));
    AuthState closed = auth;
    AuthChange grant = v3(new AuthChange.Permit(Role.GUEST, Bytes.utf8("/s"), true, false));
    change(grant);
    assertTrue(auth.anonymousRole().isEmpty());
    auth = closed;
    var reading = new Role.Permissions(true, Names.of(List.of(KEYS)), Names.NULL);
    change(new AuthChange.PutRole(Role.GUEST, none(), reading, none()));
    change(grant);
    assertTrue(auth.anonymousRole().isPresent());
  }

  @Test
  void enablingAddsTheRoleRootWhichIsDeletedOnlyWhileAuthenticationIsOff() {
    addRootUser();
    AuthChange delete = v3(new AuthChange.DropRole(Role.ROOT));
    assertEquals(Reason.ROLE_NOT_FOUND, refusal(delete));
    change(v3(new AuthChange.Enable()));
    assertEquals(Reason.ROLE_EXISTS, refusal(v3(newRole(Role.ROOT))));
    assertEquals(Reason.ROOT_ROLE_FIXED, refusal(delete));
    change(new AuthChange.Switch(false));
    change(delete);
    assertTrue(auth.v3RoleNames().isEmpty());
    change(new AuthChange.DeleteUser(User.ROOT));
    assertEquals(V3Marks.NONE, auth.marks());
  }

  @Test
  void rootLosesItsRoleUntilItIsGrantedOrAuthenticationIsEnabled() {
    addRootUser();
    AuthChange revoke = rolesOfRoot(List.of(), List.of(Role.ROOT));
    change(revoke);
    assertFalse(auth.userAsGranted(User.ROOT).orElseThrow().hasRole(Role.ROOT));
    assertEquals(Reason.ROLE_NOT_GRANTED, refusal(revoke));
    change(rolesOfRoot(List.of(Role.ROOT), List.of()));
    change(revoke);
    change(v3(new AuthChange.Enable()));
    change(new AuthChange.Switch(false));
    assertTrue(auth.userAsGranted(User.ROOT).orElseThrow().hasRole(Role.ROOT));
  }

  private void addRootUser() {
    change(new AuthChange.SetPassword(User.ROOT, Bytes.utf8("1"), true));
  }

  private static AuthChange v3(AuthChange change) {
    return new AuthChange.ThroughV3(change);
  }

  private static AuthChange rolesOfRoot(List<Bytes> grant, List<Bytes> revoke) {
    return v3(new AuthChange.PutUser(User.ROOT, Bytes.EMPTY, Names.NULL, grant, revoke));
  }

  private static AuthChange newRole(Bytes name) {
    return new AuthChange.PutRole(name, none(), Role.Permissions.ABSENT, Role.Permissions.ABSENT);
  }

  private void addRole() {
    change(newRole(APP));
  }

  private static Role.Permissions none() {
    return new Role.Permissions(true, Names.of(List.of()), Names.of(List.of()));
  }

  /** A new permission replaces the previous one for the same keys. */
  @Test
  void aPermissionReplacesTheOneBefore() {
    assertEquals(Reason.ROLE_NOT_FOUND, refusal(new AuthChange.Permit(APP, KEYS, true, true)));
    addRole();
    assertEquals(
        Reason.PERMISSION_NOT_GRANTED, refusal(new AuthChange.Permit(APP, KEYS, false, false)));
    change(new AuthChange.Permit(APP, KEYS, true, true));
    change(new AuthChange.Permit(APP, KEYS, false, true));
    assertEquals(List.of(), auth.role(APP).orElseThrow().permissions().read().list());
    assertEquals(List.of(KEYS), auth.role(APP).orElseThrow().permissions().write().list());
    change(new AuthChange.Permit(APP, KEYS, false, false));
    assertEquals(0, auth.role(APP).orElseThrow().patterns());
  }

  /** Otherwise its users would get the next role that is created with that name. */
  @Test
  void aRoleThatIsDeletedIsTakenFromAllUsers() {
    addRole();
    long before = auth.bytes();
    Names roles = Names.of(List.of(APP, Role.GUEST));
    change(new AuthChange.PutUser(ANN, ANN, roles, List.of(), List.of()));
    change(new AuthChange.DropRole(APP));
    assertEquals(List.of(Role.GUEST), auth.user(ANN).orElseThrow().roles().list());
    change(new AuthChange.DeleteUser(ANN));
    addRole();
    assertEquals(before, auth.bytes());
    assertEquals(Reason.ROOT_ROLE_FIXED, refusal(new AuthChange.DropRole(Role.ROOT)));
  }

  @Test
  void v3SwitchesAuthenticationOnWithoutRightsForGuests() {
    assertEquals(Reason.ROOT_USER_MISSING, refusal(new AuthChange.Enable()));
    change(new AuthChange.SetPassword(User.ROOT, ANN, true));
    change(new AuthChange.Enable());
    assertTrue(auth.isEnabled());
    assertEquals(Optional.empty(), auth.role(Role.GUEST));
  }

  /** The value 0 stands for a NUL byte. The last ranges have no v2 pattern. */
  @ParameterizedTest
  @CsvSource({
    "/a, '', /a",
    "/a/, /a0, /a/*",
    "a, b, a*",
    "0, 0, *",
    "/a, 0, ",
    "/a, /c, ",
    "/a*, '', "
  })
  void aRangeIsAPattern(String key, String end, String pattern) {
    Scope scope = new Scope(bytes(key), bytes(end));
    assertEquals(scope, Scope.of(scope.pattern()));
    assertEquals(pattern == null, Scope.isRange(scope.pattern()));
    assertTrue(pattern == null || scope.pattern().equals(Bytes.utf8(pattern)));
  }

  private static Bytes bytes(String text) {
    return Bytes.utf8(text.equals("0") ? "\0" : text);
  }

  @ParameterizedTest
  @CsvSource({
    "/a, /c, /b, true, true",
    "/a, /c, /c, false, false",
    "/a, /b1, /b, true, false",
    "/b, 0, /c, true, true",
    "/b, 0, /a, false, false",
    "/a*, '', /a*, true, false",
    "/a*, '', /ab, false, false"
  })
  void aRangeAllowsItsKeysInV2(String from, String end, String key, boolean one, boolean all) {
    Names range = Names.of(List.of(new Scope(bytes(from), bytes(end)).pattern()));
    Role role = Role.of(APP, new Role.Permissions(true, range, Names.NULL));
    assertEquals(one, role.allows(Bytes.utf8(key), false, false));
    assertEquals(all, role.allows(Bytes.utf8(key), false, true));
  }
}
