package io.conclave.api.v2;

import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.json.JsonBytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Serializes users and roles for the v2 auth API (spec v2-auth §3, §4). */
final class AuthJson {
  /** Maximum size of the JSON around the names of one user or role. */
  private static final int FRAME_BYTES = 128;

  private AuthJson() {}

  /** Writes the response to a change of a user, which lists its roles by name only. */
  static JsonBytes changed(User user) {
    JsonBytes json = new JsonBytes(256).raw("{\"user\":");
    string(json, user.name()).raw(",\"roles\":");
    return names(json, user.roles()).raw("}\n");
  }

  static JsonBytes role(Role role) {
    return write(new JsonBytes(256), role).raw('\n');
  }

  /** Returns an upper bound on what {@link #users} or {@link #user} writes for these users. */
  static long bytesMax(AuthState auth, Collection<User> users) {
    Map<Bytes, Long> ofRoles = new HashMap<>();
    long bytes = 0;
    for (User user : users) {
      bytes += FRAME_BYTES + JsonBytes.escapedLength(user.name());
      for (Bytes name : user.roles().list()) {
        bytes +=
            ofRoles.computeIfAbsent(
                name, each -> auth.role(each).map(AuthJson::lengthOf).orElse(0L));
      }
    }
    return bytes;
  }

  /** Returns an upper bound on what {@link #roles} or {@link #role} writes for these roles. */
  static long bytesMax(Collection<Role> roles) {
    return FRAME_BYTES + roles.stream().mapToLong(AuthJson::lengthOf).sum();
  }

  private static long lengthOf(Role role) {
    long bytes = FRAME_BYTES + JsonBytes.escapedLength(role.name());
    for (Names names : List.of(role.permissions().read(), role.permissions().write())) {
      for (Bytes name : names.list()) {
        bytes += JsonBytes.escapedLength(name) + "\"\",".length();
      }
    }
    return bytes;
  }

  /** Writes all users, each with those of its roles that exist. */
  static JsonBytes users(AuthState auth) {
    JsonBytes json = new JsonBytes(1024).raw("{\"users\":");
    String separator = "[";
    for (User stored : auth.users()) {
      if (!isHidden(stored.name())) {
        User user = auth.user(stored.name()).orElseThrow();
        List<Role> roles =
            user.roles().list().stream().flatMap(name -> auth.role(name).stream()).toList();
        write(json.raw(separator), user, roles);
        separator = ",";
      }
    }
    return json.raw(separator.equals("[") ? "null}\n" : "]}\n");
  }

  /**
   * @param roles all roles of the user
   */
  static JsonBytes user(User user, List<Role> roles) {
    return write(new JsonBytes(1024), user, roles).raw('\n');
  }

  /** Writes all roles, including the built-in root role. */
  static JsonBytes roles(AuthState auth) {
    List<Role> roles = new ArrayList<>(auth.roles());
    roles.removeIf(role -> isHidden(role.name()));
    roles.add(auth.role(Role.ROOT).orElseThrow());
    roles.sort(Comparator.comparing(Role::name));
    JsonBytes json = new JsonBytes(1024).raw("{\"roles\":");
    return write(json, roles).raw("}\n");
  }

  /**
   * Whether listings omit this name. etcd stores users and roles as keys, and hides keys that begin
   * with an underscore.
   */
  private static boolean isHidden(Bytes name) {
    return !name.isEmpty() && name.at(0) == '_';
  }

  private static JsonBytes write(JsonBytes json, User user, List<Role> roles) {
    string(json.raw("{\"user\":"), user.name());
    if (!roles.isEmpty()) {
      write(json.raw(",\"roles\":"), roles);
    }
    return json.raw('}');
  }

  private static JsonBytes write(JsonBytes json, List<Role> roles) {
    String separator = "[";
    for (Role role : roles) {
      write(json.raw(separator), role);
      separator = ",";
    }
    return json.raw(']');
  }

  private static JsonBytes write(JsonBytes json, Role role) {
    string(json.raw("{\"role\":"), role.name());
    write(json.raw(",\"permissions\":"), role.permissions());
    if (role.grant().given()) {
      write(json.raw(",\"grant\":"), role.grant());
    }
    if (role.revoke().given()) {
      write(json.raw(",\"revoke\":"), role.revoke());
    }
    return json.raw('}');
  }

  private static void write(JsonBytes json, Permissions permissions) {
    patterns(json.raw("{\"kv\":{\"read\":"), permissions.read());
    patterns(json.raw(",\"write\":"), permissions.write()).raw("}}");
  }

  /** Writes key patterns, omitting v3 ranges, which v2 cannot express. */
  private static JsonBytes patterns(JsonBytes json, Names patterns) {
    List<Bytes> texts = patterns.list().stream().filter(each -> !Scope.isRange(each)).toList();
    return names(json, new Names(patterns.given(), texts));
  }

  private static JsonBytes names(JsonBytes json, Names names) {
    if (!names.given()) {
      return json.raw("null");
    }
    json.raw('[');
    String separator = "";
    for (Bytes name : names.list()) {
      string(json.raw(separator), name);
      separator = ",";
    }
    return json.raw(']');
  }

  private static JsonBytes string(JsonBytes json, Bytes text) {
    return json.raw('"').escaped(text).raw('"');
  }
}
