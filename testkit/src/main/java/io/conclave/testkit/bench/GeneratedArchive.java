package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.base.Sha256;
import io.conclave.ctl.archive.feed.EtcdEvents;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.format.BoltWriter;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.persistence.backup.Progress;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * A large archive that is written without a server. Each revision is one write, and the writes go
 * to the keys in turn, so any state can be computed. The snapshot has the first write of each key.
 *
 * @param revisions the number of writes after the snapshot
 */
record GeneratedArchive(int keys, int revisions) {
  static final int VALUE_BYTES = 3000;

  /** The rest of a value is the same text in all values, so that they compress to about a fifth. */
  private static final int RANDOM_BYTES = 600;

  private static final Bytes TEXT = Bytes.utf8("\"metadata\":{\"labels\":{}}".repeat(100));
  private static final int FIRST_REVISION = 2;
  private static final int REVISIONS_PER_SEGMENT = 10_000;
  private static final int PAGE_KEYS = 1000;

  static Bytes key(int number) {
    return Bytes.utf8("/registry/pods/team/workload-" + (100_000_000 + number));
  }

  static Bytes value(int write) {
    byte[] random = new byte[RANDOM_BYTES];
    new SplittableRandom(write).nextBytes(random);
    return Bytes.adopt(random).concat(TEXT);
  }

  int updatesOf(int key) {
    return Math.ceilDiv(revisions - key, keys);
  }

  private KeyValue written(int write) {
    return new KeyValue()
        .key(key(write % keys))
        .value(value(write))
        .createRevision(revision(write % keys))
        .modRevision(revision(write))
        .version(1L + write / keys);
  }

  private static long revision(int write) {
    return (long) FIRST_REVISION + write;
  }

  /** Writes an archive that ends now, as if etcd had taken one write in each millisecond. */
  void write(Path directory, Path scratch, long clusterId) throws IOException {
    System.err.printf("generating %,d keys and %,d later revisions%n", keys, revisions);
    Path snapshot = scratch.resolve("generated.db");
    writeSnapshot(snapshot);
    Instant start = Instant.now().minusMillis(revisions);
    var progress = Progress.ofRevisions("generating", revisions, System.err::println);
    try (var archive = ArchiveWriter.open(directory)) {
      archive.begin(new Origin(false, clusterId, Origin.Cause.FIRST, ""), snapshot, start);
      for (int done = 1; done <= revisions; done++) {
        int write = keys + done - 1;
        Instant time = start.plusMillis(done);
        var event = new Event().kv(written(write)).prevKv(written(write - keys));
        archive.add(new Entry(EtcdEvents.change(event, time.toEpochMilli()), 0));
        if (done % REVISIONS_PER_SEGMENT == 0 || done == revisions) {
          archive.commit(revision(write), time);
        }
        progress.add(1);
      }
    }
  }

  private void writeSnapshot(Path file) throws IOException {
    BoltWriter.Bucket records =
        entries -> {
          for (int write = 0; write < keys; write++) {
            Bytes position =
                EtcdExport.number(revision(write))
                    .concat(Bytes.utf8("_"))
                    .concat(EtcdExport.number(0));
            entries.put(position, Protobuf.encode(written(write)));
          }
        };
    MessageDigest hash = Sha256.newDigest();
    try (OutputStream out = Files.newOutputStream(file)) {
      BoltWriter.plan(Map.of("key", records, "meta", BoltWriter.Bucket.EMPTY))
          .writeTo(new DigestOutputStream(out, hash));
      out.write(hash.digest());
    }
  }

  /** Checks that a server has the last write of every key. */
  void check(GrpcClient grpc) throws IOException {
    for (int first = 0; first < keys; first += PAGE_KEYS) {
      var page = new RangeRequest().key(key(first)).rangeEnd(key(first + PAGE_KEYS));
      List<Bytes> expected =
          IntStream.range(first, Math.min(keys, first + PAGE_KEYS))
              .mapToObj(key -> Protobuf.encode(written(key + keys * updatesOf(key))))
              .toList();
      if (!grpc.call(KvService.RANGE, page).kvs().stream()
          .map(Protobuf::encode)
          .toList()
          .equals(expected)) {
        throw new IOException("the restored keys from " + key(first).utf8() + " on are wrong");
      }
    }
  }
}
