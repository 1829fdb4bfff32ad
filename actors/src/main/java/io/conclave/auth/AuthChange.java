package io.conclave.auth;

import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import java.util.List;

/** A requested change of users, roles or the auth switch, which {@link AuthState} applies. */
public sealed interface AuthChange {
  /**
   * Creates or updates a user, depending on which fields are given and whether the user exists.
   *
   * @param passwordHash the bcrypt hash; empty if no password was given
   * @param roles the roles of a new user
   */
  record PutUser(Bytes name, Bytes passwordHash, Names roles, List<Bytes> grant, List<Bytes> revoke)
      implements AuthChange {
    public PutUser {
      grant = List.copyOf(grant);
      revoke = List.copyOf(revoke);
    }

    /** Omits the password hash, which must never be logged. */
    @Override
    public String toString() {
      return "PutUser[" + name.utf8() + "]";
    }
  }

  record DeleteUser(Bytes name) implements AuthChange {}

  /** Creates a role, or changes one if something is to be granted or revoked. */
  record PutRole(Bytes name, Permissions permissions, Permissions grant, Permissions revoke)
      implements AuthChange {}

  record DeleteRole(Bytes name) implements AuthChange {}

  /** Switches authentication on or off. */
  record Switch(boolean on) implements AuthChange {}

  /**
   * Creates a user or changes its password, as v3 does.
   *
   * @param isNew true to create a user that must not exist; false to update one that must exist
   */
  record SetPassword(Bytes name, Bytes passwordHash, boolean isNew) implements AuthChange {
    /** Omits the password hash, which must never be logged. */
    @Override
    public String toString() {
      return "SetPassword[" + name.utf8() + "]";
    }
  }

  /** Sets a role's permissions for one key pattern. If both are false, the pattern is removed. */
  record Permit(Bytes role, Bytes pattern, boolean read, boolean write) implements AuthChange {}

  /** Deletes a role and revokes it from all users, as v3 does. */
  record DropRole(Bytes name) implements AuthChange {}

  /** Enables authentication as v3 does, without granting guests any permissions. */
  record Enable() implements AuthChange {}

  /**
   * A change that was requested through v3. It follows etcd 3's rules and leaves {@link V3Marks}.
   */
  record ThroughV3(AuthChange change) implements AuthChange {}

  /** The outcome of a change. */
  sealed interface Result {
    /** The change succeeded, and has no value to return. */
    record Done() implements Result {}

    /**
     * A user was created or updated.
     *
     * @param isNew whether to respond with "created"; true only for a creation whose request could
     *     also have meant an update
     */
    record UserPut(User user, boolean isNew) implements Result {}

    record RolePut(Role role, boolean isNew) implements Result {}

    /**
     * The change was rejected, and no user or role was modified.
     *
     * @param message etcd 2's error message
     */
    record Refused(Reason reason, String message) implements Result {}
  }

  /** The reason for a refusal. Each API translates it into an error of its own. */
  enum Reason {
    INVALID,
    USER_EXISTS,
    USER_NOT_FOUND,
    ROLE_EXISTS,
    ROLE_NOT_FOUND,
    ROLE_ALREADY_GRANTED,
    ROLE_NOT_GRANTED,
    PERMISSION_ALREADY_GRANTED,
    PERMISSION_NOT_GRANTED,
    ROOT_USER_MISSING,
    ROOT_USER_NEEDED,
    ROOT_ROLE_FIXED,
    ALREADY_SWITCHED,
    TOO_MANY_PATTERNS,
    FULL
  }
}
