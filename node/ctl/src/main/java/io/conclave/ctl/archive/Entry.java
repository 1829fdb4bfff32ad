package io.conclave.ctl.archive;

import io.conclave.net.grpc.Change;

/**
 * One archived change of one key. An entry without a key is about attributes: users, roles, v2
 * directories and v2 TTLs.
 *
 * @param change has the previous state of the key, if the key existed
 * @param leaseSeconds the granted TTL of the key's lease; 0 if it has none, or if the lease had
 *     ended when the change was archived
 */
public record Entry(Change change, long leaseSeconds) {
  public boolean hasKey() {
    return !change.key().isEmpty();
  }

  /** Whether the entry changes the store, and does not merely add to other entries. */
  boolean isWrite() {
    return hasKey() || !change.action().isEmpty();
  }
}
