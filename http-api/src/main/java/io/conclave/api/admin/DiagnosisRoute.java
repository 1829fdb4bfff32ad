package io.conclave.api.admin;

import io.conclave.api.MemberGateways;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Diagnosis;
import io.conclave.client.MemberReport;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberView;
import io.conclave.net.http.JsonBytes;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.Responses;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.util.ByteString;

/**
 * Serves {@code GET /v2/stats/cluster}: the {@link Diagnosis} of the cluster and its members, as
 * this member sees them. It fetches the metrics of the reachable members at most once a second.
 */
public final class DiagnosisRoute {
  private static final long VALID_NANOS = Duration.ofSeconds(1).toNanos();
  private static final Executor FETCH_EXECUTOR = task -> Thread.ofVirtual().start(task);

  private final MemberGateways gateways;
  private final Peers peers;
  private final MetricsRoutes metrics;

  private CompletableFuture<ByteString> newest = new CompletableFuture<>();
  private long validUntil = System.nanoTime();

  public DiagnosisRoute(MemberGateways gateways, Peers peers, MetricsRoutes metrics) {
    this.gateways = gateways;
    this.peers = peers;
    this.metrics = metrics;
  }

  public CompletionStage<HttpResponse> handle(HttpRequest request) {
    return Responses.onlyGet(
        request, () -> diagnosis().thenApply(json -> Responses.of(200, Responses.JSON, json)));
  }

  /** Returns the diagnosis as JSON. Requests within the same second share one result. */
  private synchronized CompletionStage<ByteString> diagnosis() {
    long now = System.nanoTime();
    if (now - validUntil >= 0) {
      validUntil = now + VALID_NANOS;
      NavigableSet<MemberId> reachable = gateways.published().reachable().get();
      List<CompletableFuture<MemberReport>> reports = new ArrayList<>();
      for (ClusterMember member : gateways.published().tree().get().members()) {
        reports.add(report(member, reachable));
      }
      newest =
          CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
              .thenApply(
                  _ -> json(reports.stream().map(CompletableFuture::join).toList(), reachable));
    }
    return newest;
  }

  private CompletableFuture<MemberReport> report(
      ClusterMember member, NavigableSet<MemberId> reachable) {
    String id = member.id().toString();
    if (member.id().equals(gateways.published().view().get().self())) {
      return metrics
          .scrape()
          .thenApply(text -> MemberReport.of(id, gateways.name(), text.utf8String()))
          .toCompletableFuture();
    }
    return reachable.contains(member.id())
        ? CompletableFuture.supplyAsync(() -> fetchReport(member), FETCH_EXECUTOR)
        : CompletableFuture.completedFuture(MemberReport.unreachable(id, member.name(), List.of()));
  }

  /**
   * Fetches a member's metrics from its peer URLs. The report is empty if the member runs an older
   * version, or is too slow this time.
   */
  private MemberReport fetchReport(ClusterMember member) {
    String id = member.id().toString();
    for (MemberUrl url : MemberUrl.parse(member.peerUrls())) {
      try {
        Response response = peers.at(url).send(ClusterClient.Request.get("/metrics"));
        if (response.status() == 200) {
          return MemberReport.of(id, member.name(), List.of(), url.toString(), response);
        }
      } catch (IOException silent) {
        // Try the next URL.
      }
    }
    return MemberReport.unreachable(id, member.name(), List.of());
  }

  private ByteString json(List<MemberReport> members, Set<MemberId> reachable) {
    Set<String> running = reachable.stream().map(MemberId::toString).collect(Collectors.toSet());
    Diagnosis diagnosis = Diagnosis.of(members, running);
    MemberView view = gateways.published().view().get();
    KeySpace tree = gateways.published().tree().get();
    JsonBytes json = new JsonBytes(2048);
    json.raw("{\"state\":").string(diagnosis.stateName());
    json.raw(",\"headline\":").string(diagnosis.headline());
    json.raw(",\"findings\":[");
    texts(diagnosis.findings(), json);
    json.raw("],\"self\":").string(view.self().toString());
    json.raw(",\"term\":").number(view.term());
    // Reported here because listings omit hidden keys, and a GET of a missing key counts as a
    // failed read.
    json.raw(",\"hiddenLocks\":").raw(String.valueOf(hasHiddenLocks(tree)));
    json.raw(",\"members\":[");
    String comma = "";
    for (MemberReport member : members) {
      json.raw(comma);
      member(member, members, running, json);
      comma = ",";
    }
    return json.raw("]}").toByteString();
  }

  private static boolean hasHiddenLocks(KeySpace tree) {
    return tree.get(KeyPath.of("/_locks"), false, true, 0) instanceof Lookup.Found;
  }

  private void member(
      MemberReport member, List<MemberReport> members, Set<String> running, JsonBytes json) {
    MemberView view = gateways.published().view().get();
    boolean leads = member.id().equals(view.leader().toString());
    String role =
        !member.isStarted()
            ? "never started"
            : !running.contains(member.id()) ? "silent" : leads ? "leader" : "follower";
    json.raw("{\"id\":").string(member.id()).raw(",\"name\":").string(member.name());
    json.raw(",\"role\":").string(role).raw(",\"version\":").string(member.version());
    if (member.applied().isPresent()) {
      json.raw(",\"behind\":").number((long) Diagnosis.lag(member, members));
    }
    number("diskFree", member.metric("etcd_disk_free_bytes"), json);
    number("memory", member.metric("process_resident_memory_bytes"), json);
    json.raw(",\"clientURLs\":[");
    gateways.published().tree().get().members().stream()
        .filter(one -> one.id().toString().equals(member.id()))
        .forEach(one -> texts(one.clientUrls(), json));
    json.raw("]}");
  }

  private static void number(String name, OptionalDouble value, JsonBytes json) {
    if (value.isPresent()) {
      json.raw(",\"").raw(name).raw("\":").number((long) value.getAsDouble());
    }
  }

  private static void texts(List<String> texts, JsonBytes json) {
    String comma = "";
    for (String text : texts) {
      json.raw(comma).string(text);
      comma = ",";
    }
  }

  /** Creates clients for the peer URLs of other members, using this member's certificate. */
  @FunctionalInterface
  public interface Peers {
    /**
     * @throws IOException if this member has no usable certificate
     */
    ClusterClient at(MemberUrl url) throws IOException;
  }
}
