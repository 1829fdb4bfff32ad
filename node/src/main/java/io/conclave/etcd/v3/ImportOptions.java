package io.conclave.etcd.v3;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The operator's choices for an import from etcd.
 *
 * @param dropV2Data whether the v2 store is left out
 * @param dropV3Data whether the v3 store is left out
 * @param winner the store whose key or user is kept if the two differ; empty to refuse conflicts
 * @param scratch an existing directory for temporary files, which are unlinked at once
 * @param progress receives a line every few seconds while a long import runs
 * @param retries whether the database is read again if etcd has changed it meanwhile
 */
public record ImportOptions(
    boolean dropV2Data,
    boolean dropV3Data,
    Optional<Store> winner,
    Path scratch,
    Consumer<String> progress,
    boolean retries) {

  /** Creates options with retries that keep the v2 store. */
  public ImportOptions(
      boolean dropV3Data, Optional<Store> winner, Path scratch, Consumer<String> progress) {
    this(false, dropV3Data, winner, scratch, progress, true);
  }

  public ImportOptions withDropV2Data(boolean drop) {
    return new ImportOptions(drop, dropV3Data, winner, scratch, progress, retries);
  }

  public ImportOptions withoutRetries() {
    return new ImportOptions(dropV2Data, dropV3Data, winner, scratch, progress, false);
  }

  /** One of etcd's two stores. */
  public enum Store {
    V2,
    V3
  }
}
