package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Tracks the roles that give more in v1 and v2 than in v3, because no {@link PathRights} limit
 * them. These are the roles under etcd 2's rules that have a permission for one key, for a range,
 * or only for writing. There are none while authentication is off. Not thread-safe.
 */
public final class WiderRoles {
  private final SortedSet<Bytes> names = new TreeSet<>();

  /** Returns the names of the roles, in their order. */
  public Stream<Bytes> names() {
    return names.stream();
  }

  /** Examines all roles, and returns whether the result has changed. */
  public boolean examineAll(AuthState auth) {
    return examine(auth, Stream.concat(names(), auth.rolesByName().keySet().stream()).toList());
  }

  /** Examines roles that were added, changed or deleted, and returns whether the result changed. */
  public boolean examine(AuthState auth, Collection<Bytes> roles) {
    boolean hasChanged = false;
    for (Bytes name : roles) {
      boolean isWider =
          auth.isEnabled()
              && !auth.marks().roles().contains(name)
              && auth.role(name).filter(WiderRoles::isWider).isPresent();
      hasChanged |= isWider ? names.add(name) : names.remove(name);
    }
    return hasChanged;
  }

  private static boolean isWider(Role role) {
    List<Scope> read = role.scopes(false).toList();
    Set<Scope> same = new HashSet<>(read); // avoids a search for each readwrite permission
    return Stream.concat(read.stream(), role.scopes(true))
            .anyMatch(keys -> keys.end().isEmpty() || Scope.isRange(keys.pattern()))
        || role.scopes(true).anyMatch(keys -> !same.contains(keys) && !keys.isCoveredBy(read));
  }
}
