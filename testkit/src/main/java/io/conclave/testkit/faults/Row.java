package io.conclave.testkit.faults;

import io.conclave.testkit.process.SyncDelay;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One fault of the table.
 *
 * @param place the members that it hits
 */
record Row(String name, Place place, Kind kind, Injection injection) {
  static final List<Row> ALL = all();

  enum Place {
    NOWHERE,
    FOLLOWER,
    LEADER,
    ALL,
    MINORITY,
    LEADER_AND_FOLLOWER,
    FOLLOWERS;

    List<Host> among(List<Host> leaderFirst) {
      return switch (this) {
        case NOWHERE -> List.of();
        case FOLLOWER -> leaderFirst.subList(1, 2);
        case LEADER -> leaderFirst.subList(0, 1);
        case ALL -> leaderFirst;
        case MINORITY -> leaderFirst.subList(1, 1 + leaderFirst.size() / 2);
        case LEADER_AND_FOLLOWER -> leaderFirst.subList(0, 2);
        case FOLLOWERS -> leaderFirst.subList(1, 3);
      };
    }
  }

  /** What the verdicts have to say, beyond being true. */
  enum Kind {
    /** A finding names the members. */
    LASTING,
    /** The same, but the effect comes and goes, so two observations may differ. */
    INTERMITTENT,
    /** The same, and whether the member counts changes even during one call. */
    FLAPPING,
    /** A finding names the members, and a watch continues because its events are on their way. */
    BACKLOG,
    /** A finding names the members, whose probes fail even if they still serve. */
    HUNG_DISK,
    FULL_DISK,
    /** The round trips show it. It is no finding, because a cluster may span continents. */
    DISTANCE,
    /** The members overcome it, and need not report it. */
    TOLERATED
  }

  interface Injection {
    void inject(HostedCluster cluster, List<Host> hit) throws IOException, InterruptedException;
  }

  /** Returns the words by which a finding names the cause, or "" if several causes fit. */
  String cause() {
    return switch (name.substring(0, name.indexOf('-'))) {
      case "mtu" -> "MTU";
      case "loss" -> "loses packets";
      case "cut", "isolated", "deaf", "closed" -> "cannot connect";
      case "slow" -> "faster disk";
      case "hung" -> "does not finish";
      case "full" -> "is full";
      case "starved" -> "processor";
      case "backlog" -> "behind";
      default -> "";
    };
  }

  static Row named(String name) {
    return ALL.stream()
        .filter(row -> row.name.equals(name))
        .findAny()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "there is no row "
                    + name
                    + ": choose from "
                    + ALL.stream().map(Row::name).toList()));
  }

  private static List<Row> all() {
    List<Row> rows = new ArrayList<>();
    rows.add(new Row("no-fault", Place.NOWHERE, Kind.TOLERATED, (on, hit) -> {}));
    rows.addAll(linkRows());
    rows.addAll(addressRows());
    rows.addAll(machineRows());
    return List.copyOf(rows);
  }

  private static List<Row> linkRows() {
    List<Row> rows = new ArrayList<>();
    rows.addAll(everywhere("far", Kind.DISTANCE, (on, hit) -> on.network.delay(hit, on.hosts())));
    rows.addAll(atOne("loss-5", Kind.TOLERATED, (on, hit) -> on.network.lose(hit, on.hosts(), 5)));
    rows.addAll(
        atOne("loss-20", Kind.INTERMITTENT, (on, hit) -> on.network.lose(hit, on.hosts(), 20)));
    rows.addAll(
        everywhere("mtu", Kind.LASTING, (on, hit) -> on.network.dropLargePackets(hit, on.hosts())));
    rows.addAll(
        at(
            "mtu",
            Kind.LASTING,
            (on, hit) -> on.network.dropLargePackets(hit, hit),
            Place.FOLLOWERS));
    rows.addAll(
        at(
            "cut",
            Kind.LASTING,
            (on, hit) -> on.network.cut(hit, hit),
            Place.LEADER_AND_FOLLOWER,
            Place.FOLLOWERS));
    rows.addAll(at("isolated", Kind.LASTING, Row::isolate, Place.MINORITY, Place.LEADER));
    rows.addAll(
        at("deaf", Kind.LASTING, (on, hit) -> on.network.cutOneWay(on.hosts(), hit), Place.LEADER));
    rows.addAll(at("flapping", Kind.FLAPPING, Row::flap, Place.LEADER));
    rows.addAll(at("backlog", Kind.BACKLOG, Row::overloadLink, Place.FOLLOWER));
    rows.add(
        new Row(
            "needed-backlog",
            Place.FOLLOWERS,
            Kind.LASTING,
            (on, hit) -> {
              overloadLink(on, hit);
              isolate(on, hit.subList(1, 2));
            }));
    return rows;
  }

  private static List<Row> addressRows() {
    return List.of(
        new Row(
            "closed-port",
            Place.FOLLOWER,
            Kind.LASTING,
            (on, hit) -> on.network.closePeerPort(hit)),
        new Row(
            "forgotten-connections",
            Place.ALL,
            Kind.TOLERATED,
            (on, hit) -> on.network.forgetConnections()),
        new Row(
            "new-address",
            Place.FOLLOWER,
            Kind.TOLERATED,
            (on, hit) -> on.network.move(hit.getFirst(), hit.getFirst().spareAddress())),
        new Row(
            "second-address",
            Place.FOLLOWER,
            Kind.TOLERATED,
            (on, hit) ->
                on.network.move(
                    hit.getFirst(), hit.getFirst().address(), hit.getFirst().spareAddress())),
        new Row(
            "silent-dns",
            Place.ALL,
            Kind.TOLERATED,
            (on, hit) -> on.network.silence(Network.RESOLVERS)),
        new Row(
            "dead-first-resolver",
            Place.ALL,
            Kind.TOLERATED,
            (on, hit) -> {
              on.network.silence(Network.RESOLVERS.subList(0, 1));
              on.network.forgetConnections();
            }));
  }

  private static List<Row> machineRows() {
    List<Row> rows = new ArrayList<>();
    rows.addAll(
        atOne("slow-disk", Kind.LASTING, (on, hit) -> on.delaySyncs(hit, Duration.ofMillis(300))));
    rows.addAll(
        at(
            "slow-disk",
            Kind.LASTING,
            (on, hit) -> on.delaySyncs(hit, Duration.ofMillis(900)),
            Place.ALL));
    rows.addAll(
        everywhere(
            "hung-disk", Kind.HUNG_DISK, (on, hit) -> on.delaySyncs(hit, SyncDelay.FOREVER)));
    rows.add(
        new Row(
            "needed-hung-leader",
            Place.LEADER_AND_FOLLOWER,
            Kind.HUNG_DISK,
            (on, hit) -> {
              isolate(on, hit.subList(1, 2));
              on.delaySyncs(hit.subList(0, 1), SyncDelay.FOREVER);
            }));
    rows.addAll(everywhere("full-disk", Kind.FULL_DISK, HostedCluster::fillDisks));
    rows.addAll(everywhere("starved", Kind.INTERMITTENT, HostedCluster::starve));
    return rows;
  }

  private static List<Row> atOne(String fault, Kind kind, Injection injection) {
    return at(fault, kind, injection, Place.FOLLOWER, Place.LEADER);
  }

  private static List<Row> everywhere(String fault, Kind kind, Injection injection) {
    return at(fault, kind, injection, Place.FOLLOWER, Place.LEADER, Place.ALL);
  }

  private static List<Row> at(String fault, Kind kind, Injection injection, Place... places) {
    return Stream.of(places)
        .map(place ->
            new Row(
                fault + "-" + place.name().toLowerCase(Locale.ROOT).replace('_', '-'),
                place,
                kind,
                injection))
        .toList();
  }

  static void isolate(HostedCluster cluster, List<Host> hit)
      throws IOException, InterruptedException {
    cluster.network.cut(hit, cluster.hosts().stream().filter(host -> !hit.contains(host)).toList());
  }

  private static void flap(HostedCluster cluster, List<Host> hit) {
    cluster.repeat(() -> {
      isolate(cluster, hit);
      Thread.sleep(2500);
      cluster.network.heal();
      Thread.sleep(1500);
    });
  }

  /** Writes as much as the follower's link carries in half a minute. */
  private static void overloadLink(HostedCluster cluster, List<Host> hit)
      throws IOException, InterruptedException {
    cluster.network.limit(hit.getFirst(), 4);
    try (var client = new Client(cluster.leaderFirst().getFirst())) {
      for (int i = 0; i < 60; i++) {
        if (!client.put("/large", 250_000)) {
          throw new IOException("the backlog could not be written");
        }
      }
    }
  }
}
