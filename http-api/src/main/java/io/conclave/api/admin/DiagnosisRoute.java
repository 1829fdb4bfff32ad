package io.conclave.api.admin;

import io.conclave.api.LocalReports;
import io.conclave.api.MemberGateways;
import io.conclave.auth.AnonymousAccess;
import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.conclave.base.Headway;
import io.conclave.cluster.ClientSummary;
import io.conclave.cluster.KnownStatus;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.cluster.StatusBoard;
import io.conclave.diagnosis.AccessWarning;
import io.conclave.diagnosis.ClusterClients;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.FullPrefixes;
import io.conclave.diagnosis.Margin;
import io.conclave.diagnosis.MemberReport;
import io.conclave.diagnosis.SpareDisks;
import io.conclave.json.JsonDocument;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberView;
import io.conclave.member.peer.Fitness;
import io.conclave.metrics.Metrics;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.DiskState;
import io.conclave.raft.core.MemberId;
import io.conclave.settings.v3.V3Settings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import tools.jackson.core.JsonGenerator;

/**
 * Serves {@code GET /v2/stats/cluster}: the {@link Diagnosis} of the cluster, and the status of
 * each member from the {@link StatusBoard}. It sends no request to another member.
 *
 * <p>That path needs no password, so it names no client or prefix while authentication is on. Root
 * gets these, and the table of clients, at {@code GET /admin/cluster}.
 */
public final class DiagnosisRoute {
  private static final long VALID_NANOS = Duration.ofMillis(250).toNanos();

  private static final List<HttpHeader> NO_STORE =
      List.of(RawHeader.create("Cache-Control", "no-store"));
  private static final int TOP_LEVEL_KEYS_MAX = 100_000;

  private final MemberGateways gateways;
  private final V3Settings settings;
  private final Metrics.Value ignoredFlags;

  private final Document forAnybody = new Document(false);
  private final Document forRoot = new Document(true);

  public DiagnosisRoute(MemberGateways gateways, V3Settings settings, Metrics metrics) {
    this.ignoredFlags = metrics.ignoredFlags;
    this.settings = settings;
    this.gateways = gateways;
    registerMetrics(metrics);
  }

  /** Exports the judgement of the disks and voters, so that alerts agree with the diagnosis. */
  private void registerMetrics(Metrics metrics) {
    metrics.diskSlow.read(() -> ownStatus().isDiskSlow() ? 1 : 0);
    metrics.diskHung.read(() -> ownStatus().disk() == DiskState.HUNG ? 1 : 0);
    metrics.spareDisks.read(() -> new SpareDisks(LocalReports.of(gateways)).count());
    metrics.spareVoters.read(() -> Margin.mayFail(LocalReports.of(gateways)));
  }

  private MemberStatus ownStatus() {
    return gateways.statuses().of(self()).orElseThrow().status();
  }

  public CompletionStage<HttpResponse> respond() {
    return forAnybody.json().thenApply(json -> Responses.json(json, List.of()));
  }

  /** The caller must have checked that the request comes from root. */
  public CompletionStage<HttpResponse> respondToRoot() {
    return forRoot.json().thenApply(json -> Responses.json(json, NO_STORE));
  }

  /**
   * The diagnosis as JSON. Requests in quick succession share one result, unless the users have
   * changed: {@code auth enable} asks for its own effect.
   */
  private final class Document {
    private final boolean isForRoot;
    private CompletableFuture<Bytes> newest = new CompletableFuture<>();
    private AuthState authOfNewest = AuthState.NONE;
    private long validUntil = System.nanoTime();

    Document(boolean isForRoot) {
      this.isForRoot = isForRoot;
    }

    synchronized CompletionStage<Bytes> json() {
      AuthState auth = gateways.published().tree().get().auth();
      if (System.nanoTime() - validUntil >= 0 || auth != authOfNewest) {
        authOfNewest = auth;
        // Measuring the local status makes system calls, which must not block an event loop.
        newest =
            CompletableFuture.supplyAsync(
                () -> JsonDocument.of(json -> writeCluster(json, isForRoot)),
                Thread::startVirtualThread);
        validUntil = System.nanoTime() + VALID_NANOS;
      }
      return newest;
    }
  }

  private void writeCluster(JsonGenerator json, boolean isForRoot) {
    MemberView view = gateways.published().view().get();
    KeySpace tree = gateways.published().tree().get();
    List<ClusterMember> members = tree.members();
    Optional<String> anonymousAccess = AnonymousAccess.warning(tree.auth());
    // A member that has not caught up may not know that authentication is on.
    boolean mayName =
        isForRoot || gateways.published().caughtUp().isDone() && !tree.auth().isEnabled();
    List<MemberReport> reports =
        LocalReports.of(
            gateways,
            tree,
            id -> statusWithClients(id).map(known -> mayName ? known : known.anonymous()));
    long now = gateways.published().now().get().at(System.nanoTime()).clusterTime();
    List<String> prefixFindings = FullPrefixes.findings(tree, now, mayName);
    Diagnosis diagnosis = Diagnosis.of(reports).with(List.of(), prefixFindings);
    json.writeStringProperty("state", diagnosis.stateName());
    json.writeStringProperty("headline", diagnosis.headline());
    JsonDocument.writeStrings(json, "findings", diagnosis.findings());
    JsonDocument.writeStrings(json, "notes", diagnosis.notes());
    JsonDocument.writeStrings(json, Diagnosis.PREFIX_FINDINGS, prefixFindings);
    if (isForRoot) {
      ClusterClients.of(reports).writeTo(json);
    }
    if (anonymousAccess.isPresent()) {
      json.writeStringProperty(AccessWarning.FIELD, anonymousAccess.get());
    }
    json.writeStringProperty("conventions", settings.conventionsNote());
    JsonDocument.writeStrings(json, "ignoredFlags", ignoredFlags.labels());
    json.writeBooleanProperty("v2Directories", tree.hasDirectoryOfV2(TOP_LEVEL_KEYS_MAX));
    json.writeStringProperty("self", view.self().toString());
    json.writeNumberProperty("term", view.term());
    json.writeArrayPropertyStart("members");
    for (int i = 0; i < members.size(); i++) {
      json.writeStartObject();
      writeMember(json, reports.get(i), reports, view.leader());
      if (tree.membership().isStandby(members.get(i).id())) {
        json.writeBooleanProperty("isStandby", true);
      }
      JsonDocument.writeStrings(json, "clientURLs", members.get(i).clientUrls());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private MemberId self() {
    return gateways.published().view().get().self();
  }

  private Optional<KnownStatus> statusWithClients(MemberId member) {
    return member.equals(self())
        ? Optional.of(new KnownStatus(gateways.statuses().measureOwn(), Duration.ZERO))
        : gateways.statuses().of(member);
  }

  private static void writeLinks(JsonGenerator json, Map<String, Fitness.Link> links) {
    json.writeObjectPropertyStart("links");
    for (var link : links.entrySet()) {
      json.writeObjectPropertyStart(link.getKey());
      json.writeStringProperty("quality", link.getValue().quality().text());
      if (link.getValue().isInterrupted()) {
        json.writeBooleanProperty("isInterrupted", true);
      }
      json.writeStringProperty("error", link.getValue().error());
      json.writeNumberProperty("roundTripMicros", link.getValue().roundTripMicros());
      json.writeEndObject();
    }
    json.writeEndObject();
  }

  private static void writeMember(
      JsonGenerator json, MemberReport member, List<MemberReport> all, MemberId leader) {
    json.writeStringProperty("id", member.id());
    json.writeStringProperty("name", member.name());
    json.writeStringProperty("role", role(member, leader));
    if (member.isLearner()) {
      json.writeBooleanProperty("isLearner", true);
    }
    if (member.isStuck()) {
      json.writeBooleanProperty("isStuck", true);
    }
    if (Margin.impaired(all).contains(member)) {
      json.writeBooleanProperty("isImpaired", true);
    }
    if (!member.links().isEmpty()) {
      writeLinks(json, member.links());
    }
    json.writeStringProperty("version", member.version());
    if (member.disk().isFaulty()) {
      json.writeStringProperty("diskFault", member.disk().text());
    }
    writeIfKnown(json, "behind", Diagnosis.lag(member, all));
    writeIfKnown(json, "behindSeconds", member.behindSeconds());
    writeIfKnown(json, "diskFree", member.lastKnown(Figure.DISK_FREE));
    writeIfKnown(json, "memory", member.lastKnown(Figure.MEMORY));
    if (member.status().isPresent()) {
      json.writeObjectPropertyStart("status");
      writeStatus(json, member.status().get());
      json.writeEndObject();
    }
  }

  private static String role(MemberReport member, MemberId leader) {
    if (!member.isStarted()) {
      return "never started";
    }
    if (!member.runs()) {
      return "silent";
    }
    if (member.id().equals(leader.toString())) {
      return "leader";
    }
    return member.isLearner() ? "learner" : "follower";
  }

  private static void writeStatus(JsonGenerator json, KnownStatus known) {
    MemberStatus status = known.status();
    json.writeNumberProperty("ageMillis", known.age().toMillis());
    json.writeStringProperty("role", status.role().text());
    for (Figure figure : Figure.values()) {
      writeIfKnown(json, figure.key(), status.get(figure));
    }
    if (status.clients().isPresent()) {
      writeClients(json, status.clients().get());
    }
    json.writeObjectPropertyStart("transfers");
    for (Map.Entry<MemberId, Headway> transfer : status.transfers().entrySet()) {
      json.writeObjectPropertyStart(transfer.getKey().toString());
      json.writeNumberProperty("doneBytes", transfer.getValue().doneBytes());
      json.writeNumberProperty("totalBytes", transfer.getValue().totalBytes());
      json.writeNumberProperty("secondsLeft", transfer.getValue().secondsLeft());
      json.writeEndObject();
    }
    json.writeEndObject();
    json.writeObjectPropertyStart("peerLag");
    for (Map.Entry<MemberId, Long> lag : status.peerLag().entrySet()) {
      json.writeNumberProperty(lag.getKey().toString(), lag.getValue());
    }
    json.writeEndObject();
  }

  private static void writeClients(JsonGenerator json, ClientSummary clients) {
    json.writeNumberProperty("clientCount", clients.count());
    json.writeArrayPropertyStart("nearLimits");
    for (ClientSummary.NearLimit near : clients.nearLimits()) {
      json.writeStartObject();
      json.writeStringProperty("limit", near.limit());
      json.writeStringProperty("client", near.client());
      json.writeNumberProperty("heldPercent", near.heldPercent());
      json.writeNumberProperty("usedPercent", near.usedPercent());
      json.writeBooleanProperty("wasRefused", near.wasRefused());
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void writeIfKnown(JsonGenerator json, String name, OptionalLong value) {
    if (value.isPresent()) {
      json.writeNumberProperty(name, value.getAsLong());
    }
  }
}
