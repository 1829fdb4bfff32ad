package io.conclave.testkit.soak;

import io.conclave.testkit.process.ServerUsage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Records the resources that one process uses. */
final class SampledProcess {
  private static final double MIB = 1 << 20;

  private final String name;
  private final long pid;
  private final Path data;
  private final boolean measuresHeap;
  private final Map<Resource, List<Double>> samples = new EnumMap<>(Resource.class);

  /**
   * Prepares the sampling of a running process.
   *
   * @param measuresHeap whether to measure the live heap. That forces a full collection, which
   *     would hide native memory and descriptors that only a collection releases.
   */
  SampledProcess(String name, long pid, Path data, boolean measuresHeap) {
    this.name = name;
    this.pid = pid;
    this.data = data;
    this.measuresHeap = measuresHeap;
  }

  /** Takes a sample and returns it as a line. The histogram and the map stay in the directory. */
  String sample(Path directory) throws IOException, InterruptedException {
    add(Resource.RESIDENT, ServerUsage.of(pid).residentBytes() / MIB);
    saveMemoryMap(directory.resolve(name + ".map"));
    add(Resource.THREADS, count("task"));
    add(Resource.DESCRIPTORS, count("fd"));
    add(Resource.DISK, ServerUsage.diskBytes(data) / MIB);
    if (measuresHeap) {
      add(Resource.LIVE_HEAP, liveBytes(directory.resolve(name)) / MIB);
    }
    return samples.entrySet().stream()
        .map(of ->
            String.format(Locale.ROOT, "%s: %.1f", of.getKey().label, of.getValue().getLast()))
        .collect(Collectors.joining("; ", name + "  ", ""));
  }

  /** Prints a line for each resource, and returns whether all have levelled off. */
  boolean report() {
    boolean areAllLevel = true;
    for (Map.Entry<Resource, List<Double>> series : samples.entrySet()) {
      var levels = Resource.Levels.of(series.getValue());
      boolean isLevel = series.getKey().isLevel(levels);
      System.out.printf(
          Locale.ROOT,
          "%-9s %-15s %7.1f %7.1f  %s%n",
          name,
          series.getKey().label,
          levels.earlier(),
          levels.later(),
          isLevel ? "level" : "GROWS");
      areAllLevel &= isLevel;
    }
    return areAllLevel;
  }

  private void add(Resource resource, double value) {
    samples.computeIfAbsent(resource, first -> new ArrayList<>()).add(value);
  }

  private int count(String kind) throws IOException {
    try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(pid), kind))) {
      return Math.toIntExact(entries.count());
    }
  }

  /** The map shows whether the heap, the compiled code, files or native memory have grown. */
  private void saveMemoryMap(Path file) throws IOException {
    List<String> lines = Files.readAllLines(Path.of("/proc", Long.toString(pid), "smaps"));
    Files.write(file, lines.stream().filter(line -> line.matches("(Rss:|[0-9a-f]+-).*")).toList());
  }

  /** The histogram's total includes the fillers with which the collector covers dead objects. */
  private long liveBytes(Path histogram) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Programs.run(List.of(jcmd.toString(), Long.toString(pid), "GC.class_histogram"), histogram);
    return Files.readAllLines(histogram).stream()
        .filter(line -> line.matches(" *\\d+: +\\d.*") && !line.contains("jdk.internal.vm.Filler"))
        .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[2]))
        .reduce(Long::sum)
        .orElseThrow(() -> new IOException(histogram + " is not a histogram"));
  }
}
