package io.conclave.auth;

import io.conclave.auth.Role.Names;
import io.conclave.raft.core.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * Somebody with a password and roles (spec v2-auth §3).
 *
 * @param passwordHash by bcrypt, with its salt; never shown. A random secret follows a hash that a
 *     client has computed.
 * @param roles names of roles, which need not exist
 */
public record User(Bytes name, Bytes passwordHash, Names roles) {
  private static final int BCRYPT_BYTES = 60;

  /** The user without whom authentication can't be switched on. */
  public static final Bytes ROOT = Role.ROOT;

  public boolean hasRole(Bytes role) {
    return roles.list().contains(role);
  }

  /** {@code root} always has the role of that name, whatever is stored. */
  User withRootRole() {
    if (!name.equals(ROOT) || hasRole(Role.ROOT)) {
      return this;
    }
    List<Bytes> all = new ArrayList<>(roles.list());
    all.add(Role.ROOT);
    return new User(name, passwordHash, Names.of(all));
  }

  User without(Bytes role) {
    List<Bytes> others = roles.list().stream().filter(each -> !each.equals(role)).toList();
    return hasRole(role) ? new User(name, passwordHash, Names.of(others)) : this;
  }

  long bytes() {
    return AuthState.OVERHEAD_BYTES + name.length() + passwordHash.length() + roles.bytes();
  }

  /** Returns the password hash without the secret that may follow it. */
  public Bytes bcryptHash() {
    return passwordHash.slice(0, Math.min(passwordHash.length(), BCRYPT_BYTES));
  }

  /** Without the hash, which must get into no log. */
  @Override
  public String toString() {
    return "User[" + name.utf8() + "]";
  }
}
