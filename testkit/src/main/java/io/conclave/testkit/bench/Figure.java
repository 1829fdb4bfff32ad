package io.conclave.testkit.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The results of the Kubernetes workload, in the order of the report. */
enum Figure {
  DATA("data held, MB", "%,.0f"),
  LOAD_RATE("loading, MB per second", "%,.1f"),
  RESIDENT_LOADED("resident after loading, MB", "%,.0f"),
  RESIDENT_UPDATED("resident after the updates, MB", "%,.0f"),
  ANONYMOUS_UPDATED("the same without mapped files, MB", "%,.0f"),
  RESIDENT_PEAK("resident at the peak, MB", "%,.0f"),
  WRITTEN_ALL("bytes written per byte put, all updates", "%.2f"),
  WRITTEN_WARM("bytes written per byte put, second half", "%.2f"),
  UPDATE_CPU("server CPU per update, second half, µs", "%,.0f"),
  UPDATE_RATE("updates per second, second half", "%,.0f"),
  UPDATE_P99("p99 of an update, second half, ms", "%,.1f"),
  PAGE_P50("p50 of a page of a list, ms", "%,.1f"),
  EXPIRED_LISTS("lists whose revision was dropped early", "%,.0f"),
  DISK_UPDATED("disk after the updates, MB", "%,.0f"),
  RESTART("restart until a linearizable read, s", "%.2f"),
  RECLAIM_SECONDS("compaction and rewriting or defrag, s", "%.1f"),
  RECLAIM_P99("p99 of a put meanwhile, ms", "%,.1f"),
  RECLAIM_LONGEST("longest put meanwhile, ms", "%,.1f"),
  DATA_LEFT("data left after deleting two thirds, MB", "%,.0f"),
  DISK_LEFT("disk after compaction, MB", "%,.0f"),
  DB_SIZE_LEFT("dbSize after compaction, MB", "%,.0f"),
  REPEATED("updates repeated after an error", "%,.0f");

  private final String label;
  private final String layout;

  Figure(String label, String layout) {
    this.label = label;
    this.layout = layout;
  }

  String label() {
    return label;
  }

  String describe(double value) {
    return label + ": " + Report.ifKnown(layout, value);
  }

  /** Returns a table with a column for each server, and the ratio if there are two. */
  static List<List<String>> cells(List<String> servers, List<Map<Figure, Double>> results) {
    List<String> headings = new ArrayList<>(List.of("figure"));
    headings.addAll(servers);
    if (servers.size() == 2) {
      headings.add("ratio");
    }
    List<List<String>> cells = new ArrayList<>(List.of(headings));
    for (Figure figure : values()) {
      cells.add(
          Report.compared(
              figure.label,
              figure.layout,
              results.stream().map(result -> result.get(figure)).toList()));
    }
    return cells;
  }
}
