package io.conclave.net.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AuthChange;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HttpAccessTest {
  private AccessFilter.Level level = AccessFilter.Level.ALL;

  /** Returns the line of a request in a log for the prefix {@code /b/}, or "" if it gets none. */
  private String line(String method, String path, int status, Consumer<HttpAccess> route) {
    var access = new HttpAccess(method, Bytes.utf8(path));
    route.accept(access);
    AccessLine line = access.end("ann", InetAddress.getLoopbackAddress(), status);
    return String.join("", WrittenLines.of(level, List.of("/b/"), log -> log.add(line)));
  }

  private String line(String method, String path, int status) {
    return line(method, path, status, access -> {});
  }

  private static List<Bytes> names(String... names) {
    return Stream.of(names).map(Bytes::utf8).toList();
  }

  private static void assertHas(String part, String line) {
    assertTrue(line.contains(part), line);
  }

  @ParameterizedTest
  @CsvSource({
    "200, ok",
    "300, failed",
    "301, failed",
    "304, ok",
    "401, refused",
    "404, failed",
    "503, refused"
  })
  void onlyARequestThatWasCarriedOutIsASuccess(int status, String result) {
    assertEquals(
        "{'user':'ann','call':'PUT /v2/keys','keys':[{'op':'put','key':'/b/a'}],'result':'%s','status':'%d','revision':1}"
            .formatted(result, status),
        line("PUT", "/v2/keys/b//a", status));
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /v2/keys/b/, 401, true",
    "POST, /v1/keys/b, 401, true",
    "GET, /v2/keys, 401, true",
    "GET, /v2/keys/b, 200, false",
    "GET, /v2/keys/bb, 401, false",
    "GET, /v2/keysb/a, 404, false",
    "OPTIONS, /v2/keys/b/a, 200, false",
    "POST, /v1/watch/b, 200, true",
    "GET, /v2/backup, 200, true",
    "POST, /v3/kv/put, 400, true",
    "DELETE, /v2/auth/enable, 200, true",
    "GET, /v2/auth/enable, 200, false",
    "DELETE, /v2/members/1, 204, false"
  })
  void aRequestIsLoggedIfItMayConcernThePrefix(String method, String path, int status, boolean is) {
    assertEquals(is, !line(method, path, status).isEmpty());
  }

  @Test
  void theMethodAndTheRouteDecideTheOperation() {
    assertHas("'op':'delete'", line("DELETE", "/v2/keys/b/a", 200));
    assertHas("'op':'get'", line("HEAD", "/v2/keys/b/a", 200));
    assertHas("[{'op':'get','key':'/','range_end':'0'}]", line("GET", "/v1/get/", 200));
    assertHas(
        "[{'op':'watch','key':'/b'},{'op':'watch','key':'/b/','range_end':'/b0'}]",
        line("GET", "/v2/keys/b", 200, access -> access.describe(true, true)));
    assertHas("'refused'", line("GET", "/v2/keys/b/a", 500, HttpAccess::markOverloaded));
    level = AccessFilter.Level.WRITES;
    assertEquals("", line("POST", "/v1/watch/b", 200));
    assertHas("'op':'put'", line("POST", "/v1/keys/b/a", 200));
  }

  private String lineOfUser(List<Bytes> grant, List<Bytes> revoke) {
    var put =
        new AuthChange.PutUser(Bytes.utf8("u"), Bytes.utf8("hash"), Names.NULL, grant, revoke);
    return line("PUT", "/v2/auth/users/u/", 200, access -> access.describe(put));
  }

  @Test
  void aChangeOfAUserNamesItsRoles() {
    assertHas(
        "[],'role':'r','name':'u','revoked_roles':['r'],'result'", lineOfUser(names(), names("r")));
    assertHas(
        "[],'name':'u','granted_roles':['a','b\\n'],'revoked_roles':['c'],'result'",
        lineOfUser(names("a", "b\n"), names("c")));
  }

  @Test
  void aChangeOfARoleNamesItsKeys() {
    var put =
        new AuthChange.PutRole(
            Bytes.utf8("r"),
            new Permissions(true, Names.of(names("/a/*")), Names.NULL),
            new Permissions(true, Names.NULL, Names.of(names(""))),
            new Permissions(true, Names.NULL, Names.of(names("/k"))));
    assertHas(
        "[{'op':'permission','key':'/a/','range_end':'/a0','change':'grant read'},"
            + "{'op':'permission','key':'','change':'grant write'},"
            + "{'op':'permission','key':'/k','change':'revoke write'}],'role':'r'",
        line("PUT", "/v2/auth/roles/r", 200, access -> access.describe(put)));
  }

  @Test
  void aFailedLoginHasOneName() {
    Consumer<HttpAccess> login = access -> access.failedLogin(Bytes.utf8("eve"));
    assertHas(
        "[],'name':'eve','result'", line("GET", "/v2/auth/users/u", 401, login.andThen(login)));
    assertHas("[],'name':'eve','role':'r'", line("GET", "/v2/auth/roles/r", 401, login));
  }
}
