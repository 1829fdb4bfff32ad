package io.conclave.ctl.operator;

import io.conclave.base.ByteSize;
import io.conclave.base.Bytes;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.history.TerminalText;
import io.conclave.diagnosis.MemberReport;
import io.conclave.net.http.MemberUrl;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks the points of docs/start/production.md that concern a cluster's set-up rather than its
 * health. An operator may have reasons to depart from them, so the results are only notes.
 */
final class Checklist {
  private static final String CLIENT_URLS = "clientURLs";
  private static final String PEER_URLS = "peerURLs";

  /** Machines of the same size report slightly different amounts of memory. */
  private static final double EQUAL_SHARE_MIN = 0.9;

  private Checklist() {}

  /**
   * Returns a note for each unmet point. A cluster that advertises only local URLs gets none.
   *
   * @param members the entries of the member list
   */
  static List<String> notes(List<Json> members, List<MemberReport> reports) {
    List<String> notes = new ArrayList<>();
    List<String> hosts = members.stream().flatMap(Checklist::peerHosts).toList();
    boolean hasRemoteClients =
        members.stream().flatMap(one -> remoteUrls(one, CLIENT_URLS)).findAny().isPresent();
    if (hosts.isEmpty() && !hasRemoteClients) {
      return notes;
    }
    addIfAny(
        notes,
        hosts.stream().filter(host -> Collections.frequency(hosts, host) > 1),
        "several members use the host",
        "give each member its own machine.");
    addIfAny(
        notes,
        withoutTls(members, PEER_URLS),
        "members connect without TLS to",
        "use https and --peer-client-cert-auth, or keep these ports in a private network.");
    addIfAny(
        notes,
        withoutTls(members, CLIENT_URLS),
        "clients connect without TLS to",
        "use https to protect values and passwords.");
    if (hasRemoteClients && figures(reports, Figure.AUTH_ENABLED).getMax() == 0) {
      notes.add(
          "authentication is off, so every client that can connect may read and write all keys:"
              + " enable it as docs/operate/users.md describes, unless client certificates keep"
              + " others out.");
    }
    addIfAny(
        notes,
        unequal(reports, Figure.KEY_BYTES_MAX),
        "the memory limit for keys is",
        "give all members the same heap.");
    addIfAny(
        notes,
        unequal(reports, Figure.QUOTA_BYTES),
        "the quota is",
        "give all members the same --quota-backend-bytes.");
    addIfAny(
        notes,
        reports.stream().filter(Checklist::fillsDiskFirst).map(MemberReport::title),
        "the quota allows more data than fits the free disk space of",
        "enlarge the disk as docs/operate/sizing.md describes, or lower --quota-backend-bytes.");
    return notes;
  }

  private static void addIfAny(
      List<String> notes, Stream<String> subjects, String problem, String remedy) {
    String list = subjects.distinct().sorted().collect(Collectors.joining(", "));
    if (!list.isEmpty()) {
      notes.add(problem + " " + TerminalText.of(Bytes.utf8(list)) + ": " + remedy);
    }
  }

  private static Stream<MemberUrl> remoteUrls(Json member, String field) {
    return member.at(field).texts().stream()
        .filter(url -> MemberUrl.problemOfList(url).isEmpty())
        .flatMap(url -> MemberUrl.parseList(url).stream())
        .filter(url -> !url.isLocal());
  }

  private static Stream<String> peerHosts(Json member) {
    return remoteUrls(member, PEER_URLS).map(MemberUrl::host).distinct();
  }

  private static Stream<String> withoutTls(List<Json> members, String field) {
    return members.stream()
        .flatMap(member -> remoteUrls(member, field))
        .filter(url -> !url.isHttps())
        .map(MemberUrl::toString);
  }

  private static LongSummaryStatistics figures(List<MemberReport> reports, Figure figure) {
    return reports.stream().flatMapToLong(one -> one.current(figure).stream()).summaryStatistics();
  }

  /** Describes the limit of each member, unless all have about the same. */
  private static Stream<String> unequal(List<MemberReport> reports, Figure limit) {
    LongSummaryStatistics limits = figures(reports, limit);
    if (limits.getMax() <= 0 || (double) limits.getMin() / limits.getMax() >= EQUAL_SHARE_MIN) {
      return Stream.empty();
    }
    return reports.stream()
        .flatMap(one ->
            one.current(limit).stream()
                .mapToObj(
                    bytes -> (bytes > 0 ? ByteSize.format(bytes) : "off") + " on " + one.title()));
  }

  private static boolean fillsDiskFirst(MemberReport member) {
    long allowed =
        member.current(Figure.QUOTA_BYTES).orElse(0) - member.current(Figure.DATA_BYTES).orElse(0);
    long free =
        member.current(Figure.DISK_FREE).orElse(Long.MAX_VALUE)
            - member.current(Figure.DISK_RESERVE).orElse(0);
    return allowed > Math.max(0, free);
  }
}
