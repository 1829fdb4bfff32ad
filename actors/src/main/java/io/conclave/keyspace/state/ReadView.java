package io.conclave.keyspace.state;

import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.history.ChangeHistory;
import io.conclave.keyspace.history.OldKeys;
import io.conclave.keyspace.key.KeyRange;
import java.util.List;
import java.util.Optional;

/** Shows the v3 keys of one immutable version of the store, and of the revisions before it. */
public sealed interface ReadView permits ClientView {
  /** Returns the store index, which rises by one for each change of a key or of the cluster. */
  long index();

  /**
   * The current revision of v3. It equals the {@link #index}, except after a write of several keys:
   * that write takes one index for each key, and its revision is the first of them.
   */
  long revision();

  /**
   * Carries out a v3 range, or a transaction without changes. The result has no deferred parts.
   *
   * @param operation one that {@link KeyOperation#isRead}
   */
  Outcome read(KeyOperation operation);

  /** Whether the keys at {@code revision} can still be read. */
  boolean canReadAt(long revision);

  /**
   * Reconstructs the v3 keys in {@code ranges} at a revision that {@link #canReadAt} allows. It may
   * block on the disk.
   *
   * @return empty if the work needs more heap than {@code heapBytesMax}
   */
  Optional<OldKeys> keysAt(long revision, List<KeyRange> ranges, long heapBytesMax);

  /** Returns the v3 change history, for watches and for reads at older revisions. */
  ChangeHistory changes();
}
