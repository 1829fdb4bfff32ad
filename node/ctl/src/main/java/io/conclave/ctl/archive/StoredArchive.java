package io.conclave.ctl.archive;

import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Changes an archive or its copy in such an order that it is valid after each step. A store cannot
 * rename, so an empty {@code .part} file announces a base that is being added or deleted.
 *
 * @param scratch a local directory for a temporary file
 */
record StoredArchive(ObjectStore store, Path scratch) {
  private static final int BATCH_FILES = 1000;
  private static final int KEEP_FILE_BYTES_MAX = 1024;

  /** Returns a test for the bases in a directory, which reports each damaged one once. */
  static Predicate<FileName> intactIn(Path directory, Consumer<String> log) {
    Set<FileName> damaged = new HashSet<>();
    return base -> {
      try {
        if (!damaged.contains(base)) {
          SnapshotRecords.verify(directory.resolve(base.text()));
          return true;
        }
      } catch (IOException failed) {
        damaged.add(base);
        log.accept("keeping older files, because a snapshot is unusable: " + failed.getMessage());
      }
      return false;
    };
  }

  Inventory inventory() throws IOException {
    var inventory = new Inventory();
    store.list("", item -> inventory.add(item.name()));
    return inventory;
  }

  void putEmpty(String name) throws IOException {
    Path empty = scratch.resolve("empty.tmp");
    if (Files.notExists(empty)) {
      DurableFiles.open(empty).close();
    }
    store.put(name, empty);
  }

  /** Uploads a base and its description from a directory. */
  void putBase(FileName base, Path directory) throws IOException {
    String part = base.as(FileName.Kind.PART).text();
    putEmpty(part);
    for (FileName name : List.of(base.as(FileName.Kind.INFO), base)) {
      store.put(name.text(), directory.resolve(name.text()));
    }
    try {
      store.delete(List.of(part));
    } catch (AccessDeniedException denied) {
      // Readers ignore this file beside a whole base.
    }
  }

  /** Returns the recorded retention, or zero if there is nothing to keep. */
  Duration recordedKeep(Inventory inventory) throws IOException {
    if (!inventory.dependsOnKeepFile()) {
      return inventory.keep(Pruner.DEFAULT_KEEP);
    }
    Path fetched = scratch.resolve("fetched-keep.tmp");
    try {
      store.get(Pruner.KEEP_FILE, fetched);
      if (Files.size(fetched) > KEEP_FILE_BYTES_MAX) {
        throw new IOException("the file is too large");
      }
      return Pruner.period(Files.readString(fetched).strip())
          .orElseThrow(() -> new IOException("it is not a time such as 30d"));
    } catch (IOException failed) {
      throw new IOException(
          "cannot read the retention in %s/%s (%s): correct the file, or delete it and give --keep"
              .formatted(store.location(), Pruner.KEEP_FILE, failed.getMessage()),
          failed);
    } finally {
      Files.deleteIfExists(fetched);
    }
  }

  /** Makes {@code keep} the recorded retention. */
  void recordKeep(Inventory inventory, Duration keep) throws IOException {
    if (!inventory.keeps.contains(keep)) {
      putEmpty(Inventory.keepName(keep));
    }
    for (Duration other : inventory.keeps) {
      if (!other.equals(keep)) {
        store.delete(List.of(Inventory.keepName(other)));
      }
    }
  }

  void apply(Cut cut) throws IOException {
    for (FileName base : cut.bases()) {
      putEmpty(base.as(FileName.Kind.PART).text());
      store.delete(List.of(base.text()));
    }
    // The name of a timeline's end stays until last, because the timeline's age belongs to it.
    FileName end = cut.timeline().end();
    if (cut.kept().isEmpty()) {
      putEmpty(end.text());
    }
    delete(name -> cut.deletes(name) && name.kind() != FileName.Kind.PART);
    delete(name -> cut.deletes(name) && !name.equals(end));
    if (cut.deletes(end)) {
      store.delete(List.of(end.text()));
    }
  }

  /** Deletes the selected files, with only one batch of names in memory. */
  void delete(Predicate<FileName> selection) throws IOException {
    List<String> batch = new ArrayList<>();
    try {
      store.list(
          "",
          item -> {
            if (FileName.parse(item.name()).filter(selection).isPresent()) {
              batch.add(item.name());
              deleteIfFull(batch, BATCH_FILES);
            }
          });
      deleteIfFull(batch, 1);
    } catch (UncheckedIOException failed) {
      throw Objects.requireNonNull(failed.getCause());
    }
  }

  private void deleteIfFull(List<String> batch, int size) {
    if (batch.size() >= size) {
      try {
        store.delete(batch);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
      batch.clear();
    }
  }
}
