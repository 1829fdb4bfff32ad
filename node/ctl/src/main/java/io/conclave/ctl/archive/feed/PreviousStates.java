package io.conclave.ctl.archive.feed;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Protobuf;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Takes the previous states of keys from the archive. The cluster omits them if a compaction has
 * just removed them. The states of a large delete may not fit in memory, so they wait in a file.
 */
final class PreviousStates {
  private record Place(long offset, int length) {}

  private final FileChannel spool;

  /** The places of the newest changes of the keys. */
  private final Map<Bytes, Place> newest = new HashMap<>();

  private PreviousStates(FileChannel spool) {
    this.spool = spool;
  }

  static boolean isMissingIn(Change change) {
    return !change.key().isEmpty()
        && change.prevKv().isEmpty()
        && change.kvOrEmpty().version() != 1;
  }

  /** Completes and adds consecutive entries, which directly follow those that the writer has. */
  static void addCompleted(List<Entry> entries, ArchiveWriter writer) throws IOException {
    Set<Bytes> wanted = new HashSet<>();
    entries.stream()
        .map(Entry::change)
        .filter(PreviousStates::isMissingIn)
        .forEach(change -> wanted.add(change.key()));
    try (FileChannel spool = writer.openScratchFile()) {
      var states = new PreviousStates(spool);
      states.search(wanted, writer);
      for (Entry entry : entries) {
        writer.add(new Entry(states.completed(entry.change()), entry.leaseSeconds()));
        states.remember(entry.change());
      }
    } catch (UncheckedIOException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
  }

  private void search(Set<Bytes> wanted, ArchiveWriter writer) throws IOException {
    Entry.Visitor collector =
        entry -> {
          if (wanted.remove(entry.change().key())) {
            remember(entry.change());
          }
          return !wanted.isEmpty();
        };
    Timeline timeline = writer.timeline();
    Base base = timeline.bases().getLast();
    var query = new Query(base.revision() + 1, Long.MAX_VALUE, wanted::contains, true, true);
    if (writer.readUncommitted(query, collector) && timeline.read(query, collector)) {
      base.forEach((revision, record, isDelete) -> {
        if (wanted.contains(record.key())) {
          remember(
              new Change().key(record.key()).kv(isDelete ? Optional.empty() : Optional.of(record)));
        }
      });
    }
  }

  /** Its failure is unchecked, so that a full disk does not pass for a damaged base. */
  private void remember(Change change) {
    Bytes encoded = Protobuf.encode(change.withoutPrevKv());
    try {
      long end = spool.size();
      DurableFiles.writeFully(spool.position(end), encoded.asBuffer());
      newest.put(change.key(), new Place(end, encoded.length()));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed.getMessage(), failed);
    }
  }

  /** Returns a copy, so that the caller's list does not retain the previous value. */
  private Change completed(Change change) throws IOException {
    Place place = newest.get(change.key());
    if (place == null || !isMissingIn(change)) {
      return change;
    }
    try {
      Change before =
          Change.parse(
              Bytes.adopt(
                  Channels.newInputStream(spool.position(place.offset)).readNBytes(place.length)));
      return change
          .withoutPrevKv()
          .prevKv(before.kv())
          .prevValueSize(before.kvOrEmpty().value().length())
          .prevHasTtl(before.hasTtl());
    } catch (MalformedMessage malformed) {
      throw new IOException("a temporary file is damaged", malformed);
    }
  }
}
