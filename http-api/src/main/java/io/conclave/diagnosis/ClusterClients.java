package io.conclave.diagnosis;

import io.conclave.cluster.ClientSummary;
import io.conclave.cluster.ClientUse;
import io.conclave.cluster.MemberStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import tools.jackson.core.JsonGenerator;

/**
 * The clients of all members, as {@code conclavectl clients}, {@code top} and {@code /ui} show
 * them. The limits apply to each member, so a client has one row for each member that it uses.
 *
 * @param rows the most conspicuous first
 * @param gaps a sentence for each member whose clients are not all listed
 */
public record ClusterClients(List<Row> rows, List<String> gaps) {
  /** One client at one member. */
  public record Row(MemberReport member, ClientUse client) {}

  public static ClusterClients of(List<MemberReport> members) {
    List<Row> rows = new ArrayList<>();
    List<String> gaps = new ArrayList<>();
    for (MemberReport member : members) {
      Optional<ClientSummary> summary = member.current().flatMap(MemberStatus::clients);
      if (summary.isPresent()) {
        List<ClientUse> listed = summary.get().largest();
        listed.forEach(client -> rows.add(new Row(member, client)));
        if (listed.size() < summary.get().count()) {
          gaps.add(
              "%s has reported the largest %d of its %d clients."
                  .formatted(member.title(), listed.size(), summary.get().count()));
        }
      } else if (member.isStarted()) {
        gaps.add(
            "the clients of %s are unknown, because %s.".formatted(member.title(), reason(member)));
      }
    }
    return new ClusterClients(ranked(rows, Row::client).toList(), gaps);
  }

  private static String reason(MemberReport member) {
    return member.runs() ? "no current status of it has arrived" : "it is down";
  }

  static <T> Stream<T> ranked(List<T> items, Function<T, ClientUse> client) {
    ToDoubleFunction<ClientUse> weight = ClientUse.weightAmong(items.stream().map(client).toList());
    return items.stream()
        .map(item -> Map.entry(-weight.applyAsDouble(client.apply(item)), item))
        .sorted(Map.Entry.comparingByKey())
        .map(Map.Entry::getValue);
  }

  /** Writes the fields {@code clients} and {@code clientGaps} into an open object. */
  public void writeTo(JsonGenerator json) {
    json.writeArrayPropertyStart("clients");
    for (Row row : rows) {
      json.writeStartObject();
      json.writeStringProperty("name", row.client.name());
      json.writeStringProperty("address", row.client.address());
      json.writeStringProperty("member", row.member.title());
      json.writeStringProperty("memberId", row.member.id());
      for (ClientUse.Column column : ClientUse.Column.values()) {
        json.writeNumberProperty(column.key(), row.client.get(column));
      }
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeName("clientGaps");
    json.writeArray(gaps.toArray(String[]::new), 0, gaps.size());
  }
}
