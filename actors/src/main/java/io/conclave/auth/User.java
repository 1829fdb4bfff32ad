package io.conclave.auth;

import io.conclave.auth.Role.Names;
import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * A user account with a password and roles (spec v2-auth §3).
 *
 * @param passwordHash the salted bcrypt hash, which is never exposed. If the client computed the
 *     hash, a random secret is appended to it. It is empty for an imported user without a password
 * @param roles the names of the user's roles, which need not exist
 */
public record User(Bytes name, Bytes passwordHash, Names roles) {
  private static final int BCRYPT_BYTES = 60;
  private static final Bytes NO_PASSWORD_MARK = Bytes.utf8("no-password");

  /** Name of the user that must exist before authentication can be enabled. */
  public static final Bytes ROOT = Role.ROOT;

  /**
   * Returns what is stored for a user with v3's option {@code no_password}. Releases that do not
   * know the mark take it for the secret after a hash.
   *
   * @param randomHash the hash of a password that nobody knows, because the result signs tokens
   */
  public static Bytes markedAsNoPassword(Bytes randomHash) {
    return randomHash.concat(NO_PASSWORD_MARK);
  }

  /**
   * Whether the user was added with the option {@code no_password}, or imported without a hash. An
   * import cannot use the mark: all members must compute the same hash, and a predictable one would
   * let anybody sign tokens.
   */
  public boolean hasNoPassword() {
    return passwordHash.isEmpty() || passwordHash.equals(markedAsNoPassword(bcryptHash()));
  }

  public boolean hasRole(Bytes role) {
    return roles.list().contains(role);
  }

  /** Adds the role {@code root} to the user {@code root}, which has it whatever is stored. */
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
    return new User(name, passwordHash, Names.of(others));
  }

  long bytes() {
    return AuthState.OVERHEAD_BYTES + name.length() + passwordHash.length() + roles.bytes();
  }

  /** Returns the password hash without the secret that may follow it. */
  public Bytes bcryptHash() {
    return passwordHash.slice(0, Math.min(passwordHash.length(), BCRYPT_BYTES));
  }

  /** Omits the password hash, which must never be logged. */
  @Override
  public String toString() {
    return "User[" + name.utf8() + "]";
  }
}
