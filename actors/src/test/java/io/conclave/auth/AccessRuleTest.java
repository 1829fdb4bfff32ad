package io.conclave.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tables of spec v2-auth §6 and §7, row by row. */
final class AccessRuleTest {
  private static final AuthState AUTH =
      apply(
          AuthState.NONE,
          user("root"),
          user("admin", "root"),
          user("alice", "rw", "gone"),
          user("any", "star"),
          user("slash", "all"),
          user("nobody"),
          role("rw", List.of("/foo", "/dir/*", "/pre*", ""), List.of("/w", "/both/*")),
          role("star", List.of("*"), List.of("*")),
          role("all", List.of("/*"), List.of("/*")),
          role("guest", List.of("/foo", "/open/*"), List.of("/drop")),
          new AuthChange.Switch(true));

  /**
   * The first column is the caller: {@code -} is a guest, {@code !} has wrong credentials, and
   * other values are user names.
   */
  @ParameterizedTest
  @CsvSource({
    // reading: exact patterns, prefixes, and the effect of a trailing slash
    "alice, GET, /v2/keys/foo, false, true",
    "alice, HEAD, /v2/keys/foo, false, true",
    "alice, GET, /v2/keys/foo/, false, false",
    "alice, GET, /v2/keys/foobar, false, false",
    "alice, GET, /v2/keys/FOO, false, false",
    "alice, GET, /v2/keys/dir, false, false",
    "alice, GET, /v2/keys/dir/, false, true",
    "alice, GET, /v2/keys/dir/a/b, false, true",
    "alice, GET, /v2/keys/pre, false, true",
    "alice, GET, /v2/keys/prefix/x, false, true",
    "alice, GET, /v2/keys, false, false",
    "alice, GET, /v2/keys/, false, false",
    "alice, GET, /v2/keys/w, false, false",
    // recursive: only patterns that end in a star count
    "alice, GET, /v2/keys/foo, true, false",
    "alice, GET, /v2/keys/dir, true, false",
    "alice, GET, /v2/keys/dir/, true, true",
    "alice, GET, /v2/keys/dir/a, true, true",
    "alice, PUT, /v2/keys/w, true, false",
    // writing, by whatever method
    "alice, PUT, /v2/keys/w, false, true",
    "alice, POST, /v2/keys/w, false, true",
    "alice, DELETE, /v2/keys/w, false, true",
    "alice, PATCH, /v2/keys/foo, false, false",
    "alice, PUT, /v2/keys/foo, false, false",
    "alice, POST, /v2/keys/both, false, false",
    "alice, POST, /v2/keys/both/, false, true",
    "alice, DELETE, /v2/keys/both/a, true, true",
    // the root is "" without a slash, which a lone star covers
    "any, GET, /v2/keys, true, true",
    "any, DELETE, /v2/keys, true, true",
    "slash, GET, /v2/keys, false, false",
    "slash, GET, /v2/keys/, true, true",
    // the role root, by whatever name
    "root, DELETE, /v2/keys/w, true, true",
    "admin, GET, /v2/keys, true, true",
    "nobody, GET, /v2/keys/foo, false, false",
    // guests: whether it is recursive makes no difference
    "-, GET, /v2/keys/foo, false, true",
    "-, GET, /v2/keys/foo, true, true",
    "-, GET, /v2/keys/dir/a, false, false",
    "-, PUT, /v2/keys/drop, false, true",
    "-, PUT, /v2/keys/open/a, false, false",
    // users don't get what guests have, and wrong credentials get nothing
    "alice, GET, /v2/keys/open/a, false, false",
    "!, GET, /v2/keys/foo, false, false",
    "!, GET, /v2/members, false, true",
    // the first API: a watch reads everything below, by whatever method it is asked for
    "alice, GET, /v1/keys/foo, false, true",
    "alice, GET, /v1/get/foo, false, true",
    "alice, GET, /v1/get/, false, false",
    "alice, POST, /v1/keys/foo, false, false",
    "alice, POST, /v1/keys/w, false, true",
    "alice, GET, /v1/watch/foo, false, false",
    "alice, POST, /v1/watch/dir/a, false, true",
    "-, POST, /v1/watch/foo, false, true",
    "-, POST, /v1/watch/drop, false, false",
    // members, users, roles, and enabling authentication
    "-, GET, /v2/members, false, true",
    "-, GET, /v2/members/leader, false, true",
    "any, POST, /v2/members, false, false",
    "any, DELETE, /v2/members/1, false, false",
    "-, PUT, /v2/members/1, false, false",
    "admin, POST, /v2/members, false, true",
    "-, GET, /v2/auth/enable, false, true",
    "-, DELETE, /v2/auth/enable, false, false",
    "any, PUT, /v2/auth/enable, false, false",
    "any, GET, /v2/auth/users, false, false",
    "any, PUT, /v2/auth/users/any, false, false",
    "-, GET, /v2/auth/roles/guest, false, false",
    "admin, GET, /v2/auth/users, false, true",
    // endpoints that need no permission
    "-, GET, /v2/machines, false, true",
    "-, GET, /v2/stats/self, false, true",
    "!, GET, /version, false, true",
    "-, GET, /health, false, true",
    "-, GET, /metrics, false, true",
    "-, GET, /debug/vars, false, true",
    // the log level
    "-, PUT, /config/local/log, false, false",
    "any, PUT, /config/local/log, false, false",
    "admin, PUT, /config/local/log, false, true",
    // unknown paths
    "-, GET, /v2/keysx, false, false",
    "any, GET, /v2/membersx, false, false",
    "any, GET, /something/new, false, false",
    "root, GET, /something/new, false, true",
  })
  void theRuleIsThatOfTheTable(
      String who, String method, String path, boolean recursive, boolean allowed) {
    Bytes bytes = Bytes.utf8(path);
    assertEquals(allowed, AccessRule.allows(AUTH, caller(who), method, bytes, recursive));
    AuthState off = apply(AUTH, new AuthChange.Switch(false));
    assertTrue(AccessRule.allows(off, caller(who), method, bytes, recursive));
  }

  @Test
  void aUserIsNobodyOnceThePasswordOrTheUserIsAnother() {
    Bytes foo = Bytes.utf8("/v2/keys/foo");
    Caller alice = caller("alice");
    Caller byCertificate = new Caller.Known(Bytes.utf8("alice"), Bytes.EMPTY);
    AuthState changed =
        apply(
            AUTH,
            new AuthChange.PutUser(
                Bytes.utf8("alice"), Bytes.utf8("new"), Names.NULL, List.of(), List.of()));
    assertFalse(AccessRule.allows(changed, alice, "GET", foo, false));
    assertTrue(AccessRule.allows(changed, byCertificate, "GET", foo, false));
    AuthState deleted = apply(AUTH, new AuthChange.DeleteUser(Bytes.utf8("alice")));
    assertFalse(AccessRule.allows(deleted, alice, "GET", foo, false));
    assertFalse(AccessRule.allows(deleted, byCertificate, "GET", foo, false));
  }

  private static Caller caller(String who) {
    return switch (who) {
      case "-" -> new Caller.Guest();
      case "!" -> new Caller.InvalidCredentials();
      default -> new Caller.Known(Bytes.utf8(who), hash(who));
    };
  }

  private static AuthState apply(AuthState before, AuthChange... changes) {
    AuthState state = before;
    for (AuthChange change : changes) {
      AuthState.Applied applied = state.apply(change);
      assertFalse(applied.result() instanceof AuthChange.Result.Refused, applied::toString);
      state = applied.after();
    }
    return state;
  }

  private static AuthChange user(String name, String... roles) {
    Names names = Names.of(texts(List.of(roles)));
    return new AuthChange.PutUser(Bytes.utf8(name), hash(name), names, List.of(), List.of());
  }

  private static Bytes hash(String name) {
    return Bytes.utf8("hash of " + name);
  }

  private static AuthChange role(String name, List<String> read, List<String> write) {
    var permissions = new Permissions(true, Names.of(texts(read)), Names.of(texts(write)));
    return new AuthChange.PutRole(
        Bytes.utf8(name), permissions, Permissions.ABSENT, Permissions.ABSENT);
  }

  private static List<Bytes> texts(List<String> texts) {
    return texts.stream().map(Bytes::utf8).toList();
  }
}
