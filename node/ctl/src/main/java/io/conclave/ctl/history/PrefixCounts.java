package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.Write;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Counts the writes of a plan by prefix, one level below the directory that all its keys share. */
public final class PrefixCounts {
  private static final String ROW = "%8s %8s %8s  %s";

  static final String HEADING = ROW.formatted("DELETE", "REVERT", "RESTORE", "PREFIX");

  private final Bytes prefix;
  private int deletes;
  private int reverts;
  private int restores;

  private PrefixCounts(Bytes prefix) {
    this.prefix = prefix;
  }

  /** Returns the rows. Those that lose the most current values come first. */
  static List<PrefixCounts> of(List<Step> sorted) {
    int shared = sharedDirectory(sorted.getFirst().key, sorted.getLast().key).length();
    Map<Bytes, PrefixCounts> rows = new TreeMap<>();
    for (Step step : sorted) {
      rows.computeIfAbsent(prefixOf(step.key, shared), PrefixCounts::new).add(step.write());
    }
    return rows.values().stream()
        .sorted(Comparator.comparingInt(row -> -(row.deletes + row.reverts)))
        .toList();
  }

  /** Returns the longest prefix of both keys that ends with a slash, or else no bytes. */
  public static Bytes sharedDirectory(Bytes first, Bytes last) {
    int differsAt = first.asBuffer().mismatch(last.asBuffer());
    int shared = differsAt < 0 ? first.length() : differsAt;
    while (shared > 0 && first.at(shared - 1) != '/') {
      shared--;
    }
    return first.slice(0, shared);
  }

  private static Bytes prefixOf(Bytes key, int shared) {
    for (int at = Math.max(shared, 1); at < key.length(); at++) {
      if (key.at(at) == '/') {
        return key.slice(0, at + 1);
      }
    }
    return key.slice(0, shared);
  }

  private void add(Write write) {
    switch (write) {
      case DELETE -> deletes++;
      case REVERT -> reverts++;
      case RESTORE -> restores++;
    }
  }

  String row() {
    String name = prefix.isEmpty() ? "(none)" : TerminalText.of(prefix);
    return ROW.formatted(deletes, reverts, restores, name);
  }
}
