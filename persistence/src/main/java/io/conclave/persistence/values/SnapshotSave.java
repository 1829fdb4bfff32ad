package io.conclave.persistence.values;

import io.conclave.base.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The part of a {@link ValueLog} in saving one snapshot. The writer passes every large value to
 * {@link #add}, calls {@link #sync} before the snapshot gets its final name, and {@link #saved}
 * afterwards. A save that fails needs no further call. Not thread-safe.
 */
public final class SnapshotSave {
  private final ValueLog log;

  /** The files that were complete at the start, and hold no value of a later entry. */
  private final List<ValueFile> judged;

  private final long epoch;
  private final Map<ValueFile, List<StoredValue>> live = new HashMap<>();

  SnapshotSave(ValueLog log, List<ValueFile> judged, long epoch) {
    this.log = log;
    this.judged = judged;
    this.epoch = epoch;
  }

  /** Records a value as live, and returns its place; empty if it is not in this log's files. */
  public Optional<Handle> add(Value value) {
    if (!(value instanceof StoredValue stored)) {
      return Optional.empty();
    }
    synchronized (stored) {
      ValueFile file = stored.fileOrNull();
      if (file == null || file.log() != log) {
        return Optional.empty();
      }
      live.computeIfAbsent(file, newFile -> new ArrayList<>()).add(stored);
      return Optional.of(stored.handle());
    }
  }

  /**
   * Makes the places that {@link #add} has returned durable. Call it when the temporary file
   * exists: a restart of the member then either fails this call, or deletes that file.
   */
  public void sync() throws IOException {
    if (epoch != log.epoch()) {
      throw new IOException("the member has restarted since the snapshot was taken");
    }
    log.sync();
    for (ValueFile file : live.keySet()) {
      if (!log.files().contains(file)) {
        throw new IOException("the snapshot refers to the deleted value file " + file.name());
      }
    }
  }

  /** Reports that the snapshot is durable, so that the files it does not need can be deleted. */
  public void saved() {
    log.saved(epoch, judged, live);
  }
}
