package io.conclave.testkit.bench;

import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ServerUsage;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Writes at a fixed rate beside a running archiver. The lag of a write is the time from its
 * acknowledgement until the destination has it.
 */
final class ArchiverLoad {
  private static final int WRITERS = 32;
  private static final int KEYS = 1000;
  private static final Duration POLL = Duration.ofMillis(100);

  private final GrpcClient grpc;
  private final Process archiver;
  private final Destination destination;

  /** The time at which each revision that the archive still lacks was acknowledged. */
  private final NavigableMap<Long, Long> waiting = new ConcurrentSkipListMap<>();

  private final AtomicLong lastWriteNanos = new AtomicLong(Long.MIN_VALUE);
  private final DoubleSummaryStatistics lags = new DoubleSummaryStatistics();

  /** An archive or its copy. */
  @FunctionalInterface
  interface Destination {
    long newestRevision() throws IOException;
  }

  record Result(double rate, double meanLag, double longestLag, ServerUsage archiver) {}

  ArchiverLoad(GrpcClient grpc, Process archiver, Destination destination) {
    this.grpc = grpc;
    this.archiver = archiver;
    this.destination = destination;
  }

  /** Waits until a first write has reached the destination. */
  void awaitStart() throws IOException, InterruptedException {
    long first = put(0);
    while (awaitArchived() < first) {
      Thread.sleep(POLL);
    }
  }

  Result run(int rate, int seconds) throws IOException, InterruptedException {
    int writes = rate * seconds;
    long begun = System.nanoTime();
    var pace = new Pace(rate, WRITERS);
    Pace.Request write = number -> waiting.put(put((int) number), System.nanoTime());
    List<Tasks.Task> tasks = new ArrayList<>();
    IntStream.range(0, WRITERS)
        .forEach(writer -> tasks.add(() -> pace.send(writer, number -> number < writes, write)));
    tasks.add(() -> measureLags(writes));
    Tasks.runAll(tasks);
    return new Result(
        writes * 1e9 / (lastWriteNanos.get() - begun),
        lags.getAverage(),
        lags.getMax(),
        ServerUsage.of(archiver.pid()));
  }

  private long put(int write) throws IOException {
    var request =
        new PutRequest().key("/load/" + write % KEYS).value(GeneratedArchive.value(write));
    long revision = grpc.call(KvService.PUT, request).headerOrEmpty().revision();
    lastWriteNanos.accumulateAndGet(System.nanoTime(), Math::max);
    return revision;
  }

  private void measureLags(int writes) throws IOException, InterruptedException {
    while (lags.getCount() < writes) {
      Thread.sleep(POLL);
      for (var archived : waiting.headMap(awaitArchived(), true).entrySet()) {
        lags.accept((System.nanoTime() - archived.getValue()) / 1e9);
        waiting.remove(archived.getKey());
      }
    }
  }

  /** Returns the newest revision of the archive, once that has its first snapshot. */
  private long awaitArchived() throws IOException, InterruptedException {
    while (archiver.isAlive()
        && System.nanoTime() - lastWriteNanos.get() < ProcessCluster.PATIENCE.toNanos()) {
      try {
        return destination.newestRevision();
      } catch (IOException notBegun) {
        Thread.sleep(POLL);
      }
    }
    throw new IOException("the archiver has ended or does not catch up");
  }

  static List<List<String>> cells(Result conclave, Result etcd, Result large) {
    BiFunction<String, ToDoubleFunction<Result>, List<String>> row =
        (name, figure) ->
            List.of(
                name,
                Report.ifKnown("%,.1f", figure.applyAsDouble(conclave)),
                Report.ifKnown("%,.1f", figure.applyAsDouble(etcd)),
                Report.quotient(figure.applyAsDouble(conclave), figure.applyAsDouble(etcd)),
                Report.ifKnown("%,.1f", figure.applyAsDouble(large)));
    return List.of(
        List.of("archiver", "from Conclave", "from etcd", "ratio", "from etcd, large archive"),
        row.apply("writes per second", Result::rate),
        row.apply("mean lag, s", Result::meanLag),
        row.apply("longest lag, s", Result::longestLag),
        row.apply("CPU time, s", result -> result.archiver().processorSeconds()),
        row.apply("resident at the peak, MB", result -> result.archiver().peakBytes() / 1e6));
  }
}
