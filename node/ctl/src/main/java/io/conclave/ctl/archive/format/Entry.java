package io.conclave.ctl.archive.format;

import io.conclave.net.grpc.Change;
import java.io.IOException;

/**
 * One archived change of one key. An entry without a key is about attributes: users, roles, v2
 * directories and v2 TTLs.
 *
 * @param change has the previous state of the key, if the key existed
 * @param leaseSeconds the granted TTL of the key's lease; 0 if it has none, or if the lease had
 *     ended when the change was archived
 */
public record Entry(Change change, long leaseSeconds) {
  /** Receives changes, and returns whether it wants more. */
  @FunctionalInterface
  public interface Visitor {
    boolean visit(Entry entry) throws IOException;
  }

  public boolean hasKey() {
    return !change.key().isEmpty();
  }

  /** Whether the entry changes the store, and does not merely add to other entries. */
  public boolean isWrite() {
    return hasKey() || !change.action().isEmpty();
  }
}
