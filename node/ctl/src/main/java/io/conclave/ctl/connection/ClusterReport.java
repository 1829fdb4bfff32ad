package io.conclave.ctl.connection;

import io.conclave.base.Headway;
import io.conclave.cluster.ClientSummary;
import io.conclave.cluster.ClientSummary.NearLimit;
import io.conclave.cluster.ClientUse;
import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.MemberStatus.Role;
import io.conclave.diagnosis.MemberReport;
import io.conclave.member.peer.Fitness;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/**
 * What one member says about all members at {@code /v2/stats/cluster}.
 *
 * @param self the id of the member that was asked
 */
public record ClusterReport(String self, long term, List<Listed> members) {
  private static final Set<String> RUNNING_ROLES = Set.of("leader", "follower", "learner");

  /**
   * One of the members.
   *
   * @param isStandby whether it is a learner that gets a vote only on request
   * @param isImpaired whether it is a running voter that does not count for the cluster's margin
   */
  public record Listed(MemberReport report, boolean leads, boolean isStandby, boolean isImpaired) {}

  /** Decodes a response. Anything else than a diagnosis has no members. */
  public static ClusterReport of(Json diagnosis) {
    return new ClusterReport(
        diagnosis.at("self").text(),
        diagnosis.at("term").number(),
        diagnosis.at("members").items().stream().map(one -> listed(one, diagnosis)).toList());
  }

  /** A member caches its response briefly, so that may lack a member that has just been added. */
  public Optional<Listed> member(String id) {
    return members.stream().filter(one -> one.report().id().equals(id)).findFirst();
  }

  /** Returns a figure of the member that was asked, or 0 if it has reported none. */
  public long own(Figure figure) {
    return member(self).map(one -> one.report().lastKnown(figure).orElse(0)).orElse(0L);
  }

  private static Listed listed(Json member, Json diagnosis) {
    var report =
        new MemberReport(
            member.at("id").text(),
            member.at("name").text(),
            member.at("isLearner").isTrue(),
            RUNNING_ROLES.contains(member.at("role").text()),
            member.at("status").isObject()
                ? Optional.of(status(member, diagnosis))
                : Optional.empty(),
            Optional.empty(),
            MemberReport.Contact.NONE,
            Optional.empty(),
            member.at("isStuck").isTrue(),
            links(member),
            member.fields().containsKey("behindSeconds")
                ? OptionalLong.of(member.at("behindSeconds").number())
                : OptionalLong.empty());
    return new Listed(
        report, leads(member), member.at("isStandby").isTrue(), member.at("isImpaired").isTrue());
  }

  private static boolean leads(Json member) {
    return member.at("role").text().equals("leader");
  }

  private static Map<String, Fitness.Link> links(Json member) {
    Map<String, Fitness.Link> links = new HashMap<>();
    for (Map.Entry<String, Json> entry : member.at("links").fields().entrySet()) {
      Json link = entry.getValue();
      links.put(
          entry.getKey(),
          new Fitness.Link(
              Fitness.Quality.of(link.at("quality").text()),
              link.at("isInterrupted").isTrue(),
              link.at("error").text(),
              link.at("roundTripMicros").number()));
    }
    return links;
  }

  private static KnownStatus status(Json member, Json diagnosis) {
    Json status = member.at("status");
    return new KnownStatus(
        new MemberStatus(
            Role.of(status.at("role").text()),
            member.at("version").text(),
            figures(status),
            byMember(status.at("peerLag"), Json::number),
            clients(member, diagnosis),
            byMember(status.at("transfers"), ClusterReport::headway)),
        Duration.ofMillis(status.at("ageMillis").number()));
  }

  private static <T> Map<MemberId, T> byMember(Json object, Function<Json, T> reader) {
    Map<MemberId, T> values = new HashMap<>();
    for (Map.Entry<String, Json> field : object.fields().entrySet()) {
      if (field.getKey().matches("[0-9a-f]{1,16}")) {
        values.put(MemberId.parse(field.getKey()), reader.apply(field.getValue()));
      }
    }
    return values;
  }

  private static Headway headway(Json transfer) {
    return new Headway(
        transfer.at("doneBytes").number(),
        transfer.at("totalBytes").number(),
        transfer.at("secondsLeft").number());
  }

  private static Map<Figure, Long> figures(Json object) {
    Map<Figure, Long> figures = new EnumMap<>(Figure.class);
    object
        .fields()
        .forEach((key, value) -> Figure.of(key).ifPresent(one -> figures.put(one, value.number())));
    return figures;
  }

  private static Optional<ClientSummary> clients(Json member, Json diagnosis) {
    Json status = member.at("status");
    if (!status.fields().containsKey("clientCount")) {
      return Optional.empty();
    }
    return Optional.of(
        new ClientSummary(
            status.at("clientCount").number(),
            status.at("nearLimits").items().stream().map(ClusterReport::nearLimit).toList(),
            diagnosis.at("clients").items().stream()
                .filter(row -> row.at("memberId").text().equals(member.at("id").text()))
                .map(ClusterReport::client)
                .toList()));
  }

  private static NearLimit nearLimit(Json near) {
    return new NearLimit(
        near.at("limit").text(),
        near.at("client").text(),
        near.at("heldPercent").number(),
        near.at("usedPercent").number(),
        near.at("wasRefused").isTrue());
  }

  private static ClientUse client(Json row) {
    return ClientUse.of(
        row.at("name").text(), row.at("address").text(), column -> row.at(column.key()).number());
  }
}
