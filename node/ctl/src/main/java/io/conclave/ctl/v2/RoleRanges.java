package io.conclave.ctl.v2;

import io.conclave.auth.Scope;
import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.AuthRoleGetRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.Permission;
import java.util.List;

/** The permissions of a role that v2 does not list, because no pattern describes them. */
record RoleRanges(List<String> read, List<String> write) {
  static final RoleRanges NONE = new RoleRanges(List.of(), List.of());

  private static final Bytes OPEN_END = Bytes.utf8("\0");

  /** Asks v3 for the ranges. There are none if v3 cannot be reached, or has other roles than v2. */
  static RoleRanges of(String role, Cluster cluster) {
    try (Client client = cluster.v3Client()) {
      if (role.equals("root") || !cluster.hasOneStore() || !client.reachesMember()) {
        return NONE;
      }
      List<Permission> all =
          client.call(AuthService.ROLE_GET, new AuthRoleGetRequest().role(role)).perm();
      return new RoleRanges(
          allExcept(Permission.Type.WRITE, all), allExcept(Permission.Type.READ, all));
    } catch (Failure noV3) {
      return NONE;
    }
  }

  private static List<String> allExcept(Permission.Type type, List<Permission> permissions) {
    return permissions.stream()
        .filter(each -> each.permType() != type)
        .map(each -> new Scope(each.key(), each.rangeEnd()))
        .filter(keys -> Scope.isRange(keys.pattern()))
        .map(RoleRanges::text)
        .toList();
  }

  private static String text(Scope keys) {
    String first = TerminalText.of(keys.key());
    if (keys.end().isEmpty()) {
      return first + " (one key)";
    }
    String end = keys.end().equals(OPEN_END) ? "<open ended>" : TerminalText.of(keys.end()) + ")";
    return "[" + first + ", " + end;
  }
}
