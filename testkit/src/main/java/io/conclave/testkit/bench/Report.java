package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Renders summaries as an aligned table, as Markdown, or as CSV with one line per target. */
enum Report {
  TABLE {
    @Override
    String render(List<List<String>> cells, IntPredicate leftAligned) {
      List<Integer> widths =
          IntStream.range(0, cells.getFirst().size())
              .map(column -> widest(cells, column))
              .boxed()
              .toList();
      return cells.stream()
          .map(row -> padded(row, widths, leftAligned).stripTrailing() + "\n")
          .collect(Collectors.joining());
    }
  },
  MARKDOWN {
    @Override
    String render(List<List<String>> cells, IntPredicate leftAligned) {
      return Table.markdown(cells, leftAligned);
    }
  },
  CSV {
    @Override
    String render(List<List<String>> cells, IntPredicate leftAligned) {
      return cells.stream()
          .map(row -> row.stream().map(Report::quoted).collect(Collectors.joining(",", "", "\n")))
          .collect(Collectors.joining());
    }

    @Override
    String render(List<Line> lines) {
      StringBuilder out = new StringBuilder(CSV_HEADINGS);
      for (Line line : lines) {
        line.summaries().forEach(summary -> out.append(csv(summary)));
      }
      return out.toString();
    }
  };

  /** The summaries of one row: that of the target, then that of the comparison target, if any. */
  record Line(List<Summary> summaries) {
    Line {
      summaries = List.copyOf(summaries);
    }
  }

  private static final int MIB = 1 << 20;
  private static final List<String> HEADINGS =
      List.of(
          "workload",
          "connections",
          "target",
          "per second (min-max)",
          "p50 ms",
          "p99 ms (min-max)",
          "p99.9 ms",
          "longest ms",
          "first p50/max ms",
          "server cpu µs",
          "server MiB",
          "failures");
  private static final String CSV_HEADINGS =
      "workload,connections,kept,target,per_second,per_second_min,per_second_max,p50_ms,p99_ms,"
          + "p99_ms_min,p99_ms_max,p999_ms,longest_ms,first_p50_ms,first_max_ms,cpu_us,failures\n";

  String render(List<Line> lines) {
    return render(cells(lines), column -> column < 3 || column == HEADINGS.size() - 1);
  }

  /** Renders any table, whose first row has the headings. */
  abstract String render(List<List<String>> cells, IntPredicate leftAligned);

  private static String quoted(String cell) {
    return '"' + cell.replace("\"", "\"\"") + '"';
  }

  private static List<List<String>> cells(List<Line> lines) {
    List<List<String>> cells = new ArrayList<>();
    cells.add(HEADINGS);
    for (Line line : lines) {
      line.summaries().forEach(summary -> cells.add(cells(summary)));
      if (line.summaries().size() == 2) {
        cells.add(ratio(line.summaries().getFirst(), line.summaries().getLast()));
      }
    }
    return cells;
  }

  private static List<String> cells(Summary summary) {
    Spread rate = summary.perSecond();
    Spread p99 = summary.p99();
    return List.of(
        summary.row().workload().label(),
        summary.row().connectionsLabel(),
        summary.target().label(),
        format("%,.0f (%,.0f-%,.0f)", rate.median(), rate.min(), rate.max()),
        format("%.2f", summary.p50().median()),
        format("%.2f (%.2f-%.2f)", p99.median(), p99.min(), p99.max()),
        format("%.2f", summary.p999().median()),
        format("%.1f", summary.longest().max()),
        summary.row().keepAlive()
            ? format("%.1f/%.1f", summary.firstP50().median(), summary.firstMax().max())
            : "",
        ifKnown("%.1f", summary.processorMicros().median()),
        ifKnown("%,.0f", summary.residentBytes() / MIB),
        Failure.describe(summary.failures()));
  }

  private static List<String> ratio(Summary one, Summary other) {
    return List.of(
        "",
        "",
        "ratio",
        quotient(one.perSecond(), other.perSecond()),
        quotient(one.p50(), other.p50()),
        quotient(one.p99(), other.p99()),
        quotient(one.p999(), other.p999()),
        "",
        "",
        quotient(one.processorMicros(), other.processorMicros()),
        quotient(one.residentBytes(), other.residentBytes()),
        "");
  }

  private static String quotient(Spread one, Spread other) {
    return quotient(one.median(), other.median());
  }

  /** Returns the cells of a figure: its name, its values, and the ratio if there are two. */
  static List<String> compared(String figure, String layout, List<Double> values) {
    List<String> cells = new ArrayList<>(List.of(figure));
    values.forEach(value -> cells.add(ifKnown(layout, value)));
    if (values.size() == 2) {
      cells.add(quotient(values.getFirst(), values.getLast()));
    }
    return cells;
  }

  static String quotient(double one, double other) {
    return Double.isFinite(one / other) ? format("%.2f", one / other) : "-";
  }

  static String ifKnown(String layout, double figure) {
    return Double.isNaN(figure) ? "" : format(layout, figure);
  }

  private static String csv(Summary summary) {
    Spread rate = summary.perSecond();
    return format(
        "%s,%d,%b,%s,%.1f,%.1f,%.1f,%.4f,%.4f,%.4f,%.4f,%.4f,%.4f,%.4f,%.4f,%.1f,%s%n",
        summary.row().workload().label(),
        summary.row().connections(),
        summary.row().keepAlive(),
        summary.target().label(),
        rate.median(),
        rate.min(),
        rate.max(),
        summary.p50().median(),
        summary.p99().median(),
        summary.p99().min(),
        summary.p99().max(),
        summary.p999().median(),
        summary.longest().max(),
        summary.firstP50().median(),
        summary.firstMax().max(),
        summary.processorMicros().median(),
        Failure.describe(summary.failures()));
  }

  private static int widest(List<List<String>> cells, int column) {
    return cells.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
  }

  private static String padded(List<String> row, List<Integer> widths, IntPredicate leftAligned) {
    StringBuilder out = new StringBuilder();
    for (int column = 0; column < row.size(); column++) {
      String layout = "%" + (leftAligned.test(column) ? "-" : "") + widths.get(column) + "s  ";
      out.append(format(layout, row.get(column)));
    }
    return out.toString();
  }

  private static String format(String layout, Object... arguments) {
    return String.format(Locale.ROOT, layout, arguments);
  }
}
