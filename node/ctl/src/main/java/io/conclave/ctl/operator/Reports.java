package io.conclave.ctl.operator;

import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.StatusGap;
import io.conclave.ctl.connection.ClusterReport;
import io.conclave.ctl.connection.ClusterReport.Listed;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v2.MemberCommands;
import io.conclave.diagnosis.AccessWarning;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import io.conclave.diagnosis.MemberReport.Contact;
import io.conclave.member.peer.Fitness;
import io.conclave.member.recovery.Wait;
import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Builds a {@link MemberReport} for each member of a cluster from {@code /v2/stats/cluster}. Any
 * one response has the status of all members. Every member is asked nevertheless, which tests its
 * client URLs and its clock, and covers both sides of a network partition.
 */
final class Reports {
  /**
   * The result of asking one member.
   *
   * @param cluster the response; {@link Json#NONE} if there is none, or the member lacks the route
   * @param decoded what the response says about the members
   */
  record Reply(String id, String name, Contact contact, Json cluster, ClusterReport decoded) {
    Reply(String id, String name, Contact contact, Json cluster) {
      this(id, name, contact, cluster, ClusterReport.of(cluster));
    }

    /** Returns what this response says about the member with this id. */
    Stream<MemberReport> about(String member) {
      return decoded.member(member).map(Listed::report).stream();
    }
  }

  private static final String HTTPS = "https://";

  private Reports() {}

  /** Asks all members in parallel, so that the timeouts of unresponsive members do not add up. */
  static Survey ofAll(Cluster cluster) throws Failure {
    Queue<String> refusals = new ConcurrentLinkedQueue<>();
    List<Reply> replies =
        members(cluster).stream()
            .gather(
                Gatherers.mapConcurrent(
                    Integer.MAX_VALUE, member -> ask(member, cluster, refusals::add)))
            .toList();
    boolean anyResponded = replies.stream().anyMatch(reply -> reply.contact().responded());
    List<Reply> all =
        anyResponded
            ? withSecuredEndpoint(replies, cluster, refusals)
            : throughEndpoint(replies, cluster, refusals::add);
    List<Json> bodies = all.stream().map(Reply::cluster).toList();
    List<Json> named =
        bodies.stream().filter(body -> body.fields().containsKey("clients")).toList();
    // The members describe the same prefixes, but one that lags may know fewer.
    List<String> prefixFindings =
        (named.isEmpty() ? bodies : named)
            .stream()
                .map(body -> body.at(Diagnosis.PREFIX_FINDINGS).texts())
                .max(Comparator.comparingInt(List::size))
                .orElse(List.of());
    return new Survey(
        merge(all),
        prefixFindings,
        named.isEmpty() ? refusals.stream().findFirst() : Optional.empty());
  }

  private static List<Json> members(Cluster cluster) throws Failure {
    try {
      return MemberCommands.members(cluster);
    } catch (Failure failure) {
      Optional<String> advice = cluster.onlyGrpcAt(cluster.preferredUrl());
      throw advice.isPresent() ? cluster.failure(advice.get()) : failure;
    }
  }

  /**
   * Asks the given https endpoint too if the members have refused root's diagnosis at their plain
   * URLs, to which no credentials are sent then.
   */
  private static List<Reply> withSecuredEndpoint(
      List<Reply> replies, Cluster cluster, Queue<String> refusals) {
    if (refusals.isEmpty()
        || !cluster.preferredUrl().startsWith(HTTPS)
        || replies.stream().anyMatch(reply -> reply.contact().url().startsWith(HTTPS))) {
      return replies;
    }
    Json body = throughEndpoint(replies, cluster, refusals::add).getFirst().cluster();
    return replies.stream()
        .map(one ->
            body.at("self").text().equals(one.id())
                ? new Reply(one.id(), one.name(), one.contact(), body)
                : one)
        .toList();
  }

  /**
   * Asks the endpoint that has listed the members. A cluster whose advertised URLs are unusable
   * from this machine would otherwise appear to have lost its quorum.
   */
  private static List<Reply> throughEndpoint(
      List<Reply> failed, Cluster cluster, Consumer<String> refused) {
    try {
      Json open = Json.parse(cluster.send(Request.get(Diagnosis.PATH), true).body());
      Json body = asRoot(cluster.preferredUrl(), open, cluster, refused);
      return failed.stream()
          .map(one -> new Reply(one.id(), one.name(), one.contact(), body))
          .toList();
    } catch (IOException | Failure unavailable) {
      return failed;
    }
  }

  private static Reply ask(Json member, Cluster cluster, Consumer<String> refused) {
    String id = member.at("id").text();
    String name = member.at("name").text();
    List<String> problems = new ArrayList<>();
    List<String> tlsAdvice = new ArrayList<>();
    for (String url : member.at("clientURLs").texts()) {
      try {
        Response response = cluster.sendTo(url, Request.get(Diagnosis.PATH));
        int status = response.status();
        if (status == 200 || status == 404) {
          Json body = status == 200 ? Json.parse(response.body()) : Json.NONE;
          if (MemberUrl.isUnix(url) && !body.at("self").text().equals(id)) {
            problems.add(url + " belongs to another member on this machine");
            continue;
          }
          return new Reply(
              id,
              name,
              new Contact(url, problems, clockAhead(response), tlsAdvice),
              asRoot(url, body, cluster, refused));
        }
        problems.add(url + " responds with " + status + ": " + response.body().utf8().strip());
        TlsAdvice.of(url, response).ifPresent(tlsAdvice::add);
      } catch (IOException | Failure failure) {
        problems.add(failure.getMessage());
        TlsAdvice.of(url, failure).ifPresent(tlsAdvice::add);
      }
    }
    return new Reply(id, name, new Contact("", problems, Optional.empty(), tlsAdvice), Json.NONE);
  }

  /**
   * Returns the diagnosis that root gets. The public one is fetched first and stays valid if this
   * fails, because a member without a quorum may be unable to check a password.
   *
   * @param open the public diagnosis from the same URL
   * @param refused receives the reason for a failure
   */
  private static Json asRoot(String url, Json open, Cluster cluster, Consumer<String> refused) {
    if (!open.fields().containsKey(Diagnosis.PREFIX_FINDINGS)) {
      return open; // The server is an etcd that has yet to move.
    }
    try {
      Response response = cluster.sendPatientlyTo(url, Request.get(Diagnosis.ROOT_PATH));
      if (response.status() == 200) {
        return Json.parse(response.body());
      }
      refused.accept(
          response.status() == 401
              ? "permission denied: only root sees the clients, so give --user root and its"
                  + " password"
              : "%s does not list its clients: %d %s"
                  .formatted(url, response.status(), response.body().utf8().strip()));
    } catch (IOException | Failure failure) {
      refused.accept("the clients are unknown: " + failure.getMessage());
    }
    return open;
  }

  /** Returns whether a member of Conclave responds at {@code url}. */
  static boolean respondsAt(String url, Cluster cluster) {
    return jsonAt(url, Diagnosis.PATH, cluster).isObject();
  }

  /** Returns the waiting states of the member at {@code url}; none if it does not respond. */
  static List<Wait> waitsAt(String url, Cluster cluster) {
    ClusterReport report = ClusterReport.of(jsonAt(url, Diagnosis.PATH, cluster));
    return Wait.fromBits(report.own(Figure.WAITS));
  }

  /** Returns a note for each member that ignores the invalid values of flags. */
  static List<String> ignoredFlags(List<MemberReport> members, Cluster cluster) {
    List<String> notes = new ArrayList<>();
    for (MemberReport member : members) {
      if (member.contact().responded() && member.current(Figure.IGNORED_FLAGS).isPresent()) {
        List<String> flags = jsonAt(member, Diagnosis.PATH, cluster).at("ignoredFlags").texts();
        notes.add(
            member.title() + " ignores the value of --" + String.join(" and --", flags) + ".");
      }
    }
    return notes;
  }

  /** Returns a note for each group of members that follow the same conventions for one reason. */
  static List<String> conventions(List<MemberReport> members, Cluster cluster) {
    Map<String, List<String>> names = new TreeMap<>();
    for (MemberReport member : members) {
      String text = jsonAt(member, Diagnosis.PATH, cluster).at("conventions").text();
      if (!text.isEmpty()) {
        names.computeIfAbsent(text, first -> new ArrayList<>()).add(member.title());
      }
    }
    List<String> notes = new ArrayList<>();
    names.forEach((text, group) ->
        notes.add(
            String.join(", ", group)
                + (group.size() == 1 ? " follows " : " follow ")
                + text
                + "."));
    return notes;
  }

  /** Returns a note if members of one release appear to clients as different versions of etcd. */
  static Optional<String> differentApis(List<MemberReport> members, Cluster cluster) {
    if (members.stream()
            .flatMap(member -> member.current().stream())
            .map(MemberStatus::version)
            .distinct()
            .count()
        != 1) {
      return Optional.empty();
    }
    Map<String, List<String>> names = new TreeMap<>();
    for (MemberReport member : members) {
      String version = jsonAt(member, "/version", cluster).at("etcdserver").text();
      if (!version.isEmpty()) {
        names.computeIfAbsent(version, first -> new ArrayList<>()).add(member.title());
      }
    }
    if (names.size() < 2) {
      return Optional.empty();
    }
    List<String> groups = new ArrayList<>();
    names.forEach((version, group) -> groups.add(version + " at " + String.join(", ", group)));
    return Optional.of(
        ("the members report different versions of etcd (%s), so they may serve different APIs:"
                + " give all the same --conventions, --enable-v2 and --reported-version.")
            .formatted(String.join("; ", groups)));
  }

  /** Returns a member's response to a GET; {@link Json#NONE} if there is none. */
  static Json jsonAt(MemberReport member, String path, Cluster cluster) {
    return member.contact().responded() ? jsonAt(member.contact().url(), path, cluster) : Json.NONE;
  }

  private static Json jsonAt(String url, String path, Cluster cluster) {
    try {
      return Json.parse(cluster.sendTo(url, Request.get(path)).body());
    } catch (IOException | Failure silent) {
      return Json.NONE;
    }
  }

  /** Combines the replies of all members. The youngest status of each member is used. */
  static List<MemberReport> merge(List<Reply> replies) {
    return replies.stream().map(reply -> report(reply, replies)).toList();
  }

  private static MemberReport report(Reply own, List<Reply> replies) {
    List<MemberReport> entries = replies.stream().flatMap(reply -> reply.about(own.id())).toList();
    boolean responded = own.contact().responded();
    boolean runs = responded || entries.stream().anyMatch(MemberReport::runs);
    Optional<KnownStatus> status =
        Stream.concat(own.about(own.id()), entries.stream())
            .flatMap(one -> one.status().stream())
            .min(Comparator.comparing(KnownStatus::age));
    boolean isCurrent = status.filter(KnownStatus::isCurrent).isPresent();
    Optional<StatusGap> gap = isCurrent ? Optional.empty() : Optional.of(StatusGap.NOT_RECEIVED);
    // A member that is cut off does not learn of a promotion or a demotion.
    boolean isLearner =
        replies.stream()
            .filter(reply -> reply.about(own.id()).findAny().isPresent())
            .max(Comparator.comparingLong(reply -> reply.decoded().own(Figure.APPLIED_INDEX)))
            .flatMap(newest -> newest.about(own.id()).findFirst())
            .filter(MemberReport::isLearner)
            .isPresent();
    Optional<String> anonymousAccess =
        Optional.of(own.cluster().at(AccessWarning.FIELD).text()).filter(text -> !text.isEmpty());
    Map<String, Fitness.Link> links = new HashMap<>();
    (responded ? own.about(own.id()) : entries.stream()).forEach(one -> links.putAll(one.links()));
    return new MemberReport(
        own.id(),
        own.name(),
        isLearner,
        runs,
        status,
        gap,
        own.contact(),
        anonymousAccess,
        entries.stream().anyMatch(MemberReport::isStuck),
        links,
        // Reports that have not reached a member only make it assume the worst.
        entries.stream()
            .filter(one -> isLearner)
            .flatMapToLong(one -> one.behindSeconds().stream())
            .min());
  }

  private static Optional<Duration> clockAhead(Response response) {
    try {
      String date = response.headers().getOrDefault("date", "");
      Instant there = ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant();
      return Optional.of(Duration.between(Instant.now(), there));
    } catch (DateTimeParseException none) {
      return Optional.empty();
    }
  }
}
