package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.etcd.SourceFile;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A snapshot file as a history of one step: from its keys to the cluster's current ones. The keys
 * are compared by content, so the file may be from another cluster, or from before a restore.
 */
public final class SnapshotHistory implements History {
  private final Store store;
  private final Path file;
  private final SavedKeys saved;

  SnapshotHistory(Store store, Path file, Scope scope, Consumer<String> remarks)
      throws StoreFailure {
    requireSnapshot(file);
    store.requireAllReadable("--snapshot");
    this.store = store;
    this.file = file;
    this.saved = SavedKeys.read(file, scope, remarks);
  }

  /** Refuses a directory of an archive, which is easily given to the wrong flag. */
  public static void requireSnapshot(Path file) throws StoreFailure {
    if (Files.isDirectory(SourceFile.locate(file))) {
      throw new StoreFailure(
          TerminalText.line(
              file + " is a directory; name a file of snapshot save or backup, or use --archive"));
    }
  }

  @Override
  public Extent extent(KeyRange keys) {
    return new Extent(saved.revision() + 1, saved.revision());
  }

  @Override
  public long revisionAt(Instant time) throws StoreFailure {
    throw new StoreFailure("a snapshot has only one state; to name a time, use --archive");
  }

  /** No change after the snapshot is recorded. */
  @Override
  public Extent changes(ChangeListRequest request, Visitor visitor) {
    return extent(KeyRange.ALL);
  }

  @Override
  public Extent changesSince(Mistake mistake, Scope scope, Visitor visitor)
      throws StoreFailure, IOException {
    Predicate<Change> matters =
        change ->
            mistake.includes(change)
                && change
                    .prevKv()
                    .filter(old -> SavedKeys.hasSameContent(old, change.kvOrEmpty()))
                    .isEmpty();
    return saved.compareWith(store, saved.revision(), matters, visitor);
  }

  @Override
  public String flagsOf(Mistake mistake) {
    return "--snapshot="
        + TerminalText.shellWord(Bytes.utf8(file.toString()))
        + (mistake.filter().selectsAllFromStart() ? "" : " --action delete");
  }

  @Override
  public void close() throws IOException {
    saved.close();
  }
}
