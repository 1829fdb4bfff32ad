package io.conclave.testkit.bench;

import io.conclave.testkit.bench.SlowMemberClients.Call;
import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.SyncDelay;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The section of the performance page in which one of three members is slow. One cluster of each
 * side meets all faults.
 */
final class SlowMemberSection {
  private static final int MEMBERS = 3;
  private static final int LIGHT_RATE = 20;
  private static final int HEAVY_RATE = 500;
  private static final int LIGHT_MILLIS = 5000;
  private static final int HEAVY_MILLIS = 10_000;
  private static final int WARM_UP_MILLIS = 30_000;
  private static final int HAND_OVER_MILLIS = 15_000;
  private static final int SNAPSHOT_COUNT = 2000;
  private static final Duration SYNC_DELAY = Duration.ofMillis(300);
  private static final Duration STOPPED = Duration.ofMillis(400);
  private static final Duration RUNNING = Duration.ofMillis(100);
  private static final String SNAPSHOTS = "etcd_debugging_snap_save_total_duration_seconds_count";

  private final Servers servers;
  private final Scale scale;
  private final Samples light = new Samples();
  private final Samples heavy = new Samples();
  private final List<String> notes = new ArrayList<>();

  /** The member that a fault hits, and a healthy follower. */
  private record Pair(Side side, MemberProcess slow, MemberProcess other) {}

  SlowMemberSection(Servers servers, Scale scale) {
    this.servers = servers;
    this.scale = scale;
  }

  Table measure(Origin origin) throws IOException, InterruptedException {
    notes.add("All servers run with `--snapshot-count=" + SNAPSHOT_COUNT + "`.");
    List<SyncDelay> delays = SyncDelay.prepare(MEMBERS, servers.home());
    for (Side side : Side.ALL.reversed()) { // The client compiles its code during etcd's turn.
      List<MemberProcess> members = new ArrayList<>();
      for (SyncDelay delay : delays) {
        List<String> runner = new ArrayList<>(delay.runner());
        runner.addAll(List.of("env", "ETCD_SNAPSHOT_COUNT=" + SNAPSHOT_COUNT));
        members.addAll(servers.prepare(side, 1, runner));
      }
      Servers.start(members);
      measureFaults(side, members, delays);
      members.forEach(MemberProcess::close);
    }
    return new Table(
        origin,
        String.join("\n", notes),
        Stream.concat(light.rows().stream(), heavy.rows().stream()).toList());
  }

  /**
   * Starves the leader first, because a leader that was chosen by a hand-over keeps its role for
   * minutes.
   */
  private void measureFaults(Side side, List<MemberProcess> members, List<SyncDelay> delays)
      throws IOException, InterruptedException {
    Pair healthy = pair(side, members, 0);
    // A member that is overloaded while it compiles would be a slow member itself.
    load(healthy, HEAVY_RATE / 5, WARM_UP_MILLIS / 6);
    load(healthy, HEAVY_RATE, side == Side.ETCD ? WARM_UP_MILLIS / 6 : WARM_UP_MILLIS);
    sample("no fault", healthy, List.of(Call.OTHER_PUT, Call.OTHER_READ));

    starve(pair(side, members, 0));

    Pair leader = pair(side, members, 0);
    delaySyncs(
        delays.get(members.indexOf(leader.slow())),
        () -> sample("leader's disk", leader, List.of(Call.values())));

    Pair follower = pair(side, members, 1);
    delaySyncs(
        delays.get(members.indexOf(follower.slow())),
        () ->
            sample(
                "follower's disk",
                follower,
                List.of(Call.PUT, Call.READ, Call.EVENT, Call.RENEWAL)));
  }

  /** Chooses the member that many places after the leader as the slow one. */
  private static Pair pair(Side side, List<MemberProcess> members, int places)
      throws IOException, InterruptedException {
    for (MemberProcess member : members) {
      Servers.awaitHealth(member, RUNNING);
    }
    int leader = members.indexOf(Servers.leader(members));
    return new Pair(
        side, members.get((leader + places) % MEMBERS), members.get((leader + 2) % MEMBERS));
  }

  private void starve(Pair pair) throws IOException, InterruptedException {
    var over = new CountDownLatch(1);
    Tasks.runAll(
        List.of(
            () -> {
              do {
                pair.slow().pause();
                Thread.sleep(STOPPED);
                pair.slow().resume();
              } while (!over.await(RUNNING.toMillis(), TimeUnit.MILLISECONDS));
            },
            () -> {
              load(pair, LIGHT_RATE, HAND_OVER_MILLIS);
              sample("starved leader", pair, List.of(Call.OTHER_PUT, Call.OTHER_READ, Call.PUT));
              over.countDown();
            }));
  }

  private static void delaySyncs(SyncDelay delay, Tasks.Task meanwhile)
      throws IOException, InterruptedException {
    delay.set(SYNC_DELAY);
    Tasks.runAll(
        List.of(
            meanwhile,
            () -> {
              if (!delay.awaitDelayedSync(Duration.ofMillis(LIGHT_MILLIS))) {
                throw new IOException(
                    "the fault was not injected, because the member made no sync");
              }
            }));
    delay.set(Duration.ZERO);
  }

  private void sample(String fault, Pair pair, List<Call> calls)
      throws IOException, InterruptedException {
    report(light, fault, pair.side(), calls, load(pair, LIGHT_RATE, LIGHT_MILLIS));
    String busy = fault + ", " + HEAVY_RATE + " puts a second";
    Target slow = Servers.target(pair.side(), pair.slow());
    double before = slow.metric(SNAPSHOTS);
    report(heavy, busy, pair.side(), calls, load(pair, HEAVY_RATE, HEAVY_MILLIS));
    double saved = slow.metric(SNAPSHOTS) - before;
    if (Double.isNaN(saved)) {
      throw new IOException(pair.side() + " does not report " + SNAPSHOTS);
    }
    if (saved == 0) {
      notes.add(
          "The slow member of %s finished no snapshot (%s).".formatted(pair.side().label, busy));
    }
  }

  private void report(
      Samples samples, String fault, Side side, List<Call> calls, SlowMemberClients clients) {
    for (Call call : calls) {
      samples.cost(fault + ": " + call.label, side, clients.p90Millis(call));
      System.err.printf(
          Locale.ROOT, "%s, %s: %s: %.1f ms%n", side, fault, call.label, clients.p90Millis(call));
    }
    if (clients.failures() > 0) {
      notes.add("%d calls to %s failed (%s).".formatted(clients.failures(), side.label, fault));
    }
  }

  private SlowMemberClients load(Pair pair, int rate, int millis)
      throws IOException, InterruptedException {
    return SlowMemberClients.run(
        pair.slow().clientUrl(), pair.other().clientUrl(), rate, scale.millis(millis));
  }
}
