package io.conclave.auth;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;

/**
 * Describes what a v1 or v2 request may do at its path, once {@link AccessRule#allowsKey} has
 * admitted it.
 *
 * <p>etcd 2 checks only the path, although a request can list the keys below it, let them expire,
 * or return a value to a writer. That still holds for a role of v2. A request that relies on a role
 * of v3 needs a permission for each key that it reveals or changes.
 *
 * @param readsKey whether it may reveal the key at the path itself
 * @param readsBelow whether it may reveal all keys below the path
 */
public record PathRights(
    boolean readsKey, boolean readsBelow, boolean writesKey, boolean writesBelow) {
  public static final PathRights ALL = new PathRights(true, true, true, true);

  private static final Bytes SLASH = Bytes.utf8("/");

  /** Returns the rights of a request, which is described as for {@link AccessRule#allowsKey}. */
  public static PathRights of(
      AuthState auth, Caller caller, Bytes sent, boolean write, boolean recursive) {
    if (!auth.isEnabled()
        || auth.marks().roles().isEmpty()
        || AccessRule.allowsKeyByV2Role(auth, caller, sent, write, recursive)) {
      return ALL;
    }
    int last = sent.length() - 1;
    Bytes path = last >= 0 && sent.at(last) == '/' ? sent.slice(0, last) : sent;
    Scope key = new Scope(path, Bytes.EMPTY);
    Scope below = Scope.below(path.concat(SLASH));
    return new PathRights(
        AccessRule.allowsRange(auth, caller, key, false),
        AccessRule.allowsRange(auth, caller, below, false),
        write && AccessRule.allowsRange(auth, caller, key, true),
        write && AccessRule.allowsRange(auth, caller, below, true));
  }
}
