package io.conclave.testkit.faults;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * What one server did in one row. A latency is a 90th percentile in milliseconds, or NaN if the row
 * has no such members.
 *
 * @param put the latency of puts at the members that the fault does not hit
 * @param outageSeconds the longest time in which no member acknowledged a put of the steady load
 * @param recoverySeconds the time from the end of the fault until every member has served a put
 * @param violations the statements of the server that were not true
 */
public record RowResult(
    String row,
    long failedCalls,
    double put,
    double putAtFault,
    double read,
    long newTerms,
    double outageSeconds,
    double recoverySeconds,
    List<String> violations) {
  /** Returns a Markdown table with the figures of all servers in each cell, and a ratio for two. */
  public static String markdown(List<List<RowResult>> servers) {
    var table =
        new StringBuilder(
            "| Fault | Failed calls | Put at the others, ms | Put at the fault, ms | Read, ms | New"
                + " terms | Outage, s | Recovery, s |\n"
                + "|---|");
    table.append("---:|".repeat(7)).append('\n');
    for (int i = 0; i < servers.getFirst().size(); i++) {
      int at = i;
      List<RowResult> row = servers.stream().map(results -> results.get(at)).toList();
      table
          .append(
              String.join(
                  " | ",
                  "| `" + row.getFirst().row + "`",
                  cell(row, "%.0f", one -> (double) one.failedCalls),
                  latency(row, RowResult::put),
                  latency(row, RowResult::putAtFault),
                  latency(row, RowResult::read),
                  cell(row, "%.0f", one -> (double) one.newTerms),
                  cell(row, "%.1f", RowResult::outageSeconds),
                  cell(row, "%.1f", RowResult::recoverySeconds)))
          .append(" |\n");
    }
    return table.toString();
  }

  private static String latency(List<RowResult> row, ToDoubleFunction<RowResult> figure) {
    double ratio = figure.applyAsDouble(row.getFirst()) / figure.applyAsDouble(row.getLast());
    if (Double.isNaN(ratio)) {
      return "–";
    }
    return cell(row, "%.0f", figure)
        + (row.size() == 2 ? String.format(Locale.ROOT, " (%.2f)", ratio) : "");
  }

  private static String cell(
      List<RowResult> row, String format, ToDoubleFunction<RowResult> figure) {
    return row.stream()
        .map(one -> String.format(Locale.ROOT, format, figure.applyAsDouble(one)))
        .collect(Collectors.joining(" / "));
  }
}
