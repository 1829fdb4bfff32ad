package io.conclave.ctl.archive.prune;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Holdings;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.store.ArchiveNames;
import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * An archive or its copy, and what it is known to hold. The name of an empty file, such as {@code
 * keep-3600s}, records its retention. Not thread-safe.
 */
public final class StoredArchive {
  /** The record of release 1.1.0, which counts only until a name replaces it. */
  private static final String OLD_RECORD = "keep";

  private static final int OLD_RECORD_BYTES_MAX = 1024;
  private static final int BATCH_FILES = 1000;

  public final ObjectStore store;
  public final Inventory inventory = new Inventory();
  private final Path scratch;
  private final NavigableSet<Duration> keeps = new TreeSet<>();
  private boolean hasOldRecord;
  private long files;

  /** Lists a store. The directory {@code scratch} takes temporary files. */
  public StoredArchive(ObjectStore store, Path scratch) throws IOException {
    this(store, scratch, name -> 0);
  }

  private StoredArchive(ObjectStore store, Path scratch, ToLongFunction<String> originalBytes)
      throws IOException {
    this.store = store;
    this.scratch = scratch;
    store.list(
        "",
        item -> {
          add(item.name());
          FileName.parse(item.name())
              .ifPresent(name ->
                  inventory.checkSize(
                      name, item.storedBytes(), originalBytes.applyAsLong(item.name())));
        });
  }

  /** Lists the copy of the archive in a directory, and compares the sizes of their files. */
  public static StoredArchive copyOf(Path directory, ObjectStore store) throws IOException {
    return new StoredArchive(store, directory, name -> directory.resolve(name).toFile().length());
  }

  /** Notes that the store has a file. */
  public void add(String name) {
    files++;
    hasOldRecord |= name.equals(OLD_RECORD);
    Matcher keep = ArchiveNames.RETENTION.matcher(name);
    if (keep.matches()) {
      keeps.add(Duration.ofSeconds(Long.parseLong(keep.group(1))));
    }
    FileName.parse(name).ifPresent(inventory::add);
  }

  /** Returns the number of requests that a listing takes in S3. */
  public long pages() {
    return 1 + files / BATCH_FILES;
  }

  public boolean recordsKeep() {
    return !keeps.isEmpty();
  }

  /** Returns the recorded retention. If a store has refused to delete one, the longest counts. */
  Optional<Duration> keep() throws IOException {
    if (recordsKeep() || !hasOldRecord) {
      return keeps.reversed().stream().findFirst();
    }
    Path file = Path.of(store.location(), OLD_RECORD);
    if (StoreOptions.isUrl(store.location())) {
      file = scratch.resolve("fetched-keep.tmp");
      store.get(OLD_RECORD, file);
    }
    String text = Files.size(file) > OLD_RECORD_BYTES_MAX ? "" : Files.readString(file).strip();
    String problem =
        "%s/%s is not a time such as 30d: correct it, or delete it and give --keep"
            .formatted(store.location(), OLD_RECORD);
    return Optional.of(Pruner.period(text).orElseThrow(() -> new IOException(problem)));
  }

  /** Records a retention, and returns the names of the former records for deletion. */
  List<String> record(Duration keep) throws IOException {
    if (!keeps.contains(keep)) {
      putEmpty(keepName(keep));
    }
    return Stream.concat(
            keeps.stream().filter(other -> !other.equals(keep)).map(StoredArchive::keepName),
            hasOldRecord ? Stream.of(OLD_RECORD) : Stream.empty())
        .toList();
  }

  private static String keepName(Duration keep) {
    return "keep-" + keep.toSeconds() + "s";
  }

  public void putEmpty(String name) throws IOException {
    Path empty = scratch.resolve("empty.tmp");
    DurableFiles.open(empty).close();
    store.put(name, empty);
    add(name);
  }

  /** Deletes in such an order that partial bases explain what is absent after each step. */
  void apply(Cut cut) throws IOException {
    Holdings held = inventory.of(cut.timeline().id);
    for (FileName base : held.bases.stream().filter(cut::deletes).toList()) {
      announce(base.as(FileName.Kind.PART));
      store.delete(List.of(base.text()));
    }
    if (cut.kept().isEmpty()) {
      announce(cut.timeline().end()); // The timeline's age belongs to this name.
    }
    delete(name -> cut.deletes(name) && name.kind() != FileName.Kind.PART);
    for (FileName part : held.parts.stream().filter(cut::deletes).toList()) {
      store.delete(List.of(part.text()));
    }
  }

  private void announce(FileName part) throws IOException {
    if (!inventory.has(part)) {
      putEmpty(part.text());
    }
  }

  /** Deletes the selected files, with only one batch of names in memory. */
  public void delete(Predicate<FileName> selection) throws IOException {
    List<String> batch = new ArrayList<>();
    try {
      store.list(
          "",
          item -> {
            FileName.parse(item.name()).filter(selection).ifPresent(name -> batch.add(item.name()));
            deleteIfFull(batch, BATCH_FILES);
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
