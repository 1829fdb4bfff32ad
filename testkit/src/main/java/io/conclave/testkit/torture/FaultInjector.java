package io.conclave.testkit.torture;

import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.SyncDelay;
import io.conclave.testkit.torture.PeerRelay.Link;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Injects faults into a {@link TortureCluster}, choosing the victims by seed, and counts them. */
final class FaultInjector {
  private static final int STOPPED = 143;

  private final TortureCluster cluster;
  private final Random random;
  private final Map<Fault, Integer> counts = new EnumMap<>(Fault.class);

  FaultInjector(TortureCluster cluster, long seed) {
    this.cluster = cluster;
    this.random = new Random(seed);
  }

  /**
   * Injects a fault that lasts until the cluster is healed.
   *
   * @return a description of the fault and the affected members
   */
  String inject(Fault fault) throws IOException, InterruptedException, TimeoutException {
    counts.merge(fault, 1, Integer::sum);
    return switch (fault) {
      case KILL -> kill(fault, List.of(randomMember()));
      case LEADER_KILL -> kill(fault, List.of(leader()));
      case KILL_ALL -> kill(fault, shuffled());
      case STOP -> stop(randomMember());
      case PAUSE -> pause(fault, randomMember());
      case LEADER_PAUSE -> pause(fault, leader());
      case PARTITION -> divide(fault, minority(), Link.CUT);
      case LEADER_PARTITION -> divide(fault, List.of(leader()), Link.CUT);
      case ONE_WAY -> silence(randomMember());
      case STALL -> divide(fault, minority(), Link.STALLED);
      case FORGET -> divide(fault, minority(), Link.FORGOTTEN);
      case REPLACE, LEADER_REPLACE, PARTITION_REPLACE -> replace(fault);
      case WIPE -> wipe(fault, randomMember());
      case LEADER_WIPE -> wipe(fault, leader());
      case SLOW_SYNC -> delaySyncs(fault, randomMember(), slowSync());
      case LEADER_SLOW_SYNC -> delaySyncs(fault, leader(), slowSync());
      case HUNG_SYNC -> delaySyncs(fault, randomMember(), SyncDelay.FOREVER);
      case LEADER_HUNG_SYNC -> delaySyncs(fault, leader(), SyncDelay.FOREVER);
      case LEADER_ENTRIES_STALL -> divide(fault, List.of(leader()), Link.NARROW);
      case LEADER_FAR -> divide(fault, List.of(leader()), Link.FAR);
      case LEADER_LINK_CUT -> cutOneLink(leader());
      case ALL_SLOW_SYNC -> delayAllSyncs(Duration.ofMillis(random.nextInt(600, 1300)));
      case SYNC_KILL_ALL -> killAllDuringSyncs();
    };
  }

  int count() {
    return counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** Returns the counts by fault, such as {@code kill 3, pause 2}. */
  String summary() {
    return counts.entrySet().stream()
        .map(entry -> entry.getKey().word() + " " + entry.getValue())
        .collect(Collectors.joining(", "));
  }

  private String kill(Fault fault, List<Integer> victims) throws IOException, InterruptedException {
    for (int member : victims) {
      if (cluster.isRunning(member)) {
        cluster.kill(member);
      }
    }
    return describe(fault, victims);
  }

  private String cutOneLink(int member) throws IOException {
    int other = (member + random.nextInt(1, cluster.size())) % cluster.size();
    cluster.link(member, other, Link.CUT);
    cluster.link(other, member, Link.CUT);
    return describe(Fault.LEADER_LINK_CUT, List.of(member, other));
  }

  private String delayAllSyncs(Duration delay) throws InterruptedException, TimeoutException {
    for (int member : shuffled()) {
      cluster.delaySyncs(member, delay);
    }
    return Fault.ALL_SLOW_SYNC.word() + " by " + delay.toMillis() + " ms";
  }

  private Duration slowSync() {
    return Duration.ofMillis(random.nextInt(100, 600));
  }

  private String delaySyncs(Fault fault, int member, Duration delay)
      throws InterruptedException, TimeoutException {
    cluster.delaySyncs(member, delay);
    return describe(fault, List.of(member))
        + (delay.equals(SyncDelay.FOREVER) ? "" : " by " + delay.toMillis() + " ms");
  }

  /**
   * Makes a minority lose the entries that wait behind a sync, although it may have applied them.
   * Half of the time one more member is slow, so that commits can depend on a delayed sync too.
   */
  private String killAllDuringSyncs() throws IOException, InterruptedException, TimeoutException {
    List<Integer> order = shuffled();
    List<Integer> hung = order.subList(0, (cluster.size() - 1) / 2);
    List<Integer> slow = order.subList(0, hung.size() + random.nextInt(2));
    for (int member : slow) {
      cluster.delaySyncs(member, slowSync());
    }
    Thread.sleep(random.nextInt(500, 3_000));
    for (int member : hung) {
      cluster.delaySyncs(member, SyncDelay.FOREVER);
    }
    Thread.sleep(random.nextInt(1_000));
    cluster.requireAlive();
    return kill(Fault.SYNC_KILL_ALL, shuffled()) + " during syncs of" + names(slow);
  }

  private String wipe(Fault fault, int member) throws InterruptedException, TimeoutException {
    cluster.wipe(member);
    return describe(fault, List.of(member));
  }

  private String stop(int member) throws InterruptedException {
    if (cluster.isRunning(member)) {
      int exit = cluster.terminate(member);
      if (exit != STOPPED) {
        throw new IllegalStateException(ProcessCluster.name(member) + " stopped with " + exit);
      }
    }
    return describe(Fault.STOP, List.of(member));
  }

  private String pause(Fault fault, int member) throws IOException, InterruptedException {
    if (cluster.isRunning(member)) {
      cluster.pause(member);
    }
    return describe(fault, List.of(member));
  }

  private String divide(Fault fault, List<Integer> some, Link link) throws IOException {
    for (int inside : some) {
      for (int outside = 0; outside < cluster.size(); outside++) {
        if (!some.contains(outside)) {
          cluster.link(inside, outside, link);
          cluster.link(outside, inside, link);
        }
      }
    }
    return describe(fault, some);
  }

  private String replace(Fault fault) throws IOException, InterruptedException, TimeoutException {
    int member = fault == Fault.LEADER_REPLACE ? leader() : randomMember();
    cluster.planReplacement(member);
    String partition =
        fault == Fault.PARTITION_REPLACE
            ? " during " + divide(Fault.PARTITION, minority(), Link.CUT)
            : "";
    boolean acknowledged = cluster.tryRemove(member, randomMember());
    return describe(fault, List.of(member))
        + partition
        + (acknowledged ? ", removal acknowledged" : ", removal not acknowledged");
  }

  private String silence(int member) throws IOException {
    List<Integer> deaf = shuffled();
    deaf.remove(Integer.valueOf(member));
    List<Integer> some = deaf.subList(0, 1 + random.nextInt(deaf.size()));
    for (int other : some) {
      cluster.link(member, other, Link.CUT);
    }
    return describe(Fault.ONE_WAY, List.of(member)) + " to" + names(some);
  }

  private int randomMember() {
    return random.nextInt(cluster.size());
  }

  private int leader() {
    return cluster.leader().orElseGet(this::randomMember);
  }

  private List<Integer> minority() {
    int size = 1 + random.nextInt((cluster.size() - 1) / 2);
    return List.copyOf(shuffled().subList(0, size));
  }

  private List<Integer> shuffled() {
    List<Integer> all =
        IntStream.range(0, cluster.size()).boxed().collect(Collectors.toCollection(ArrayList::new));
    Collections.shuffle(all, random);
    return all;
  }

  private static String describe(Fault fault, List<Integer> members) {
    return fault.word() + names(members);
  }

  private static String names(List<Integer> members) {
    return members.stream()
        .map(member -> " " + ProcessCluster.name(member))
        .collect(Collectors.joining());
  }
}
