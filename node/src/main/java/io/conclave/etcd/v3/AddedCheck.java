package io.conclave.etcd.v3;

import java.io.IOException;

/**
 * A check of logged requests that etcd added in patch releases. etcd's files name only the minor
 * version, so they do not always show whether a request that fails the check was refused.
 */
enum AddedCheck {
  /** Covers nested transactions, and the lease and the previous value of a put in a transaction. */
  TRANSACTION_PERMISSIONS(7, "the transaction exceeds its user's permissions"),
  PERMISSION_RANGE(6, "it grants a permission for an invalid range");

  /** etcd 3.3 and older received none of these checks. */
  private static final int FIRST_PATCHED_MINOR = 4;

  private final int alwaysFromMinor;
  private final String violation;

  AddedCheck(int alwaysFromMinor, String violation) {
    this.alwaysFromMinor = alwaysFromMinor;
    this.violation = violation;
  }

  /** Returns whether every release of etcd 3.{@code minor} has this check. */
  boolean isCertainIn(int minor) {
    return minor >= alwaysFromMinor;
  }

  /**
   * Throws unless no release of etcd 3.{@code minor} has this check. The version 3.0 proves
   * nothing, because every cluster has it until all of its members have started.
   */
  void requireAbsentIn(int minor) throws IOException {
    if (minor == 0 || minor >= FIRST_PATCHED_MINOR) {
      throw new IOException(
          violation
              + ", which only some releases of etcd refuse, and the files do not show whether yours"
              + " did");
    }
  }
}
