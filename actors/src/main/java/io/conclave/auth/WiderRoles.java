package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the roles that give more in v1 and v2 than in v3, because no {@link PathRights} limit them.
 */
public final class WiderRoles {
  private WiderRoles() {}

  /**
   * Returns the roles under etcd 2's rules that have a permission for one key, for a range, or only
   * for writing; none while authentication is off.
   */
  public static List<Bytes> of(AuthState auth) {
    return auth.roles().stream()
        .filter(role -> auth.isEnabled() && !auth.marks().roles().contains(role.name()))
        .filter(WiderRoles::isWider)
        .map(Role::name)
        .toList();
  }

  private static boolean isWider(Role role) {
    List<Scope> read = role.scopes(false).toList();
    Set<Scope> same = new HashSet<>(read); // avoids a search for each readwrite permission
    return Stream.concat(read.stream(), role.scopes(true))
            .anyMatch(keys -> keys.end().isEmpty() || Scope.isRange(keys.pattern()))
        || role.scopes(true).anyMatch(keys -> !same.contains(keys) && !keys.isCoveredBy(read));
  }
}
