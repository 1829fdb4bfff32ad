package io.conclave.ctl.archive.feed;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.Samples;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PreviousStatesTest {
  @TempDir private Path home;

  @Test
  void statesComeFromTheBaseTheSegmentsAndTheEntriesThemselves() throws IOException {
    Samples.unpackV3(home);
    Path snapshot = home.resolve("snapshot.db");
    var live = new TreeMap<Bytes, KeyValue>();
    SnapshotRecords.forEach(
        snapshot,
        (revision, record, isDelete) ->
            live.compute(record.key(), (key, old) -> isDelete ? null : record));
    KeyValue inBase = live.firstEntry().getValue();
    try (var writer = ArchiveWriter.open(home.resolve("archive"))) {
      writer.begin(new Origin(false, 1, Origin.Cause.FIRST, ""), snapshot, Instant.EPOCH);
      writer.add(update(64, "committed"));
      writer.add(update(65, "pending"));
      writer.commit(65, Instant.EPOCH);
      writer.add(update(66, "pending"));
      List<Entry> entries =
          List.of(
              update(67, "committed"),
              update(68, "pending"),
              update(69, "pending"),
              new Entry(new Change().revision(70).key(inBase.key()), 0));
      PreviousStates.addCompleted(entries, writer);
      List<Entry> added = new ArrayList<>();
      writer.readUncommitted(Query.all(67, 70), added::add);
      assertEquals(
          List.of("v64", "v66", "v68", inBase.value().utf8()),
          added.stream()
              .map(entry -> entry.change().prevKv().orElseThrow().value().utf8())
              .toList());
    }
  }

  private static Entry update(long revision, String key) {
    return new Entry(
        new Change()
            .revision(revision)
            .key(key)
            .kv(new KeyValue().key(key).value("v" + revision).version(2)),
        0);
  }
}
