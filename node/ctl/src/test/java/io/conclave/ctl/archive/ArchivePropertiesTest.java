package io.conclave.ctl.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.copy.Copier;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.Base;
import io.conclave.ctl.archive.read.Coverage;
import io.conclave.ctl.archive.read.FetchedFiles;
import io.conclave.ctl.archive.replay.Restoration;
import io.conclave.ctl.archive.store.Recipients;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.etcd.v3.SnapshotRecords;
import io.conclave.etcd.v3.V3Import;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.KeyValue;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs seeded sequences of writes, kills, changed keys, and deleted or refused objects. Each write
 * adds one key, so a revision determines the state. {@code -Dconclave.seeds} sets their number.
 */
@Tag("slow")
@Tag("gate")
final class ArchivePropertiesTest {
  private static final int STEPS = 60;
  private static final Duration KEEP = Duration.ofHours(12);

  private final Path home;
  private final Path directory;
  private final ArchiveWriter writer;
  private final NavigableMap<Instant, Long> revisions = new TreeMap<>();
  private final Map<Long, Map<Bytes, Bytes>> states = new HashMap<>();

  /** The moments that were copied under one key, which must then be enough for them. */
  private final Map<Instant, String> keyOfMoment = new HashMap<>();

  private final List<String> keys = new ArrayList<>(List.of("key0"));
  private final Random random = new Random(0);
  private final FaultyBucket bucket = new FaultyBucket(random);
  private KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);
  private Instant now = Instant.parse("2020-01-01T00:00:00Z");
  private Copier copier;

  ArchivePropertiesTest(@TempDir Path home) throws IOException {
    this.home = home;
    this.directory = home.resolve("archive");
    this.writer = ArchiveWriter.open(directory);
    this.copier = start();
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  static IntStream seeds() {
    return IntStream.range(0, Integer.getInteger("conclave.seeds", 4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyOfferedMomentRestoresExactly(int seed) throws IOException {
    random.setSeed(new SplittableRandom(seed).nextLong());
    tree = tree.apply(new Command.RaiseVersion(CommandVersion.ORIGIN.number), Stamp.ZERO).after();
    beginTimeline();
    for (int step = 1; step <= STEPS; step++) {
      now = now.plusSeconds(random.nextInt(4) == 0 ? 4000 : 40);
      act();
      writer.commit(tree.revision(), now);
      if (random.nextInt(3) > 0) {
        copy();
      }
      if (step % 20 == 0) {
        restoreOffered();
      }
    }
    bucket.isFlaky = false;
    for (int round = 0; round < 2; round++) {
      now = now.plusSeconds(4000);
      bucket.refusesDeletions = false;
      copy();
    }
    assertEquals("", copier.state().error());
    assertEquals(List.of(), bucket.writtenTwice);
    restoreOffered();
  }

  private void act() throws IOException {
    switch (random.nextInt(16)) {
      case 0 -> {
        writer.reload();
        copier = start();
      }
      case 1, 2 -> keys.add("key" + keys.size());
      case 3 -> bucket.isFlaky = !bucket.isFlaky;
      case 4 -> bucket.refusesDeletions = !bucket.refusesDeletions;
      case 5 -> loseObject();
      case 6 -> writer.addBase(base(snapshot(), now));
      case 7, 8 -> {
        writer.merge(Instant.now().plus(KEEP));
        writer.deleteReplaced(Instant.MAX);
      }
      case 9 -> beginTimeline();
      default -> writer.add(new Entry(write(), 0));
    }
  }

  private void loseObject() {
    List<String> names = List.copyOf(bucket.objects.keySet());
    if (!names.isEmpty()) {
      String key = bucket.objects.remove(names.get(random.nextInt(names.size()))).key();
      keyOfMoment.values().removeIf(key::equals); // The object may come back under a newer key.
    }
  }

  private Copier start() {
    var settings =
        new Copier.Settings(
            "s3://bucket",
            KEEP,
            Optional.empty(),
            () -> Optional.of(new Recipients(List.of(keys.getLast()), Optional.empty())),
            () -> bucket.open(keys.getLast(), Set.of()));
    return new Copier(
        directory, settings, Runnable::run, () -> now.toEpochMilli() * 1_000_000, line -> {});
  }

  /** Copies as the archiver does. A state without an error promises the whole retention. */
  private void copy() throws IOException {
    round();
    now = now.plusSeconds(40);
    if (!writer.newestBase().orElseThrow().time().isAfter(copier.state().keys().since())) {
      writer.addBase(base(snapshot(), now));
    }
    writer.commit(tree.revision(), now);
    round();
    if (copier.state().error().isEmpty()) {
      keyOfMoment.put(now, keys.getLast());
      Coverage offered = status();
      assertEquals(List.of(), offered.missing());
      assertEquals(Optional.of(offered.start()), copier.state().oldest());
      for (long revision : revisions.tailMap(now.minus(KEEP)).values()) {
        assertTrue(
            offered.periods().stream()
                .anyMatch(period -> period.first() <= revision && revision <= period.last()),
            "revision " + revision);
      }
    }
  }

  private void round() {
    try {
      copier.round();
    } catch (IOException failed) {
      assertEquals("the connection broke", copier.state().error());
    }
  }

  /** Returns what {@code archive status} shows without a secret key. */
  private Coverage status() throws IOException {
    try (var files = new FetchedFiles(bucket.open("", Set.of()))) {
      return Coverage.of(Archive.open(files));
    }
  }

  private void restoreOffered() throws IOException {
    if (bucket.objects.keySet().stream().noneMatch(name -> name.endsWith(".db"))) {
      return;
    }
    for (Coverage.Period period : status().periods()) {
      var moments = new TreeSet<>(List.of(period.from(), period.until()));
      moments.addAll(revisions.keySet());
      moments.addAll(keyOfMoment.keySet());
      for (Instant moment : moments.subSet(period.from(), true, period.until(), true)) {
        Set<String> secrets =
            keyOfMoment.containsKey(moment) ? Set.of(keyOfMoment.get(moment)) : Set.copyOf(keys);
        try (var files = new FetchedFiles(bucket.open("", secrets))) {
          Archive archive = Archive.open(files);
          long revision = revisions.floorEntry(moment).getValue();
          assertEquals(revision, archive.at(moment).revision());
          assertEquals(
              states.get(revision),
              random.nextBoolean()
                  ? restore(archive.at(moment), moment)
                  : restore(archive.at(revision), Instant.MAX));
        }
      }
    }
  }

  private Map<Bytes, Bytes> restore(Archive.Position position, Instant time) throws IOException {
    Path file = home.resolve("restored.db");
    try (OutputStream out = Files.newOutputStream(file)) {
      new Restoration(position, time, KEEP, line -> {}).writeTo(out, position.revision(), home);
    }
    return contents(
        V3Import.ofSnapshotFile(file, new ImportOptions(false, Optional.empty(), home, line -> {}))
            .tree());
  }

  private static Map<Bytes, Bytes> contents(KeySpace space) {
    Map<Bytes, Bytes> values = new HashMap<>();
    space
        .storedNodes()
        .forEachRemaining(node -> {
          if (node.kind() == StoredNode.Kind.FILE) {
            values.put(node.name(), node.file().value());
          }
        });
    return values;
  }

  private Change write() {
    Bytes key = Bytes.utf8("/k" + tree.revision());
    Bytes value = Bytes.utf8("v" + random.nextInt());
    tree =
        tree.apply(new Command.Set(KeyPath.of(key), value, false, Ttl.PERMANENT, false), Stamp.ZERO)
            .after();
    long revision = tree.revision();
    revisions.put(now, revision);
    states.put(revision, contents(tree));
    var state =
        new KeyValue()
            .key(key)
            .value(value)
            .createRevision(revision)
            .modRevision(revision)
            .version(1);
    return new Change().key(key).revision(revision).time(now.toEpochMilli()).kv(state);
  }

  private void beginTimeline() throws IOException {
    write();
    writer.begin(new Origin(true, 1, Origin.Cause.GAP, "a change was missed"), snapshot(), now);
  }

  private Path snapshot() throws IOException {
    try (var export = EtcdExport.of(tree, LogPosition.ORIGIN, ClusterOrigin.NEW, home);
        OutputStream out = Files.newOutputStream(writer.downloadFile())) {
      export.writeTo(out);
    }
    return writer.downloadFile();
  }

  private static Base base(Path snapshot, Instant time) throws IOException {
    return new Base(snapshot, SnapshotRecords.revision(snapshot), time);
  }
}
