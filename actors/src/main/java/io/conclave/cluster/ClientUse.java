package io.conclave.cluster;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * What one client uses of one member, as the member reports it.
 *
 * @param name the user or the certificate's name, which may be empty or contain any character
 */
public record ClientUse(String name, String address, Map<Column, Long> figures) {
  /** A figure of a client. Members send them in this order, so a new one must come last. */
  public enum Column {
    CONNECTIONS("connections"),
    CALLS("calls"),
    WATCHES("watches"),
    LEASE_GRANTS("leaseGrants"),
    REQUESTS("requestsPerSecond"),
    RECEIVED("receivedBytesPerSecond"),
    SENT("sentBytesPerSecond"),
    REFUSALS("refusals");

    private final String key;

    Column(String key) {
      this.key = key;
    }

    /** Returns the name in JSON. */
    public String key() {
      return key;
    }

    public boolean isBytes() {
      return this == RECEIVED || this == SENT;
    }
  }

  public ClientUse {
    figures = Map.copyOf(figures);
  }

  /** Creates a row from a function, which is called for each column in order. */
  public static ClientUse of(String name, String address, ToLongFunction<Column> figure) {
    Map<Column, Long> figures = new EnumMap<>(Column.class);
    for (Column column : Column.values()) {
      figures.put(column, figure.applyAsLong(column));
    }
    return new ClientUse(name, address, figures);
  }

  public long get(Column column) {
    return figures.getOrDefault(column, 0L);
  }

  /**
   * Returns how much a client stands out: its largest share of any column. Each total is padded, so
   * that the only grant of a lease counts for little.
   */
  public static ToDoubleFunction<ClientUse> weightAmong(List<ClientUse> all) {
    ClientUse total =
        of(
            "",
            "",
            column ->
                all.stream().mapToLong(one -> one.get(column)).sum()
                    + (column.isBytes() ? 1_000_000 : 100));
    Column[] columns = Column.values();
    return client -> {
      double weight = 0;
      for (Column column : columns) {
        weight = Math.max(weight, (double) client.get(column) / total.get(column));
      }
      return weight;
    };
  }
}
