package io.conclave.ctl.v2;

import io.conclave.auth.Scope;
import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
import java.util.List;

/** The permissions of a role that v2 does not list, because no pattern describes them. */
record RoleRanges(List<String> read, List<String> write) {
  static final RoleRanges NONE = new RoleRanges(List.of(), List.of());

  private static final int READ_ONLY = 0;
  private static final int WRITE_ONLY = 1;
  private static final Bytes OPEN_END = Bytes.utf8("\0");

  /** Asks v3 for the ranges. There are none if v3 cannot be reached, or has other roles than v2. */
  static RoleRanges of(String role, Cluster cluster) {
    try (Client client = cluster.v3Client()) {
      if (role.equals("root") || !cluster.hasOneStore() || !client.reachesMember()) {
        return NONE;
      }
      List<Message> all =
          client
              .call("Auth/RoleGet", Message.of("AuthRoleGetRequest").set("role", role))
              .messages("perm");
      return new RoleRanges(allExcept(WRITE_ONLY, all), allExcept(READ_ONLY, all));
    } catch (Failure noV3) {
      return NONE;
    }
  }

  private static List<String> allExcept(int type, List<Message> permissions) {
    return permissions.stream()
        .filter(each -> each.number("permType") != type)
        .map(each -> new Scope(each.bytes("key"), each.bytes("range_end")))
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
