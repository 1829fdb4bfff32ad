package io.conclave.ctl.operator;

import io.conclave.base.Bytes;
import io.conclave.cluster.ClientUse;
import io.conclave.cluster.ClientUse.Column;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.diagnosis.ClusterClients;
import io.conclave.json.JsonDocument;
import io.conclave.net.clients.ClientId;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Implements {@code clients}: prints the clients of all members. {@link Top} shows the same table.
 */
public final class Clients {
  /** The columns for the client and the member come first, and are aligned to the left. */
  private static final int TEXT_COLUMNS = 2;

  /** An IPv4 address always fits. */
  private static final int CLIENT_WIDTH_MIN = 16;

  private Clients() {}

  public static void run(Arguments arguments, Console console) throws Failure {
    String format = arguments.format();
    if (!List.of("simple", "table", "json").contains(format)) {
      throw Failure.usage("clients prints the formats simple and json, not " + format);
    }
    if (!arguments.positional().isEmpty()) {
      throw Failure.usage("clients takes no arguments");
    }
    Cluster cluster = Cluster.given(arguments, console, ErrorFormat.IN_DETAIL);
    cluster.removeDeadline();
    Survey survey = Reports.ofAll(cluster);
    if (survey.clientsRefusal().isPresent()) {
      throw cluster.failure(TerminalText.line(survey.clientsRefusal().get()));
    }
    ClusterClients clients = ClusterClients.of(survey.members());
    if (format.equals("json")) {
      console.out().println(JsonDocument.forTerminal(clients::writeTo));
    } else {
      lines(clients.rows(), Integer.MAX_VALUE).forEach(console.out()::println);
      clients.gaps().forEach(gap -> console.out().println("note: " + TerminalText.line(gap)));
    }
  }

  /**
   * Returns the titles and the rows. To fit the width, a client loses the beginning of its name.
   */
  static List<String> lines(List<ClusterClients.Row> rows, int widthMax) {
    List<List<String>> table = new ArrayList<>();
    table.add(cells("CLIENT", "MEMBER", Clients::title));
    for (ClusterClients.Row row : rows) {
      ClientUse client = row.client();
      table.add(
          cells(
              new ClientId(client.name(), client.address()).toString(),
              row.member().title(),
              column -> figure(client, column)));
    }
    int[] widths =
        IntStream.range(0, table.getFirst().size())
            .map(at -> table.stream().mapToInt(cells -> cells.get(at).length()).max().orElse(0))
            .toArray();
    int others = IntStream.of(widths).skip(1).map(width -> width + 1).sum();
    widths[0] = Math.min(widths[0], Math.max(CLIENT_WIDTH_MIN, widthMax - others));
    return table.stream().map(cells -> line(cells, widths)).toList();
  }

  /** Spaces are escaped too, so that a name cannot imitate further columns. */
  private static List<String> cells(String client, String member, Function<Column, String> figure) {
    return Stream.concat(
            Stream.of(client, member)
                .map(name -> TerminalText.of(Bytes.utf8(name)).replace(" ", "\\x20")),
            Stream.of(Column.values()).map(figure))
        .toList();
  }

  private static String line(List<String> cells, int[] widths) {
    List<String> padded = new ArrayList<>();
    for (int at = 0; at < widths.length; at++) {
      String cell = cells.get(at);
      int gap = widths[at] - cell.length();
      if (gap < 0) {
        padded.add("…" + cell.substring(1 - gap));
      } else {
        padded.add(at < TEXT_COLUMNS ? cell + " ".repeat(gap) : " ".repeat(gap) + cell);
      }
    }
    return String.join(" ", padded);
  }

  private static String figure(ClientUse client, Column column) {
    long value = client.get(column);
    return column.isBytes() ? Top.cell(OptionalLong.of(value)) : Long.toString(value);
  }

  private static String title(Column column) {
    return switch (column) {
      case CONNECTIONS -> "CONNS";
      case CALLS -> "CALLS";
      case WATCHES -> "WATCHES";
      case LEASE_GRANTS -> "GRANTS";
      case REQUESTS -> "REQ/S";
      case RECEIVED -> "IN/S";
      case SENT -> "OUT/S";
      case REFUSALS -> "REFUSED";
    };
  }
}
