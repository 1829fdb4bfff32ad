package io.conclave.ctl.archive.prune;

import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.store.StoreOptions;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/** A pruning that trusts the dates, because an operator reads its plan first. */
public final class ManualPruning {
  private final StoredArchive archive;
  private final List<Cut> cuts;

  /** Selects what no moment since {@code cutoff} needs. */
  public ManualPruning(StoredArchive archive, Instant cutoff, Pruner local) throws IOException {
    this.archive = archive;
    boolean isReadable = StoreOptions.isPlainDirectory(archive.store.location());
    this.cuts =
        Cut.plan(
            archive.inventory,
            moment -> !currentUntil(archive.inventory, moment).isAfter(cutoff),
            base -> isReadable ? local.isIntact(base) : archive.inventory.hasWhole(base));
  }

  /** Returns a line for each timeline that loses files. */
  public List<String> describe() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Cut cut : cuts) {
      var sizes = new LongSummaryStatistics();
      archive.store.list(
          "",
          item ->
              FileName.parse(item.name())
                  .filter(cut::deletes)
                  .ifPresent(name -> sizes.accept(item.storedBytes())));
      String start =
          cut.timeline().bases.stream()
              .filter(cut::deletes)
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
  private static Instant currentUntil(Inventory inventory, FileName moment) {
    return moment.kind() == FileName.Kind.DB
        ? moment.time()
        : inventory.baseTimes().filter(moment.time()::isBefore).findFirst().orElse(Instant.MAX);
  }

  /** Carries out the plan, and puts a retention into force. */
  public void apply(Duration keep) throws IOException {
    for (Cut cut : cuts) {
      archive.apply(cut);
    }
    archive.store.delete(archive.record(keep));
  }
}
