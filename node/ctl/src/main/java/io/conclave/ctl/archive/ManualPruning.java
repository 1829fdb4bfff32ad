package io.conclave.ctl.archive;

import io.conclave.ctl.archive.store.ObjectStore;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.persistence.disk.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.Consumer;

/** A pruning that trusts the dates, because an operator reads its plan first. */
public final class ManualPruning implements Closeable {
  private final StoredArchive archive;
  private final Inventory inventory = new Inventory();
  private List<Cut> cuts = List.of();

  /** Lists an archive or its copy. */
  public ManualPruning(ObjectStore store) throws IOException {
    store.list("", item -> inventory.add(item.name()));
    if (inventory.timelines().isEmpty()) {
      throw new IOException("it has no archive; give the directory or target of 'archive run'");
    }
    archive = new StoredArchive(store, Files.createTempDirectory("conclave-prune"));
  }

  /** Returns the retention that the archive records. */
  public Duration recordedKeep() throws IOException {
    return archive.recordedKeep(inventory);
  }

  /** Selects what no moment since {@code cutoff} needs, and returns a line for each timeline. */
  public List<String> plan(Instant cutoff, Consumer<String> log) throws IOException {
    String location = archive.store().location();
    cuts =
        Cut.plan(
            inventory,
            moment -> !currentUntil(moment).isAfter(cutoff),
            StoreOptions.isPlainDirectory(location)
                ? StoredArchive.intactIn(Path.of(location), log)
                : base -> true);
    List<String> lines = new ArrayList<>();
    for (Cut cut : cuts) {
      var sizes = new LongSummaryStatistics();
      archive
          .store()
          .list(
              "",
              item ->
                  FileName.parse(item.name())
                      .filter(cut::deletes)
                      .ifPresent(name -> sizes.accept(item.storedBytes())));
      String start =
          cut.bases().stream()
              .findFirst()
              .map(base -> ", from revision %d at %s".formatted(base.revision(), base.time()))
              .orElse("");
      lines.add(
          "%s (%d files, %d bytes%s)"
              .formatted(cut.describe(), sizes.getCount(), sizes.getSum(), start));
    }
    return lines;
  }

  /** The end of a timeline counts as current until another timeline has a later base. */
  private Instant currentUntil(FileName moment) {
    if (moment.kind() == FileName.Kind.DB) {
      return moment.time();
    }
    return inventory.timelines().stream()
        .flatMap(held -> held.bases.stream())
        .map(FileName::time)
        .filter(moment.time()::isBefore)
        .min(Instant::compareTo)
        .orElse(Instant.MAX);
  }

  /** Carries out the plan, and puts a retention into force. */
  public void apply(Duration keep) throws IOException {
    for (Cut cut : cuts) {
      archive.apply(cut);
    }
    archive.recordKeep(inventory, keep);
  }

  @Override
  public void close() throws IOException {
    DurableFiles.deleteTree(archive.scratch());
  }
}
