package io.conclave.node.autojoin;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.recovery.Admissions.Candidate;
import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinReport.Empty;
import io.conclave.member.recovery.JoinReport.Running;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.http.Responses;
import io.conclave.node.bootstrap.RemoteCluster;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.raft.core.Membership;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Encodes and fetches the reports at {@value #PATH} of the peer URLs. A request changes nothing. It
 * may carry a challenge, which an empty process signs with the shared secret.
 */
final class JoinProtocol {
  static final String PATH = "/auto-join";
  static final String CHALLENGE = "challenge=";

  /** Ends each challenge. Without it, release 1.7.0 takes a byte order mark as part of the key. */
  static final String ACCEPTS_TEXT = "-text";

  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final String MAC = "HmacSHA256";
  private static final ObjectMapper JSON =
      JsonMappers.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
          .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .changeDefaultVisibility(checker -> checker.withIsGetterVisibility(Visibility.NONE))
          .build();

  private final NodeSettings settings;

  record Signed(JoinReport report, String signature) {}

  JoinProtocol(NodeSettings settings) {
    this.settings = settings;
  }

  /** Returns the digest of the flags on which all founders must agree. */
  String plan() {
    String flags =
        settings.initialCluster()
            + " "
            + settings.clusterToken()
            + " "
            + settings.restoreFrom().isPresent();
    return UUID.nameUUIDFromBytes(Bytes.utf8(flags).toArray()).toString();
  }

  static HttpResponse response(Running report) {
    return json(Map.of("running", report));
  }

  static HttpResponse response(JoinReport.Refused report) {
    return json(Map.of("refused", report));
  }

  HttpResponse response(Empty report, String query) {
    return json(Map.of("empty", report, "signature", sign(report, query).orElse("")));
  }

  private static HttpResponse json(Map<String, Object> fields) {
    return Responses.of(200, Responses.JSON, JSON.valueToTree(fields).toString());
  }

  /** Asks the other initial members, and then the further members that these know. */
  Map<String, JoinReport> survey() {
    Map<String, List<String>> initial = settings.initialCluster().texts();
    Map<String, List<String>> others = new TreeMap<>(initial);
    others.remove(settings.name());
    Map<String, JoinReport> reports = askAll(others);
    Map<String, List<String>> further = new TreeMap<>();
    for (JoinReport report : reports.values()) {
      if (report instanceof Running peer) {
        peer.members().stream()
            .limit(Membership.MEMBERS_MAX)
            .filter(member -> !initial.containsValue(member.peerUrls()))
            .forEach(member -> further.put("member " + member.id(), member.peerUrls()));
      }
    }
    reports.putAll(askAll(further));
    if (reports.values().stream().noneMatch(one -> one instanceof Running peer && peer.leads())) {
      // The members that were added after this one may be the only ones left.
      Map<String, List<String>> former = new TreeMap<>();
      JoinDirectory.formerPeers(settings).stream()
          .filter(urls -> !initial.containsValue(urls) && !further.containsValue(urls))
          .forEach(urls -> former.put(String.join(",", urls), urls));
      Map<String, JoinReport> found = askAll(former);
      found.values().removeIf(report -> !(report instanceof Running));
      reports.putAll(found);
    }
    return reports;
  }

  Map<String, JoinReport> askAll(Map<String, List<String>> urlsByName) {
    Map<String, JoinReport> reports = new TreeMap<>();
    inParallel(
            urlsByName.entrySet(),
            peer -> Map.entry(peer.getKey(), ask(peer.getValue()).from(peer.getValue())))
        .forEach(report -> reports.put(report.getKey(), report.getValue()));
    return reports;
  }

  JoinReport ask(List<String> peerUrls) {
    return fetch(peerUrls, PATH).report();
  }

  /** Implements {@link Admissions.Port#challenge}. */
  List<Candidate> challenge(
      List<List<String>> peerUrls, BiConsumer<List<String>, JoinReport> found) {
    return inParallel(peerUrls, urls -> challengeOne(urls, found)).stream()
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<Candidate> challengeOne(
      List<String> urls, BiConsumer<List<String>, JoinReport> found) {
    String query = CHALLENGE + UUID.randomUUID() + ACCEPTS_TEXT;
    Signed response = fetch(urls, PATH + "?" + query);
    found.accept(urls, response.report().from(urls));
    if (!(response.report().from(urls) instanceof Empty process) || process.ticket().isNone()) {
      return Optional.empty();
    }
    byte[] given = Bytes.utf8(response.signature()).toArray();
    boolean proven =
        hasSecret()
            ? sign(process, query)
                .filter(own -> MessageDigest.isEqual(Bytes.utf8(own).toArray(), given))
                .isPresent()
            : settings.peerTls().verifiesWithCa()
                && MemberUrl.parseReachable(urls).stream().allMatch(MemberUrl::isHttps);
    return Optional.of(new Candidate(process, proven));
  }

  boolean hasSecret() {
    return settings.autoJoin().orElseThrow().secretFile().isPresent();
  }

  /** Returns empty without a secret, and while its file is unusable. */
  private Optional<String> sign(Empty process, String query) {
    try {
      Optional<Bytes> secret = settings.autoJoin().orElseThrow().secret();
      if (secret.isEmpty()) {
        return Optional.empty();
      }
      Mac mac = Mac.getInstance(MAC);
      mac.init(new SecretKeySpec(secret.get().toArray(), MAC));
      String text =
          String.join(
              "\n",
              process.ticket().toString(),
              String.join(",", process.peerUrls()),
              query,
              process.name());
      return Optional.of(HexFormat.of().formatHex(mac.doFinal(Bytes.utf8(text).toArray())));
    } catch (StartRefused unusable) {
      return Optional.empty();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + MAC, e);
    }
  }

  private Signed fetch(List<String> peerUrls, String target) {
    List<MemberUrl> urls = MemberUrl.parseReachable(peerUrls);
    if (urls.isEmpty()) {
      return unknown(MemberUrl.problemOf(peerUrls).orElseThrow());
    }
    List<String> problems = new ArrayList<>();
    var client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), problems::add);
    return client
        .note(urls, target)
        .flatMap(body ->
            body.isEmpty()
                ? client.members(urls).map(JoinProtocol::manual)
                : Optional.of(decode(body)))
        .orElseGet(() -> unknown(String.join(", ", problems)));
  }

  private static Signed manual(RemoteCluster cluster) {
    return new Signed(
        new JoinReport.Manual(
            cluster.members().stream()
                .map(one ->
                    new ClusterMember(one.id(), one.name(), one.peerUrls(), one.clientUrls()))
                .toList()),
        "");
  }

  static Signed decode(String body) {
    Signed foreign = unknown("another program listens at its peer URL");
    try {
      JsonNode json = JSON.readTree(body);
      if (json.hasNonNull("running")) {
        return new Signed(JSON.treeToValue(json.get("running"), Running.class), "");
      }
      if (json.hasNonNull("refused")) {
        return new Signed(JSON.treeToValue(json.get("refused"), JoinReport.Refused.class), "");
      }
      return json.hasNonNull("empty")
          ? new Signed(
              JSON.treeToValue(json.get("empty"), Empty.class), json.path("signature").asString(""))
          : foreign;
    } catch (JacksonException malformed) {
      return foreign;
    }
  }

  private static Signed unknown(String reason) {
    return new Signed(new JoinReport.Unknown(reason), "");
  }

  /**
   * Uses platform threads, because a slow name lookup would occupy the carrier of a virtual one.
   */
  private static <T, R> List<R> inParallel(Collection<T> items, Function<T, R> request) {
    List<CompletableFuture<R>> pending =
        items.stream()
            .map(item ->
                CompletableFuture.supplyAsync(
                    () -> request.apply(item),
                    Thread.ofPlatform().name("auto-join-request").daemon()::start))
            .toList();
    return pending.stream().map(CompletableFuture::join).toList();
  }
}
