package io.conclave.testkit.torture;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The faults that the torture test injects into members and the network between them. */
enum Fault {
  /** One member is killed (SIGKILL), and started again on its data. */
  KILL,
  /** The leader is killed and restarted. */
  LEADER_KILL,
  /** All members are killed one right after the other. */
  KILL_ALL,
  /** One member is stopped gracefully (SIGTERM), and started again. */
  STOP,
  /** One member is suspended (SIGSTOP) and later resumed. */
  PAUSE,
  /** The leader is suspended and later resumed. */
  LEADER_PAUSE,
  /** A minority and the others don't reach each other; connections break. */
  PARTITION,
  /** The leader alone is partitioned from the others. */
  LEADER_PARTITION,
  /** One member's links to some others are cut; the opposite direction still works. */
  ONE_WAY,
  /** Traffic between a minority and the others is delayed until the fault ends. */
  STALL,
  /** Existing connections between a minority and the others stay open but drop all data. */
  FORGET,
  /** One member is removed from the cluster, loses its data, and is added again under a new id. */
  REPLACE,
  /** The leader is replaced as in {@link #REPLACE}. */
  LEADER_REPLACE,
  /** The removal is requested during a partition, on either side of it. */
  PARTITION_REPLACE,
  /** One member is killed, and starts on an empty directory without any operator's command. */
  WIPE,
  /** The leader is wiped as in {@link #WIPE}. */
  LEADER_WIPE,
  /** The connections for entries from the leader stall, while its heartbeats pass. */
  LEADER_ENTRIES_STALL,
  /** The leader and one follower do not reach each other. */
  LEADER_LINK_CUT,
  /** All data from and to the leader takes 75 ms longer. */
  LEADER_FAR,
  /** Each sync of one member takes a fraction of a second longer. */
  SLOW_SYNC,
  /** The leader's syncs are slow. */
  LEADER_SLOW_SYNC,
  /** The syncs of all members take about an election timeout. */
  ALL_SLOW_SYNC,
  /** No sync of one member returns until the fault ends. */
  HUNG_SYNC,
  /** The leader's syncs hang. */
  LEADER_HUNG_SYNC,
  /** The syncs of some members are slow and then hang, and all members are killed meanwhile. */
  SYNC_KILL_ALL;

  /** Whether this fault belongs to the group {@code disk}, which not every machine can inject. */
  boolean delaysSyncs() {
    return switch (this) {
      case SLOW_SYNC, ALL_SLOW_SYNC, LEADER_SLOW_SYNC, HUNG_SYNC, LEADER_HUNG_SYNC, SYNC_KILL_ALL ->
          true;
      default -> false;
    };
  }

  /**
   * Whether this fault belongs to the group {@code links}, to which a leader reacts only slowly.
   */
  boolean impairsLinks() {
    return this == LEADER_ENTRIES_STALL || this == LEADER_LINK_CUT || this == LEADER_FAR;
  }

  /** Whether the members need {@code --auto-join} to recover from this fault. */
  boolean wipes() {
    return this == WIPE || this == LEADER_WIPE;
  }

  boolean removes() {
    return this == REPLACE || this == LEADER_REPLACE || this == PARTITION_REPLACE;
  }

  /** Whether members must be restarted after this fault. */
  boolean endsProcesses() {
    return switch (this) {
      case KILL,
          LEADER_KILL,
          KILL_ALL,
          STOP,
          REPLACE,
          LEADER_REPLACE,
          PARTITION_REPLACE,
          WIPE,
          LEADER_WIPE,
          SYNC_KILL_ALL ->
          true;
      case PAUSE,
          LEADER_PAUSE,
          PARTITION,
          LEADER_PARTITION,
          ONE_WAY,
          STALL,
          FORGET,
          LEADER_ENTRIES_STALL,
          LEADER_LINK_CUT,
          LEADER_FAR,
          ALL_SLOW_SYNC,
          SLOW_SYNC,
          LEADER_SLOW_SYNC,
          HUNG_SYNC,
          LEADER_HUNG_SYNC ->
          false;
    };
  }

  /** Returns the name used on the command line. */
  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Parses command line names. {@code disk} means the faults that delay syncs, {@code links} the
   * lasting faults of the leader's links, and {@code all} the others.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  static List<Fault> parse(List<String> words) {
    return words.stream()
        .flatMap(word ->
            switch (word) {
              case "all" ->
                  Arrays.stream(values())
                      .filter(fault -> !fault.delaysSyncs() && !fault.impairsLinks());
              case "links" -> Arrays.stream(values()).filter(Fault::impairsLinks);
              case "disk" -> Arrays.stream(values()).filter(Fault::delaysSyncs);
              default -> Stream.of(parse(word));
            })
        .distinct()
        .toList();
  }

  static String words() {
    return Arrays.stream(values()).map(Fault::word).collect(Collectors.joining(", "));
  }

  private static Fault parse(String word) {
    return Arrays.stream(values())
        .filter(fault -> fault.word().equals(word))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "--fault takes all, links, disk, " + words() + "; not '" + word + "'"));
  }
}
