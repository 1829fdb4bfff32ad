package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.SavedKeys;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.SnapshotHistory;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.keyfile.KeyWriter;
import io.conclave.ctl.process.Failure;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Writes the permanent keys of a prefix at one revision, in their order. */
public final class Dump {
  private final Bytes prefix;
  private final KeyWriter out;
  private final Consumer<String> remarks;
  private long written;
  private long omitted;

  public Dump(Bytes prefix, KeyWriter out, Consumer<String> remarks) {
    this.prefix = prefix;
    this.out = out;
    this.remarks = remarks;
  }

  /** Dumps the cluster's keys, which are the current ones unless a moment is given. */
  public void ofCluster(Store store, Optional<Moment> moment)
      throws StoreFailure, Failure, IOException {
    long wanted = moment.isPresent() ? Math.max(1, store.revisionAt(moment.get())) : 0;
    var pages = new KeyPages(store, KeyRange.withPrefix(prefix), wanted);
    try {
      List<KeyValue> page = pages.next();
      Predicate<Bytes> hadTtl = hadTtlAt(store, pages.revision());
      try (var values = new ValuePages(store)) {
        for (; !page.isEmpty(); page = pages.next()) {
          values.read(
              page.stream().map(KeyValue::key).toList(),
              ValuePages.neighboursAt(pages.revision()),
              found -> add(found, hadTtl.test(found.key())));
        }
      }
    } catch (StoreFailure failure) {
      if (!failure.isCompacted()) {
        throw failure;
      }
      throw new StoreFailure(
          "revision %d has been compacted; %s"
              .formatted(
                  pages.revision(),
                  wanted == 0
                      ? "run the command again, or dump a file with --snapshot"
                      : "older states need --archive or --snapshot"));
    }
    end(pages.revision());
  }

  /** The first later change of a key knows whether it had a TTL. Any other key is as it was. */
  private Predicate<Bytes> hadTtlAt(Store store, long revision) throws StoreFailure, IOException {
    TtlKeys now = TtlKeys.find(store, List.of(KeyRange.withPrefix(prefix)));
    Map<Bytes, Boolean> before = new HashMap<>();
    if (!store.isEtcd()) {
      store
          .live()
          .changes(
              Store.changesOf(KeyRange.withPrefix(prefix)).minRevision(revision + 1),
              change -> {
                if (change.prevKv().filter(old -> old.modRevision() <= revision).isPresent()) {
                  before.put(change.key(), change.prevHasTtl());
                }
                return true;
              });
    }
    return key -> before.getOrDefault(key, now.hasOwnTtl(key)) || now.isBelowTtl(key);
  }

  public void ofSnapshot(Path file) throws StoreFailure, IOException {
    SnapshotHistory.requireSnapshot(file);
    try (SavedKeys saved = SavedKeys.read(file, Scope.prefix(prefix), remarks)) {
      saved.forEach(this::add);
      end(saved.revision());
    }
  }

  public void ofArchive(Archive.Position position) throws StoreFailure, IOException {
    Timeline timeline = position.timeline();
    Scope scope = Scope.prefix(prefix);
    Path base = StoreFailure.reading(timeline.baseAt(position.revision())::fetch);
    try (SavedKeys saved = SavedKeys.read(base, scope, remarks)) {
      var later = new Query(saved.revision() + 1, position.revision(), scope::contains, true, true);
      StoreFailure.reading(() -> timeline.read(later, entry -> saved.apply(entry.change())));
      saved.forEach(this::add);
    }
    end(position.revision());
  }

  private void add(KeyValue found, boolean hasTtl) {
    if (hasTtl || found.lease() != 0) {
      omitted++;
    } else {
      out.write(found.key(), found.value());
      written++;
    }
  }

  private void end(long revision) {
    out.end();
    remarks.accept(
        "Dumped %s of revision %d.%s%s"
            .formatted(
                TerminalText.count(written, "key"),
                revision,
                omitted == 0
                    ? ""
                    : " Omitted " + TerminalText.count(omitted, "key") + " with a lease or TTL.",
                written + omitted == 0
                    ? " No key begins with that prefix." + Scope.prefix(prefix).advice()
                    : ""));
  }
}
