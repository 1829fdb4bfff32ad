package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Comparison;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the values of a section's figures. The rows keep the order of their first values. Only a
 * {@link Turn} adds values of the previous release, so those always come from alternating rounds.
 */
final class Samples {
  private final List<Side> sides;
  private final Scale scale;
  private final Map<Name, Map<Side, List<Double>>> values = new LinkedHashMap<>();

  private enum Kind {
    COST,
    RATE,
    P99
  }

  private record Name(String figure, Kind kind) {}

  interface Measurement {
    void take(Turn turn) throws IOException, InterruptedException;
  }

  /** The part of a round that belongs to one side. NaN stands for a failed measurement. */
  final class Turn {
    final Side side;
    final int round;

    private Turn(Side side, int round) {
      this.side = side;
      this.round = round;
    }

    /** Adds a value of a figure for which less is better. */
    void cost(String figure, double value) {
      add(new Name(figure, Kind.COST), side, value);
    }

    /** Adds a value of a figure for which more is better. */
    void rate(String figure, double value) {
      add(new Name(figure, Kind.RATE), side, value);
    }

    /** Adds a latency that is shown in the row of a rate. */
    void p99(String figure, double millis) {
      add(new Name(figure, Kind.P99), side, millis);
    }
  }

  Samples(List<Side> sides, Scale scale) {
    this.sides = List.copyOf(sides);
    this.scale = scale;
  }

  /**
   * Gives each side a turn in each round. A server's background work reaches into the next turn, so
   * every second round has the reverse order. The scale may allow only one round.
   */
  void inRounds(int rounds, Measurement measurement) throws IOException, InterruptedException {
    if (rounds < Comparison.ROUNDS_MIN) {
      throw new IllegalArgumentException(
          "a comparison needs " + Comparison.ROUNDS_MIN + " rounds, not " + rounds);
    }
    for (int round = 0; round < scale.rounds(rounds); round++) {
      for (Side side : round % 2 == 0 ? sides : sides.reversed()) {
        measurement.take(new Turn(side, round));
      }
    }
  }

  /** Adds a cost from a round in which this build and etcd ran at the same time. */
  void sideBySide(String figure, double conclave, double etcd) {
    add(new Name(figure, Kind.COST), Side.CONCLAVE, conclave);
    add(new Name(figure, Kind.COST), Side.ETCD, etcd);
  }

  List<Comparison> rows() {
    return values.keySet().stream().filter(name -> name.kind() != Kind.P99).map(this::row).toList();
  }

  private Comparison row(Name name) {
    var p99 = new Name(name.figure(), Kind.P99);
    return new Comparison(
        name.figure(),
        name.kind() == Kind.RATE,
        complete(name, Side.CONCLAVE),
        complete(name, Side.PREVIOUS),
        complete(name, Side.ETCD),
        List.of(
            Comparison.median(complete(p99, Side.CONCLAVE)),
            Comparison.median(complete(p99, Side.ETCD))));
  }

  /** Returns the values of a side, or none if one of its rounds failed. */
  private List<Double> complete(Name name, Side side) {
    List<Double> rounds = values.getOrDefault(name, Map.of()).getOrDefault(side, List.of());
    return rounds.stream().allMatch(Double::isFinite) ? rounds : List.of();
  }

  private void add(Name name, Side side, double value) {
    values
        .computeIfAbsent(name, absent -> new EnumMap<>(Side.class))
        .computeIfAbsent(side, absent -> new ArrayList<>())
        .add(value);
  }
}
