package io.conclave.testkit.bench;

import io.conclave.testkit.bench.Samples.Turn;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ServerUsage;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** The section of the performance page that starts members, empty and with a million v2 keys. */
final class RestartSection {
  private static final int ROUNDS = 3;
  private static final int RESTARTS = 2;
  private static final int DELETES = 3;
  private static final int MIB = 1 << 20;
  private static final String VALUE = "0".repeat(63) + "1";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Servers servers;
  private final Scale scale;
  private final int keys;

  RestartSection(Servers servers, Scale scale) {
    this.servers = servers;
    this.scale = scale;
    this.keys = scale.count(1_000_000);
  }

  Table measure(Origin origin) throws IOException, InterruptedException {
    var samples = new Samples(servers.sides(), scale);
    samples.inRounds(ROUNDS, this::take);
    return new Table(
        origin,
        "In each of %d rounds, a new member has %d restarts, and then %d deletes of 100,000 keys."
            .formatted(ROUNDS, RESTARTS, DELETES),
        samples.rows());
  }

  private void take(Turn turn) throws IOException, InterruptedException {
    long begun = System.nanoTime();
    MemberProcess member = servers.start(turn.side, 1);
    turn.cost("start of an empty member, s", (System.nanoTime() - begun) / 1e9);
    load(turn.side, member);
    sampleMemory("memory after the load, MiB", turn, member);
    turn.cost("data directory, MiB", (double) ServerUsage.diskBytes(member.dataDirectory()) / MIB);
    for (int restart = 0; restart < scale.count(RESTARTS); restart++) {
      restart(turn, member, restart == 0 ? "restart, s" : "second restart, s");
    }
    sampleMemory("memory after the restart, MiB", turn, member);
    for (int part = 0; part < DELETES; part++) {
      delete(turn, member, part);
    }
    Servers.discard(List.of(member));
  }

  private void load(Side side, MemberProcess member) throws IOException, InterruptedException {
    System.err.println("writing " + keys + " keys to " + side);
    Target target = Servers.target(side, member);
    List<ByteBuffer> puts =
        new AbstractList<>() {
          @Override
          public ByteBuffer get(int key) {
            return V2Requests.put(target, path(key), VALUE, true);
          }

          @Override
          public int size() {
            return keys;
          }
        };
    BenchRun.write(target, new RequestSource.Once(puts), TIMEOUT);
  }

  /** Returns the path of a key. Each of ten parts has directories of a thousand keys. */
  private String path(int key) {
    return "/v2/keys/part"
        + (key / (keys / 10))
        + "/dir"
        + (key / 1000)
        + "/key-"
        + (1_000_000 + key % 1000);
  }

  private void restart(Turn turn, MemberProcess member, String figure)
      throws IOException, InterruptedException {
    member.terminate();
    long begun = System.nanoTime();
    Servers.start(List.of(member));
    send(member, WireRequest.get(path(keys - 1) + "?quorum=true"));
    turn.cost(figure, (System.nanoTime() - begun) / 1e9);
  }

  private void sampleMemory(String figure, Turn turn, MemberProcess member)
      throws IOException, InterruptedException {
    Thread.sleep(scale.millis(2000));
    turn.cost(figure, ServerUsage.of(member.pid()).residentBytes() / MIB);
  }

  private void delete(Turn turn, MemberProcess member, int part)
      throws IOException, InterruptedException {
    var done = new AtomicBoolean();
    var puts = new LatencyRecorder();
    Tasks.Task writer =
        () -> {
          do {
            puts.record(send(member, WireRequest.form("PUT", "/v2/keys/beside", "value=1")));
          } while (!done.get());
        };
    Tasks.Task deleter =
        () -> {
          try {
            Thread.sleep(scale.millis(200));
            var request =
                WireRequest.form("DELETE", "/v2/keys/part" + part + "?recursive=true", "");
            turn.cost("large delete, ms", send(member, request) / 1e6);
            Thread.sleep(scale.millis(200));
          } finally {
            done.set(true);
          }
        };
    Tasks.runAll(List.of(writer, deleter));
    turn.cost("longest put beside a large delete, ms", puts.maxNanos() / 1e6);
  }

  /** Sends a request that must succeed, and returns its nanoseconds. */
  private static long send(MemberProcess member, WireRequest request) throws IOException {
    long begun = System.nanoTime();
    var response = WireConnection.exchange(member.clientUrl(), request, TIMEOUT);
    if (response.status() / 100 != 2) {
      throw new IOException("a request failed: " + response.body().utf8() + member.logTail());
    }
    return System.nanoTime() - begun;
  }
}
