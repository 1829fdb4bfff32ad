package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoQuoting;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.DefragmentRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.signal.Signals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code check perf}, with the loads of etcdctl. */
@Command(name = "perf", description = "write keys for a minute, and judge throughput and latency")
public final class CheckPerf extends V3Command {
  private static final Duration DURATION = Duration.ofMinutes(1);
  private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(1);

  @Option(
      names = "--load",
      paramLabel = "s|m|l|xl",
      description = "150 (the default), 1,000, 8,000 or 15,000 writes a second")
  String loadName = "s";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "an unused prefix for the keys (/etcdctl-check-perf/)")
  Bytes prefix = Bytes.utf8("/etcdctl-check-perf/");

  @Option(names = "--auto-compact", description = "afterwards, discard the history of all keys")
  boolean compacts;

  @Option(names = "--auto-defrag", description = "afterwards, defragment each endpoint")
  boolean defragments;

  private volatile boolean isInterrupted;

  private record Load(int rate, int clients) {}

  @Override
  public void run() throws Failure {
    Load load =
        switch (loadName) {
          case "s", "small" -> new Load(150, 50);
          case "m", "medium" -> new Load(1_000, 200);
          case "l", "large" -> new Load(8_000, 500);
          case "xl", "xLarge" -> new Load(15_000, 1_000);
          default ->
              throw Exit.BAD_FEATURE.because(
                  "unknown load option " + loadName + ": use s, m, l or xl");
        };
    KeyRange all = KeyRange.withPrefix(prefix);
    var count = new RangeRequest().key(all.key()).rangeEnd(all.end()).countOnly(true);
    if (client().call(KvService.RANGE, count).count() > 0) {
      throw Exit.INVALID_INPUT.because(
          "prefix "
              + GoQuoting.quote(prefix)
              + " has keys: choose another --prefix, or delete them if an earlier check left them");
    }
    List<Client> clients = new ArrayList<>();
    try {
      for (int i = 0; i < load.clients(); i++) {
        clients.add(client().startingAt(i));
        clients.getLast().call(KvService.RANGE, count); // Connecting is not measured.
      }
      measure(clients, load.rate());
    } finally {
      clients.forEach(Client::close);
    }
  }

  private void measure(List<Client> clients, int rate) throws Failure {
    // The run has a prefix of its own, so that it deletes nothing that others write meanwhile.
    Bytes own =
        prefix.concat(
            Bytes.utf8(HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong())));
    var writes = new PacedWrites(own, rate);
    Runnable interrupt =
        () -> {
          isInterrupted = true;
          writes.stop();
        };
    List<Runnable> restoreSignals =
        Signals.TERMINATING.keySet().stream().map(name -> Signals.on(name, interrupt)).toList();
    console()
        .err()
        .println("Writing %s keys a second for %s s".formatted(rate, DURATION.toSeconds()));
    PerfResults.Verdict verdict = writes.run(clients, DURATION);
    restoreSignals.forEach(Runnable::run);
    if (isInterrupted) {
      delete(own);
      throw Exit.INTERRUPTED.because("the check was interrupted, and has deleted its keys");
    }
    try {
      reclaimSpace(delete(own));
    } finally {
      verdict.lines().forEach(printer()::line);
    }
    if (!verdict.hasPassed()) {
      throw Exit.ERROR.silently();
    }
  }

  /** Deletes the keys of the run, and returns the revision. */
  private long delete(Bytes own) throws Failure {
    var request = new DeleteRangeRequest().key(own).rangeEnd(own.prefixEnd());
    try {
      return client()
          .call(KvService.DELETE_RANGE, request, CLEANUP_TIMEOUT)
          .headerOrEmpty()
          .revision();
    } catch (CallFailure failure) {
      throw Exit.ERROR.because(
          "cannot delete the keys of the check (%s): run 'del --prefix %s'"
              .formatted(failure.text(), GoQuoting.quote(own)));
    }
  }

  private void reclaimSpace(long revision) throws Failure {
    if (compacts) {
      client()
          .call(
              KvService.COMPACT,
              new CompactionRequest().revision(revision).physical(true),
              CLEANUP_TIMEOUT);
      printer().line("Compacted with revision " + revision);
    }
    if (defragments) {
      for (String endpoint : client().endpoints()) {
        try (Client one = client().at(endpoint)) {
          one.call(MaintenanceService.DEFRAGMENT, new DefragmentRequest(), CLEANUP_TIMEOUT);
        }
        printer().line("Defragmented " + GoQuoting.quote(Bytes.utf8(endpoint)));
      }
    }
  }
}
