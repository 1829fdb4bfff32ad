package io.conclave.testkit.bench.page;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The result of one section of the performance page.
 *
 * @param text Markdown that precedes the rows: the size of the load, or a command with its output
 */
public record Table(Origin origin, String text, List<Comparison> rows) {
  /** The figures that explain others, or repeat them. They help only those who tune the code. */
  private static final Pattern FOR_TUNERS =
      Pattern.compile(
          "compilers|per write|CPU per|, early$|^start: |^minute 5|^second restart|1 client: p99"
              + "|connections?: p99|reconnect: p99|keep-alive`, 1 |^`(put|endpoint health)`, ms");

  /** Returns this table without the rows for tuners, and without the previous release. */
  Table forManual() {
    return new Table(
        new Origin(origin.commit(), origin.date(), origin.machine(), "", origin.etcd()),
        rows.isEmpty() ? text : "",
        rows.stream()
            .filter(row -> !FOR_TUNERS.matcher(row.figure()).find())
            .map(row ->
                new Comparison(
                    row.figure(), row.rate(), row.conclave(), List.of(), row.etcd(), List.of()))
            .toList());
  }

  /** Returns the text, the rows and the origin as Markdown. */
  public String markdown() {
    return results()
        + "\nCommit `%s`, %s; %s.\n".formatted(origin.commit(), origin.date(), origin.machine());
  }

  /** Returns the text and the rows as Markdown. */
  String results() {
    var out = new StringBuilder(text.strip()).append("\n\n");
    if (!rows.isEmpty()) {
      boolean hasPrevious = rows.stream().anyMatch(row -> !row.previous().isEmpty());
      boolean hasP99 = rows.stream().anyMatch(row -> !row.p99().isEmpty());
      List<String> headings =
          new ArrayList<>(List.of("Figure", "Conclave", "etcd " + origin.etcd(), "Ratio"));
      if (hasPrevious) {
        headings.add("Release " + origin.previous());
      }
      if (hasP99) {
        headings.add("p99 in ms, Conclave / etcd");
      }
      List<List<String>> lines = new ArrayList<>(List.of(headings));
      for (Comparison row : rows) {
        List<String> cells =
            new ArrayList<>(
                List.of(
                    row.figure(),
                    Comparison.text(row.conclave()) + (row.becameWorse() ? " **worse**" : ""),
                    Comparison.text(row.etcd()),
                    Comparison.text(row.ratio(), row.ratio() < 1 ? 2 : 3)));
        if (hasPrevious) {
          cells.add(Comparison.text(row.previous()));
        }
        if (hasP99) {
          cells.add(
              row.p99().stream()
                  .map(millis -> Comparison.text(millis, 2))
                  .collect(Collectors.joining(" / ")));
        }
        lines.add(cells);
      }
      out.append(markdown(lines, column -> column == 0)).append('\n');
    }
    return out.toString().strip() + "\n";
  }

  /** Renders any table as Markdown. Its first row has the headings. */
  public static String markdown(List<List<String>> cells, IntPredicate leftAligned) {
    var out = new StringBuilder();
    cells.forEach(row -> out.append("| ").append(String.join(" | ", row)).append(" |\n"));
    String rule =
        IntStream.range(0, cells.getFirst().size())
            .mapToObj(column -> leftAligned.test(column) ? "---" : "---:")
            .collect(Collectors.joining("|", "|", "|\n"));
    return out.insert(out.indexOf("\n") + 1, rule).toString();
  }
}
