package io.conclave.ctl.operator;

import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.ctl.connection.Json;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import io.conclave.diagnosis.RollingRestart;
import io.conclave.member.peer.Release;
import io.conclave.net.http.MemberUrl;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks those conditions of docs/upgrade.md that the members' reports show. */
final class UpgradeCheck {
  /**
   * A step for the members of the previous release.
   *
   * @param advice a sentence with a placeholder for the names of the affected members
   */
  private record Step(Predicate<MemberReport> affects, String advice) {
    Optional<String> note(List<MemberReport> outdated) {
      String names = MemberReport.titles(outdated, affects);
      return names.isEmpty() ? Optional.empty() : Optional.of(advice.formatted(names));
    }
  }

  private static final Step TOO_OLD =
      new Step(
          member -> new Release(member.version()).isTooOldForPeer(),
          "a member of this release does not start beside %s: upgrade all members to "
              + Release.OLDEST_PEER.name()
              + " first, or stop them all and start each with this release (docs/upgrade.md).");

  private final String target;
  private final List<Json> listed;
  private final BiFunction<MemberReport, String, Json> fetch;

  /**
   * @param target the version of this program
   * @param listed the entries of the member list
   * @param fetch gives a member's response at a path, or {@link Json#NONE}
   */
  UpgradeCheck(String target, List<Json> listed, BiFunction<MemberReport, String, Json> fetch) {
    this.target = target;
    this.listed = listed;
    this.fetch = fetch;
  }

  /**
   * Returns the notes for an upgrade. There are none if no member is older than this program or
   * holds its version.
   */
  List<String> notes(List<MemberReport> members) {
    Optional<String> tooOld = TOO_OLD.note(members);
    if (tooOld.isPresent()) {
      return List.of(tooOld.get());
    }
    List<MemberReport> outdated = members.stream().filter(this::isOutdated).toList();
    if (outdated.isEmpty() && members.stream().noneMatch(UpgradeCheck::isHeld)) {
      return List.of();
    }
    List<String> notes = new ArrayList<>();
    steps().forEach(step -> step.note(outdated).ifPresent(notes::add));
    if (outdated.isEmpty() && members.stream().allMatch(one -> one.version().equals(target))) {
      notes.add(
          "all members run %s: when you trust it, restart each without its hold, and take a backup."
              .formatted(target));
    }
    notes.add(RollingRestart.note(members));
    return List.copyOf(notes);
  }

  /**
   * A build keeps the number of the previous release until it is released itself, so a figure tells
   * it from 1.7.0. Only the member's own response counts, because 1.7.0 does not pass that figure
   * on.
   */
  private boolean isOutdated(MemberReport member) {
    return new Release(member.version()).isBefore(new Release(target))
        || (member.version().equals("1.7.0")
            && member.contact().responded()
            && member.lastKnown(Figure.LATEST_FORMAT).isEmpty());
  }

  private List<Step> steps() {
    return List.of(
        new Step(
            member -> true,
            "to upgrade to "
                + target
                + ", restart %s with that version, one member at a time (docs/upgrade.md)."),
        new Step(
            member -> true,
            "to keep the way back, restart %s with ETCD_HOLD_VERSION=true as well"
                + " (docs/upgrade.md)."),
        new Step(
            member -> ignoresCa(member, Figure.CLIENT_CA_UNENFORCED),
            "the upgrade enforces the trusted CA of %s for clients, and refuses those without a"
                + " certificate: give them certificates, remove --trusted-ca-file, or set"
                + " --conventions etcd2."),
        new Step(
            member -> hasTlsPeerUrl(member) && ignoresCa(member, Figure.PEER_CA_UNENFORCED),
            "the upgrade enforces the trusted CA of %s for peers: check that all members and"
                + " proxies have certificates that allow clientAuth, or set --conventions etcd2."),
        new Step(
            member -> hasTlsPeerUrl(member) && getsNewTlsRules(member),
            "after the upgrade, a peer that needs a certificate at %s is refused unless that"
                + " certificate names the address from which it connects: check each"
                + " subjectAltName, or set --peer-skip-client-san-verification"
                + " (docs/operate/tls.md)."),
        new Step(
            this::seemsToBeOnLoopback,
            "clients reach %s without TLS only on loopback, where the upgrade refuses HTTP requests"
                + " for foreign host names: if a proxy or an alias gives clients another name, list"
                + " all their names and addresses in --host-whitelist."),
        new Step(
            this::hasClientsOfV2,
            "clients use v2 at %s, and after the upgrade a client's compaction also ends v2's"
                + " earlier events: check that watchers read their keys again after error 401."));
  }

  private boolean ignoresCa(MemberReport member, Figure unenforced) {
    return isSet(member, unenforced)
        && member.current(Figure.CERTIFICATE_SECONDS).isPresent()
        && getsNewTlsRules(member);
  }

  /** Whether the member has etcd 2's TLS rules without asking for them, or does not say. */
  private boolean getsNewTlsRules(MemberReport member) {
    String conventions = fetch.apply(member, Diagnosis.PATH).at("conventions").text();
    return conventions.isEmpty()
        || conventions.startsWith(
            "etcd 2's conventions and TLS rules, because they are the default");
  }

  private boolean hasTlsPeerUrl(MemberReport member) {
    return urls(member, "peerURLs").anyMatch(MemberUrl::isHttps);
  }

  /** A member reports only the URLs that it advertises, and may listen on others. */
  private boolean seemsToBeOnLoopback(MemberReport member) {
    List<MemberUrl> plain =
        urls(member, "clientURLs").filter(url -> url.scheme().equals("http")).toList();
    return !plain.isEmpty() && plain.stream().allMatch(MemberUrl::isLocal);
  }

  private Stream<MemberUrl> urls(MemberReport member, String field) {
    return listed.stream()
        .filter(entry -> entry.at("id").text().equals(member.id()))
        .flatMap(entry -> MemberUrl.parseStored(entry.at(field).texts()).stream());
  }

  /** A member without v2 has no statistics of the store, and reports etcd 3.7. */
  private boolean hasClientsOfV2(MemberReport member) {
    return fetch.apply(member, "/v2/stats/store").at("watchers").number() > 0
        || (fetch.apply(member, Diagnosis.PATH).at("v2Directories").isTrue()
            && !fetch.apply(member, "/version").at("etcdserver").text().startsWith("3.7."));
  }

  private static boolean isHeld(MemberReport member) {
    return member.lastKnown(Figure.HOLDS_VERSION).orElse(0) > 0;
  }

  private static boolean isSet(MemberReport member, Figure figure) {
    return member.current(figure).orElse(0) > 0;
  }
}
