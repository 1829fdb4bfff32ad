package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code conclave-bench usage}, which times the call behind {@code conclavectl du}. */
@Command(
    name = "usage",
    sortOptions = false,
    showDefaultValues = true,
    description = {
      "Writes keys to a new member, each once, and times the call behind 'conclavectl du'. The keys"
          + " are first in 1,000 directories, and then, on another new member, all in one.",
      ""
    })
final class UsageBench implements Callable<Integer> {
  private static final int WINDOW_BYTES = 4 << 20;
  private static final int LOADERS = 4;
  private static final int KEYS_PER_LOAD = 100;
  private static final int VALUE_BYTES_MAX = 10_000;
  private static final int CALLS = 6;

  @Option(names = "--keys", paramLabel = "N", defaultValue = "1000000", description = "keys")
  private int keys;

  @Mixin private SizeOption size;
  @Mixin private ServerOptions options;

  private final List<List<String>> cells = new ArrayList<>();

  /** Measures and prints; called by the command line library. */
  @Override
  public Integer call() throws IOException, InterruptedException {
    if (keys < 1 || size.bytes() / keys > VALUE_BYTES_MAX) {
      throw new IllegalArgumentException(
          "--keys must be positive, and --size at most " + VALUE_BYTES_MAX + " bytes for each");
    }
    return options.runInDirectory(home -> {
      cells.add(List.of("call", "first, ms", "median of the next five, ms"));
      measure("1,000 directories", home.resolve("many"), key -> key % 1000 + "/key-" + key);
      measure("one directory", home.resolve("one"), key -> "key-" + key);
      System.out.print(options.render(cells));
    });
  }

  private void measure(String layout, Path home, IntFunction<String> names)
      throws IOException, InterruptedException {
    LaunchCommand command = LaunchCommand.installed(Path.of(options.launcher()));
    try (MemberProcess member = options.prepare(command, home)) {
      member.start(List.of());
      member.awaitReady();
      try (var grpc = new GrpcClient(member.clientUrl(), KubernetesClient.TIMEOUT, WINDOW_BYTES)) {
        System.err.printf("%s: writing %d keys%n", layout, keys);
        load(grpc, names);
        time(layout + ": the 20 largest", grpc, request().limit(20));
        time(layout + ": the same without history", grpc, liveOnly().limit(20));
        Bytes middle = Bytes.utf8("/du/" + names.apply(keys / 2));
        time(
            layout + ": 100 by name without history",
            grpc,
            liveOnly().limit(100).byName(true).after(middle));
      }
    } catch (TimeoutException notReady) {
      throw new IOException("the member did not start: " + notReady.getMessage(), notReady);
    }
  }

  private static UsageGetRequest request() {
    return new UsageGetRequest().prefix(Bytes.utf8("/du/"));
  }

  private static UsageGetRequest liveOnly() {
    return request().liveOnly(true);
  }

  private void load(GrpcClient grpc, IntFunction<String> names)
      throws IOException, InterruptedException {
    Bytes value = Bytes.adopt(new byte[(int) (size.bytes() / keys)]);
    AtomicInteger next = new AtomicInteger();
    Tasks.Task loader =
        () -> {
          for (int first; (first = next.getAndAdd(KEYS_PER_LOAD)) < keys; ) {
            var puts =
                IntStream.range(first, Math.min(first + KEYS_PER_LOAD, keys))
                    .mapToObj(key -> put("/du/" + names.apply(key), value))
                    .toList();
            grpc.call(KvService.TXN, new TxnRequest().success(puts));
          }
        };
    Tasks.runAll(Collections.nCopies(LOADERS, loader));
  }

  private static RequestOp put(String key, Bytes value) {
    var put = new PutRequest().key(Bytes.utf8(key)).value(value);
    return new RequestOp().requestPut(put);
  }

  private void time(String name, GrpcClient grpc, UsageGetRequest request) throws IOException {
    double[] millis = new double[CALLS];
    for (int call = 0; call < CALLS; call++) {
      long begun = System.nanoTime();
      long counted = grpc.call(HistoryService.USAGE_GET, request).total().orElseThrow().keys();
      millis[call] = (System.nanoTime() - begun) / 1e6;
      if (counted != keys) {
        throw new IOException("%s: %d keys were counted, not %d".formatted(name, counted, keys));
      }
    }
    Arrays.sort(millis, 1, CALLS);
    cells.add(
        List.of(
            name, Report.ifKnown("%,.0f", millis[0]), Report.ifKnown("%,.0f", millis[CALLS / 2])));
  }
}
