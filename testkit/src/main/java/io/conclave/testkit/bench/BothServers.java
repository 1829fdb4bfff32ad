package io.conclave.testkit.bench;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.ObjDoubleConsumer;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** Takes one measurement of Conclave and then of etcd, and prints their figures side by side. */
final class BothServers {
  @Option(
      names = "--only",
      paramLabel = "SERVER",
      description = "'conclave' or 'etcd', to leave out the other")
  private Optional<String> only = Optional.empty();

  /** Measures one server, whose files lie below {@code home}. */
  @FunctionalInterface
  interface Run {
    void measure(boolean isEtcd, Path home, ObjDoubleConsumer<String> report)
        throws IOException, InterruptedException;
  }

  /** Returns the exit code of the command. */
  int compare(ServerOptions options, Run run) throws IOException, InterruptedException {
    List<String> labels =
        Stream.of("Conclave", "etcd")
            .filter(label -> only.map(label::equalsIgnoreCase).orElse(true))
            .toList();
    if (labels.isEmpty()) {
      throw new IllegalArgumentException("--only must be conclave or etcd");
    }
    return options.runInDirectory(
        home -> System.out.print(options.render(cells(labels, run, home))));
  }

  private static List<List<String>> cells(List<String> labels, Run run, Path home)
      throws IOException, InterruptedException {
    Map<String, List<Double>> figures = new LinkedHashMap<>();
    for (String label : labels) {
      Path own = Files.createDirectory(home.resolve(label));
      ObjDoubleConsumer<String> report =
          (figure, value) -> {
            System.err.printf(Locale.ROOT, "%s: %s: %,.1f%n", label, figure, value);
            figures.computeIfAbsent(figure, first -> new ArrayList<>()).add(value);
          };
      run.measure(label.equals("etcd"), own, report);
      DurableFiles.deleteTree(own);
    }
    List<String> headings = new ArrayList<>(List.of("figure"));
    headings.addAll(labels);
    if (labels.size() == 2) {
      headings.add("ratio");
    }
    List<List<String>> cells = new ArrayList<>(List.of(headings));
    figures.forEach((figure, values) -> cells.add(Report.compared(figure, "%,.1f", values)));
    return cells;
  }
}
