package io.conclave.testkit.bench.page;

import io.conclave.json.JsonFactories;
import io.conclave.json.JsonMappers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.ObjectMapper;

/** The file of benchmark results below {@code root}, and the files that are rendered from it. */
public record Pages(Path root) {
  static final String DATA = "docs/reference/performance.json";
  static final String PAGE = "docs/reference/performance.md";
  static final String CHART = "docs/reference/performance.svg";
  static final String README = "README.md";

  private static final String ALL_FAULTS = "slow-member";

  private static final ObjectMapper JSON = JsonMappers.create();

  /** Copies the files to another directory, for results that must not be published. */
  public Pages copyTo(Path other) throws IOException {
    Files.createDirectories(other.resolve(PAGE).getParent());
    for (String file : List.of(DATA, PAGE, README)) {
      Files.copy(root.resolve(file), other.resolve(file), StandardCopyOption.REPLACE_EXISTING);
    }
    return new Pages(other);
  }

  /** Replaces the result of one section, keeps the others, and renders all. */
  public void save(String section, Table table) throws IOException {
    Map<String, Table> tables = read();
    tables.put(section, table.forManual());
    write(DATA, JSON.writerWithDefaultPrettyPrinter().writeValueAsString(tables) + "\n");
    render();
  }

  /** Rewrites the chart, and the marked parts of the pages and the README. */
  public void render() throws IOException {
    Map<String, Table> tables = read();
    for (var named : tables.entrySet()) {
      Table table = named.getValue();
      switch (named.getKey()) {
        case FaultHeadline.SECTION -> replace(PAGE, FaultHeadline.SECTION, faults(tables));
        case ClientFaultFigures.SECTION ->
            replace(PAGE, ClientFaultFigures.SECTION, ClientFaultFigures.markdown(table));
        case ALL_FAULTS -> replace(PAGE, ALL_FAULTS, withoutRepeatedCells(table.results()));
        default -> replace(PAGE, named.getKey(), table.results());
      }
    }
    replace(
        PAGE,
        "machine",
        tables.values().stream()
            .map(table -> table.origin().machine())
            .distinct()
            .collect(Collectors.joining(" or ", "The machine has ", ".\n")));
    List<Chart.Bar> bars = new ArrayList<>();
    List<List<String>> figures = new ArrayList<>();
    figures.add(List.of("Figure", "Better is", "Conclave", "etcd"));
    for (Headline headline : Headline.ALL) {
      Optional<Comparison> row = headline.find(tables);
      row.ifPresent(
          found -> bars.add(new Chart.Bar(headline.label(), headline.members(), found.lead())));
      row.filter(found -> !headline.inReadme().isEmpty())
          .ifPresent(found -> figures.add(cells(headline.inReadme(), found)));
    }
    write(CHART, Chart.svg(bars));
    replace(README, "headlines", Table.markdown(figures, column -> column < 2));
  }

  private static List<String> cells(String label, Comparison row) {
    return List.of(
        label,
        row.rate() ? "more" : "less",
        Comparison.text(row.conclave()),
        Comparison.text(row.etcd()));
  }

  /** The performance page has two figures of some faults from more rounds. */
  private static String withoutRepeatedCells(String table) {
    String rows =
        FaultHeadline.ALL.stream().map(FaultHeadline::row).collect(Collectors.joining("|"));
    return table.replaceAll(
        "(?m)^(\\| `(?:" + rows + ")` \\|)[^|]+(\\|[^|]+\\|)[^|]+", "$1 † $2 † ");
  }

  private static String faults(Map<String, Table> tables) {
    List<List<String>> lines = new ArrayList<>();
    lines.add(
        List.of("Fault", "Failed calls: Conclave", "etcd", "p90 of a put, ms: Conclave", "etcd"));
    for (FaultHeadline fault : FaultHeadline.ALL) {
      List<String> cells = new ArrayList<>(List.of(fault.label()));
      for (String figure : List.of(fault.failedCalls(), fault.latency())) {
        Optional<Comparison> row = Headline.find(tables, FaultHeadline.SECTION, figure);
        cells.add(Comparison.text(row.map(Comparison::conclave).orElse(List.of())));
        cells.add(Comparison.text(row.map(Comparison::etcd).orElse(List.of())));
      }
      lines.add(cells);
    }
    return Table.markdown(lines, column -> column == 0);
  }

  Map<String, Table> read() throws IOException {
    try {
      return JSON.readValue(
          root.resolve(DATA).toFile(), new TypeReference<TreeMap<String, Table>>() {});
    } catch (JacksonException failed) {
      throw JsonFactories.checked(failed);
    }
  }

  private void replace(String file, String name, String content) throws IOException {
    String page = Files.readString(root.resolve(file));
    String opening = "<!-- bench " + name + " -->";
    String closing = "<!-- end of " + name + " -->";
    int start = page.indexOf(opening);
    int end = page.indexOf(closing);
    if (start < 0 || end < start) {
      throw new IOException(
          "%s has no place for a table. Add the lines %s and %s."
              .formatted(file, opening, closing));
    }
    write(file, page.substring(0, start) + opening + "\n\n" + content + "\n" + page.substring(end));
  }

  /** Replaces a file in one step, so that an interrupted run leaves it whole. */
  private void write(String file, String content) throws IOException {
    Files.move(
        Files.writeString(root.resolve(file + ".new"), content),
        root.resolve(file),
        StandardCopyOption.ATOMIC_MOVE);
  }
}
