package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Comparison;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the values of a section's figures. The rows keep the order of their first values. */
final class Samples {
  private final Map<Name, Map<Side, List<Double>>> values = new LinkedHashMap<>();

  private record Name(String figure, boolean rate) {}

  /** Adds a value of a figure for which less is better. */
  void cost(String figure, Side side, double value) {
    add(new Name(figure, false), side, value);
  }

  /** Adds a value of a figure for which more is better. */
  void rate(String figure, Side side, double value) {
    add(new Name(figure, true), side, value);
  }

  List<Comparison> rows() {
    List<Comparison> rows = new ArrayList<>();
    values.forEach(
        (name, sides) ->
            rows.add(
                new Comparison(
                    name.figure(),
                    name.rate(),
                    sides.getOrDefault(Side.CONCLAVE, List.of()),
                    sides.getOrDefault(Side.PREVIOUS, List.of()),
                    sides.getOrDefault(Side.ETCD, List.of()),
                    List.of())));
    return rows;
  }

  private void add(Name name, Side side, double value) {
    values
        .computeIfAbsent(name, absent -> new EnumMap<>(Side.class))
        .computeIfAbsent(side, absent -> new ArrayList<>())
        .add(value);
  }
}
