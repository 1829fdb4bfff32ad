package io.conclave.testkit.bench;

import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ServerUsage;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** The section of the performance page that restarts a member with a million v3 keys. */
final class V3RestartSection {
  private static final int ROUNDS = 3;
  private static final int WRITERS = 4;
  private static final int PUTS_PER_TXN = 100;
  private static final int MIB = 1 << 20;
  private static final String VALUE = "0".repeat(63) + "1";

  private final Servers servers;
  private final Scale scale;
  private final int keys;

  V3RestartSection(Servers servers, Scale scale) {
    this.servers = servers;
    this.scale = scale;
    this.keys = scale.count(1_000_000);
  }

  Table measure(Origin origin) throws IOException, InterruptedException {
    var samples = new Samples(servers.sides(), scale);
    samples.inRounds(ROUNDS, this::take);
    return new Table(
        origin,
        "In each of %d rounds, a new member is loaded and restarted.".formatted(ROUNDS),
        samples.rows());
  }

  private void take(Samples.Turn turn) throws IOException, InterruptedException {
    MemberProcess member = servers.start(turn.side, 1);
    Tasks.runAll(
        IntStream.range(0, WRITERS)
            .<Tasks.Task>mapToObj(writer -> () -> load(member, writer))
            .toList());
    member.terminate();
    long begun = System.nanoTime();
    Servers.start(List.of(member));
    try (GrpcClient client = connect(member)) {
      if (client.call(KvService.RANGE, new RangeRequest().key(key(keys - 1))).count() != 1) {
        throw new IOException("a key is missing after the restart" + member.logTail());
      }
    }
    turn.cost("restart, s", (System.nanoTime() - begun) / 1e9);
    Thread.sleep(scale.millis(2000));
    turn.cost("memory after the restart, MiB", ServerUsage.of(member.pid()).residentBytes() / MIB);
    Servers.discard(List.of(member));
  }

  private void load(MemberProcess member, int writer) throws IOException {
    try (GrpcClient client = connect(member)) {
      for (int first = writer * PUTS_PER_TXN; first < keys; first += WRITERS * PUTS_PER_TXN) {
        List<RequestOp> puts =
            IntStream.range(first, Math.min(keys, first + PUTS_PER_TXN))
                .mapToObj(key -> new PutRequest().key(key(key)).value(VALUE))
                .map(put -> new RequestOp().requestPut(put))
                .toList();
        client.call(KvService.TXN, new TxnRequest().success(puts));
      }
    }
  }

  private static GrpcClient connect(MemberProcess member) throws IOException {
    return new GrpcClient(member.clientUrl(), ProcessCluster.PATIENCE, MIB);
  }

  private static String key(int number) {
    return "/dir" + number / 1000 + "/key-" + (1_000_000 + number % 1000);
  }
}
