package io.conclave.testkit.bench.page;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Renders what a client of all members notices of one member's faults. */
public final class ClientFaultFigures {
  static final String SECTION = "client-faults";

  /** The columns of the table, in their order. */
  public enum Count {
    FAILED_CALLS("Failed calls"),
    SILENT_WATCHES("Silent watches"),
    LOST_LEASES("Lost leases"),
    APPLIED_TWICE("Writes applied twice");

    private final String heading;

    Count(String heading) {
      this.heading = heading;
    }

    /** Returns the name of this count's figure for a fault. */
    public String during(String fault) {
      return fault + SEPARATOR + heading;
    }
  }

  private static final String SEPARATOR = ": ";

  private ClientFaultFigures() {}

  /** Returns a table with one line for each fault. */
  static String markdown(Table table) {
    Map<String, List<String>> faults = new LinkedHashMap<>();
    for (Comparison row : table.rows()) {
      faults
          .computeIfAbsent(faultOf(row), fault -> new ArrayList<>(List.of(fault)))
          .add(Comparison.text(row.conclave()) + " / " + Comparison.text(row.etcd()));
    }
    List<List<String>> lines = new ArrayList<>();
    lines.add(new ArrayList<>(List.of("Fault")));
    for (Count count : Count.values()) {
      lines.getFirst().add(count.heading);
    }
    lines.addAll(faults.values());
    return Table.markdown(lines, column -> column == 0);
  }

  private static String faultOf(Comparison row) {
    return row.figure().substring(0, row.figure().lastIndexOf(SEPARATOR));
  }
}
