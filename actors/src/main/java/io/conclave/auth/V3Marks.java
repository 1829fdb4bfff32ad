package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Records which parts of the users and roles were set up through v3. The rules of etcd 2 give more
 * than an operator of etcd 3 expects, so they do not apply to these parts.
 *
 * @param isUsed whether any user or role was changed through v3. Enabling authentication then
 *     leaves no anonymous access, whichever API enables it
 * @param isGuestPrivate whether the role {@code guest} applies only to the users that have it
 * @param byName the roles that were created, or granted a permission, through v3. Their permissions
 *     cover exactly the same keys in every API
 */
public record V3Marks(boolean isUsed, boolean isGuestPrivate, NameMap<Boolean> byName) {
  /** The marks of a set-up that was made only through v2. */
  public static final V3Marks NONE = new V3Marks(false, false, List.of());

  public V3Marks(boolean isUsed, boolean isGuestPrivate, Collection<Bytes> roles) {
    this(isUsed, isGuestPrivate, byName(roles));
  }

  private static NameMap<Boolean> byName(Collection<Bytes> roles) {
    NameMap<Boolean> all = NameMap.empty(mark -> 0);
    for (Bytes role : roles) {
      all = all.with(role, true);
    }
    return all;
  }

  /** Returns the names of the marked roles, in their order. */
  public Set<Bytes> roles() {
    return byName.keySet();
  }

  public V3Marks used() {
    return new V3Marks(true, isGuestPrivate, byName);
  }

  V3Marks withPrivateGuest() {
    return new V3Marks(true, true, byName);
  }

  /** Returns these marks with one more role. */
  public V3Marks withRole(Bytes name) {
    return new V3Marks(true, isGuestPrivate, byName.with(name, true));
  }

  /** Drops the marks of a deleted role, so that a new role does not inherit them. */
  V3Marks withoutRole(Bytes name) {
    return new V3Marks(isUsed, isGuestPrivate && !name.equals(Role.GUEST), byName.without(name));
  }

  /** Drops the marks of all roles that do not exist. */
  V3Marks limitedTo(Set<Bytes> existing) {
    V3Marks remaining = existing.contains(Role.GUEST) ? this : withoutRole(Role.GUEST);
    for (Bytes role : roles()) {
      remaining = existing.contains(role) ? remaining : remaining.withoutRole(role);
    }
    return remaining;
  }
}
