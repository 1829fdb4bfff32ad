package io.conclave.testkit.bench;

import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ServerUsage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs the Kubernetes workload on one server: loads the objects, updates them, restarts the server,
 * and reclaims the space of deleted objects.
 */
final class KubernetesRun {
  private static final int RESOURCES = KubernetesObjects.RESOURCES.size();
  private static final int WRITERS = 32;
  private static final Duration DISK_POLL = Duration.ofMillis(250);
  private static final double MB = 1e6;

  /** An event or page that takes longer counts as missing. */
  private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

  private final KubernetesPlan plan;
  private final MemberProcess server;
  private final boolean isEtcd;
  private final Consumer<String> progress;
  private final KubernetesObjects objects;
  private final Map<Figure, Double> figures = new EnumMap<>(Figure.class);
  private final SplittableRandom random = new SplittableRandom(1);

  /**
   * The revision at the start of the last round, to which the next round compacts; 0 before the
   * first.
   */
  private long roundRevision;

  /**
   * @param server not started yet; the caller closes it
   * @param isEtcd whether the server needs {@code Defragment} and a quota for its free pages
   */
  KubernetesRun(
      KubernetesPlan plan, MemberProcess server, boolean isEtcd, Consumer<String> progress) {
    this.plan = plan;
    this.server = server;
    this.isEtcd = isEtcd;
    this.progress = progress;
    this.objects = new KubernetesObjects(plan.objects());
  }

  /**
   * Returns all figures.
   *
   * @throws IOException if a request fails or a response is wrong; the message ends with the
   *     server's log
   */
  Map<Figure, Double> measure() throws IOException, InterruptedException {
    try {
      long repeated;
      progress.accept(
          "loading %d objects, flags %s".formatted(objects.count(), plan.flags(isEtcd)));
      try (KubernetesClient client = KubernetesClient.start(server, plan.flags(isEtcd), objects)) {
        load(client);
        update(client);
        repeated = client.repeated();
      }
      double peakBytes = usage().peakBytes();
      server.terminate();
      long begun = System.nanoTime();
      try (KubernetesClient client = KubernetesClient.start(server, plan.flags(isEtcd), objects)) {
        report(Figure.RESTART, secondsSince(begun));
        // Listing everything checks the restart, and warms the server up again.
        client.listAll();
        reclaim(client);
        client.listAll();
        report(Figure.REPEATED, repeated + client.repeated());
      }
      report(Figure.RESIDENT_PEAK, Math.max(peakBytes, usage().peakBytes()) / MB);
      return figures;
    } catch (IOException e) {
      throw new IOException(e.getMessage() + server.logTail(), e);
    }
  }

  /** Returns only the figures of loading and updating, which take much less time than the rest. */
  Map<Figure, Double> measureWrites() throws IOException, InterruptedException {
    try (KubernetesClient client = KubernetesClient.start(server, plan.flags(isEtcd), objects)) {
      load(client);
      update(client);
      return figures;
    } catch (IOException e) {
      throw new IOException(e.getMessage() + server.logTail(), e);
    }
  }

  private void load(KubernetesClient client) throws IOException, InterruptedException {
    long begun = System.nanoTime();
    client.createAll();
    report(Figure.DATA, megabytesOf(objects.count()));
    report(Figure.LOAD_RATE, megabytesOf(objects.count()) / secondsSince(begun));
    report(Figure.RESIDENT_LOADED, usage().residentBytes() / MB);
  }

  /** Only the first half has lists, so that the CPU time of the second is that of its updates. */
  private void update(KubernetesClient client) throws IOException, InterruptedException {
    try (KubernetesClient reader =
        new KubernetesClient(server.clientUrl(), objects, READ_TIMEOUT)) {
      List<ResourceWatch> watches = new ArrayList<>();
      for (int resource = 0; resource < RESOURCES; resource++) {
        watches.add(new ResourceWatch(reader, objects, resource));
      }
      ServerUsage loaded = usage();
      LatencyRecorder pages = new LatencyRecorder();
      AtomicInteger expired = new AtomicInteger();
      for (int round = 0; round < plan.roundsPerHalf(); round++) {
        int resource = round % RESOURCES;
        round(client, watches, () -> expired.addAndGet(reader.list(resource, pages) ? 0 : 1));
      }
      report(Figure.PAGE_P50, pages.nanosAt(0.5) / 1e6);
      report(Figure.EXPIRED_LISTS, expired.get());

      ServerUsage warm = usage();
      long begun = System.nanoTime();
      LatencyRecorder updates = new LatencyRecorder();
      for (int round = 0; round < plan.roundsPerHalf(); round++) {
        updates.add(round(client, watches, () -> {}));
      }
      report(Figure.UPDATE_RATE, updates.count() / secondsSince(begun));
      report(Figure.UPDATE_P99, updates.nanosAt(0.99) / 1e6);
      ServerUsage end = usage();
      double halfBytes = megabytesOf(updates.count()) * MB;
      report(
          Figure.UPDATE_CPU,
          (end.processorSeconds() - warm.processorSeconds()) * 1e6 / updates.count());
      report(Figure.WRITTEN_ALL, (end.writtenBytes() - loaded.writtenBytes()) / (2 * halfBytes));
      report(Figure.WRITTEN_WARM, (end.writtenBytes() - warm.writtenBytes()) / halfBytes);
      report(Figure.RESIDENT_UPDATED, end.residentBytes() / MB);
      report(Figure.ANONYMOUS_UPDATED, end.anonymousBytes() / MB);
      report(Figure.DISK_UPDATED, diskBytes() / MB);
    }
  }

  /**
   * Updates random objects until the watches have received all events. Meanwhile it compacts to the
   * start of the previous round, as the API server does, and runs {@code other}.
   *
   * @return the latencies of the updates
   */
  private LatencyRecorder round(
      KubernetesClient client, List<ResourceWatch> watches, Tasks.Task other)
      throws IOException, InterruptedException {
    long begun = System.nanoTime();
    List<Tasks.Task> tasks = new ArrayList<>(List.of(other));
    long compacted = roundRevision;
    roundRevision = client.revision();
    if (compacted > 0) {
      tasks.add(() -> client.compact(compacted, false));
    }
    int[] updated = random.ints(plan.updatesPerRound(), 0, objects.count()).toArray();
    List<LatencyRecorder> recorders = new ArrayList<>();
    for (int writer = 0; writer < WRITERS; writer++) {
      int remainder = writer;
      int[] own = Arrays.stream(updated).filter(object -> object % WRITERS == remainder).toArray();
      LatencyRecorder recorder = new LatencyRecorder();
      recorders.add(recorder);
      tasks.add(() -> {
        for (int object : own) {
          long sent = System.nanoTime();
          client.update(object);
          recorder.record(System.nanoTime() - sent);
        }
      });
    }
    for (int each = 0; each < RESOURCES; each++) {
      int resource = each;
      long events =
          Arrays.stream(updated)
              .filter(object -> KubernetesObjects.resource(object) == resource)
              .count();
      tasks.add(() -> watches.get(resource).receive(events));
    }
    Tasks.runAll(tasks);
    progress.accept(
        String.format(
            Locale.ROOT,
            "%,d updates in %.1f s; %,.0f MB on disk",
            updated.length,
            secondsSince(begun),
            diskBytes() / MB));
    LatencyRecorder all = new LatencyRecorder();
    recorders.forEach(all::add);
    return all;
  }

  /**
   * Deletes two of three namespaces, whose values are spread over all files, and gets their space
   * back.
   */
  private void reclaim(KubernetesClient client) throws IOException, InterruptedException {
    for (int resource = 0; resource < RESOURCES; resource++) {
      for (int namespace = 0; namespace < KubernetesObjects.NAMESPACES; namespace++) {
        if (namespace % 3 != 0) {
          client.deleteNamespace(resource, namespace);
        }
      }
    }
    int[] left = IntStream.range(0, RESOURCES).flatMap(objects::existing).toArray();
    long revision = client.revision();
    PacedUpdates updates = new PacedUpdates(client, left, 200, 16);
    AtomicLong end = new AtomicLong();
    updates.runDuring(() -> {
      client.compact(revision, true);
      if (isEtcd) {
        client.defragment();
      }
      end.set(isEtcd ? updates.nanos() : settle(updates));
    });
    LatencyRecorder meanwhile = updates.until(end.get());
    report(Figure.RECLAIM_SECONDS, end.get() / 1e9);
    report(Figure.RECLAIM_P99, meanwhile.nanosAt(0.99) / 1e6);
    report(Figure.RECLAIM_LONGEST, meanwhile.maxNanos() / 1e6);
    report(Figure.DATA_LEFT, megabytesOf(left.length));
    report(Figure.DISK_LEFT, diskBytes() / MB);
    report(Figure.DB_SIZE_LEFT, client.dbSize() / MB);
  }

  /**
   * Waits while the server reclaims space in the background.
   *
   * @return the time at which its directory last shrank, or the end of the wait if it never did
   */
  private long settle(PacedUpdates clock) throws IOException, InterruptedException {
    long deadline = clock.nanos() + plan.settle().toNanos();
    long shrank = 0;
    for (long bytes = diskBytes(); clock.nanos() < deadline; ) {
      Thread.sleep(DISK_POLL);
      long before = bytes;
      bytes = diskBytes();
      shrank = bytes < before ? clock.nanos() : shrank;
    }
    return shrank > 0 ? shrank : clock.nanos();
  }

  private void report(Figure figure, double value) {
    figures.put(figure, value);
    progress.accept(figure.describe(value));
  }

  private ServerUsage usage() throws IOException {
    return ServerUsage.of(server.pid());
  }

  private long diskBytes() throws IOException {
    return ServerUsage.diskBytes(server.dataDirectory());
  }

  private static double megabytesOf(long values) {
    return values * KubernetesObjects.VALUE_BYTES / MB;
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
