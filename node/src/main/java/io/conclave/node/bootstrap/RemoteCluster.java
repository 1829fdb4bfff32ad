package io.conclave.node.bootstrap;

import io.conclave.api.Probes;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.NoResponse;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Failover;
import io.conclave.json.JsonMappers;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * The id and members of a running cluster, as returned by {@code /members} on the peer port (spec
 * v2-cluster §13).
 *
 * @param clusterId the cluster id, unsigned
 */
public record RemoteCluster(long clusterId, List<Member> members) {
  private static final ObjectMapper JSON = JsonMappers.create();

  /** Maximum size of a response. A list of 64 members with 64 URLs each is smaller. */
  private static final int RESPONSE_BYTES_MAX = 4 << 20;

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;

  /** Maximum number of characters of an unparsable response that an error message quotes. */
  private static final int QUOTED_CHARS_MAX = 200;

  /**
   * A blocking HTTP client that queries members one after the other. It needs no running member.
   *
   * @param timeout the timeout for connecting and for each read
   * @param tls the TLS settings for https URLs
   * @param warnings receives a message for each URL that failed, with the reason
   */
  public record Client(Duration timeout, TlsSettings tls, Consumer<String> warnings) {
    private interface Reader<T> {
      T read(Response response) throws IOException;
    }

    /** Returns the member list from the first of {@code peerUrls} that responds. */
    public Optional<RemoteCluster> members(List<MemberUrl> peerUrls) {
      return first(peerUrls, "/members", "cluster response from ", RemoteCluster::parse);
    }

    /** Returns the peer URLs of all members, from the first of {@code clientUrls} that responds. */
    Optional<List<MemberUrl>> peerUrls(List<MemberUrl> clientUrls) {
      return first(clientUrls, "/v2/members", "members from ", RemoteCluster::listedPeerUrls);
    }

    /** Returns the cluster version that a member reports, which may be {@code not_decided}. */
    Optional<String> clusterVersion(List<MemberUrl> peerUrls) {
      return first(peerUrls, "/version", "the version of ", RemoteCluster::version);
    }

    /** Returns the body of the first response for {@code path}, whatever its status. */
    Optional<String> text(List<MemberUrl> peerUrls, String path) {
      return first(peerUrls, path, "a response from ", response -> response.body().utf8());
    }

    /** Returns the note that a member serves at {@code path}, or "" if it has none. */
    public Optional<String> note(List<MemberUrl> peerUrls, String path) {
      return first(
          peerUrls,
          path,
          path + " from ",
          response ->
              switch (response.status()) {
                case OK -> response.body().utf8();
                case NOT_FOUND -> "";
                default ->
                    throw new IOException("the response has the status " + response.status());
              });
    }

    /**
     * Returns whether a process responds at one of {@code peerUrls}, even if it is still starting.
     */
    boolean anyResponds(List<MemberUrl> peerUrls) {
      return first(peerUrls, Probes.LIVE, "a response from ", Response::status).isPresent();
    }

    private <T> Optional<T> first(
        List<MemberUrl> peerUrls, String path, String what, Reader<T> reader) {
      return new Failover<>(peerUrls, true).first(url -> fetch(url, path, what, reader));
    }

    private <T> T fetch(MemberUrl url, String path, String what, Reader<T> reader)
        throws NoResponse {
      try {
        var client = new ClusterClient(List.of(url), settings(List.of(url)));
        return reader.read(client.send(ClusterClient.Request.get(path)));
      } catch (IOException | StartRefused failed) {
        String why = (failed instanceof NoResponse ? "" : url + ": ") + failed.getMessage();
        warnings.accept("could not get " + what + why);
        throw NoResponse.unusable(why);
      }
    }

    /**
     * Returns the settings for a client of these URLs. Over https it presents this member's
     * certificate.
     */
    ClusterClient.Settings settings(List<MemberUrl> urls) throws StartRefused {
      Optional<SSLContext> context =
          urls.stream().anyMatch(MemberUrl::isHttps)
              ? Optional.of(tls.outgoingContext())
              : Optional.empty();
      return new ClusterClient.Settings(
          timeout, timeout, RESPONSE_BYTES_MAX, context, tls.policy(), Optional.empty());
    }
  }

  /**
   * One member of the remote cluster.
   *
   * @param name the member's name; empty if it has never run
   * @param clientUrls the member's client URLs; empty if it has never run
   */
  public record Member(MemberId id, String name, List<String> peerUrls, List<String> clientUrls) {
    private static Member of(JsonNode node) {
      return new Member(
          new MemberId(node.path("id").bigIntegerValue(BigInteger.ZERO).longValue()),
          node.path("name").asString(""),
          texts(node.path("peerURLs")),
          texts(node.path("clientURLs")));
    }

    /** Returns whether the member has ever served clients. */
    boolean hasRun() {
      return !clientUrls.isEmpty();
    }

    /** Formats the member as etcd's log does. */
    private String described() {
      return "&{ID:%s RaftAttributes:{PeerURLs:%s} Attributes:{Name:%s ClientURLs:%s}}"
          .formatted(id, words(peerUrls), name, words(clientUrls));
    }
  }

  public RemoteCluster {
    members = List.copyOf(members);
  }

  private static RemoteCluster parse(Response response) throws IOException {
    JsonNode list = json(response);
    if (list == null || !list.isArray()) {
      throw new IOException("could not unmarshal cluster response");
    }
    var members = new ArrayList<Member>();
    list.forEach(node -> members.add(Member.of(node)));
    try {
      String clusterId = response.headers().getOrDefault("x-etcd-cluster-id", "");
      return new RemoteCluster(Long.parseUnsignedLong(clusterId, 16), members);
    } catch (NumberFormatException e) {
      throw new IOException("could not parse the cluster ID from cluster res");
    }
  }

  /** Extracts the peer URLs of all members from a {@code /v2/members} response. */
  private static List<MemberUrl> listedPeerUrls(Response response) throws IOException {
    var urls = new ArrayList<String>();
    json(response).path("members").forEach(member -> urls.addAll(texts(member.path("peerURLs"))));
    List<MemberUrl> valid = MemberUrl.parseReachable(urls);
    if (valid.isEmpty()) {
      throw new IOException(MemberUrl.problemOf(urls).orElseThrow());
    }
    return valid;
  }

  private static String version(Response response) throws IOException {
    return response.status() == NOT_FOUND
        ? "2.0.0" // this version had no /version path
        : json(response).path("etcdcluster").asString("");
  }

  /**
   * Parses the body. A server that is not a member, or expects https, responds in plain text, which
   * the exception quotes.
   */
  private static JsonNode json(Response response) throws IOException {
    try {
      return JSON.readTree(response.body().toArray());
    } catch (JacksonException text) {
      String body = response.body().utf8().strip();
      throw new IOException(
          "the response is not JSON: "
              + body.substring(0, Math.min(body.length(), QUOTED_CHARS_MAX)));
    }
  }

  /** Returns whether the cluster has committed an entry, since a member has published itself. */
  boolean hasFormed() {
    return members.stream().anyMatch(Member::hasRun);
  }

  /** Returns the peer URLs of the members that have a valid one. */
  PeerUrls peerUrls() {
    var byMember = new TreeMap<MemberId, List<String>>();
    members.stream()
        .filter(member -> !MemberUrl.parseReachable(member.peerUrls()).isEmpty())
        .forEach(member -> byMember.put(member.id(), member.peerUrls()));
    return new PeerUrls(byMember);
  }

  Optional<Member> member(MemberId id) {
    return members.stream().filter(member -> member.id().equals(id)).findFirst();
  }

  /** Returns the member that has these peer URLs. */
  Optional<Member> memberAt(List<MemberUrl> peerUrls) {
    return members.stream()
        .filter(member -> Bootstrap.sameUrls(peerUrls, MemberUrl.parseReachable(member.peerUrls())))
        .findFirst();
  }

  /** Formats the cluster as etcd 2.3.8 does. */
  @Override
  public String toString() {
    return "{ClusterID:%s Members:[%s] RemovedMemberIDs:[]}"
        .formatted(
            Long.toHexString(clusterId),
            members.stream().map(Member::described).collect(Collectors.joining(" ")));
  }

  private static List<String> texts(JsonNode array) {
    var texts = new ArrayList<String>();
    array.forEach(text -> texts.add(text.asString("")));
    return texts;
  }

  private static String words(List<String> urls) {
    return "[" + String.join(" ", urls) + "]";
  }
}
