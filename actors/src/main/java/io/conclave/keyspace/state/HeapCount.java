package io.conclave.keyspace.state;

import io.conclave.auth.AuthState;
import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.StoredPage;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.StoredNode;
import java.util.Optional;

/**
 * Estimates the heap that the key space of a snapshot takes, without building it. It is also the
 * keeper of the snapshot's large values, which it counts and drops.
 */
public final class HeapCount implements StoredKeySpace, ValueKeeper {
  /** Stands for any large value. */
  public static final Bytes LARGE = Bytes.adopt(new byte[HeapBytes.SHARED_VALUE_BYTES_MIN]);

  /** A generous size of the objects of an event, a change or a page. */
  private static final int RECORD_BYTES = 256;

  private final boolean holdsLargeValues;
  private long bytes;

  /**
   * @param holdsLargeValues whether the large values inside the records would stay in the heap
   */
  public HeapCount(boolean holdsLargeValues) {
    this.holdsLargeValues = holdsLargeValues;
  }

  public long bytes() {
    return bytes;
  }

  @Override
  public Value keep(Bytes value) {
    bytes += HeapBytes.HANDLE_BYTES + (holdsLargeValues && value != LARGE ? value.length() : 0);
    return LARGE;
  }

  @Override
  public void node(StoredNode node) {
    int nameLength = node.name().length();
    if (node.directory()) {
      bytes += HeapBytes.ofDirectory(nameLength);
    } else {
      FileNode file = node.file();
      bytes += file.dataBytes() - file.largeValueBytes();
    }
    bytes += node.expires() ? HeapBytes.ofDeadline(nameLength) : 0;
    bytes += node.lease() != 0 ? HeapBytes.ofLeasedKey(nameLength * node.depth()) : 0;
  }

  @Override
  public void lease(long id, long seconds, long deadline) {
    bytes += HeapBytes.LEASE_BYTES;
  }

  @Override
  public void event(Optional<KeyEvent> event) {
    bytes += event.isPresent() ? RECORD_BYTES : 0;
  }

  @Override
  public void omittedEvents(DeletedPaths paths) {
    bytes += (long) RECORD_BYTES * paths.spans().size();
  }

  @Override
  public void page(StoredPage page) {
    bytes += RECORD_BYTES + page.revisions().length() + page.deleted().length();
  }

  @Override
  public void packedKeys(Bytes table, long valueCount) {
    bytes += RECORD_BYTES + table.length();
  }

  @Override
  public void changed(Bytes key, Optional<StoredNode> after, Optional<StoredNode> before) {
    bytes += key.length();
    after.ifPresent(this::node);
    before.ifPresent(this::node);
  }

  @Override
  public void auth(AuthState stored) {}

  @Override
  public void leaseSchedule(long id, long pausedBefore, long checkAt) {}

  @Override
  public void leaseKeptAlive(long id) {}

  @Override
  public void storage(StorageState stored) {}

  @Override
  public void gap(RevisionGap stored) {}

  @Override
  public void tokenSecret(TokenSecret stored) {}

  @Override
  public void quota(PrefixQuota stored) {}

  @Override
  public void leaseClock(LeaseClock clock) {}

  @Override
  public void changesFrom(long first, long compacted) {}

  @Override
  public void paged() {}

  @Override
  public void pageValue(Value large) {}

  @Override
  public void removed() {}

  @Override
  public void revision(long revision) {}

  @Override
  public void origin(Origin origin) {}
}
