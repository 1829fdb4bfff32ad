package io.conclave.auth;

import io.conclave.base.Bytes;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Records which parts of the users and roles were set up through v3. The rules of etcd 2 give more
 * than an operator of etcd 3 expects, so they do not apply to these parts.
 *
 * @param isUsed whether any user or role was changed through v3. Enabling authentication then
 *     leaves no anonymous access, whichever API enables it
 * @param isGuestPrivate whether the role {@code guest} applies only to the users that have it
 * @param roles the roles that were created, or granted a permission, through v3. Their permissions
 *     cover exactly the same keys in every API
 */
public record V3Marks(boolean isUsed, boolean isGuestPrivate, SortedSet<Bytes> roles) {
  /** The marks of a set-up that was made only through v2. */
  public static final V3Marks NONE = new V3Marks(false, false, new TreeSet<>());

  public V3Marks {
    roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
  }

  public V3Marks used() {
    return new V3Marks(true, isGuestPrivate, roles);
  }

  V3Marks withPrivateGuest() {
    return new V3Marks(true, true, roles);
  }

  /** Returns these marks with one more role. */
  public V3Marks withRole(Bytes name) {
    SortedSet<Bytes> more = new TreeSet<>(roles);
    more.add(name);
    return new V3Marks(true, isGuestPrivate, more);
  }

  /** Drops the marks of roles that no longer exist, so that a new role does not inherit them. */
  V3Marks limitedTo(SortedSet<Bytes> existing) {
    SortedSet<Bytes> remaining = new TreeSet<>(roles);
    remaining.retainAll(existing);
    return new V3Marks(isUsed, isGuestPrivate && existing.contains(Role.GUEST), remaining);
  }
}
