package io.conclave.node.bootstrap;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.client.Exchange;
import io.conclave.client.HttpProxy;
import io.conclave.json.JsonMappers;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Client of etcd's discovery protocol, by which the founders of a new cluster find each other. Each
 * writes its name and peer URLs to a key directory in a running cluster (the discovery service),
 * and waits until {@code _config/size} members have registered (spec v2-cluster §14). {@link
 * #newToken} creates the directory. Any cluster with the v2 API can be the service.
 */
public final class Discovery {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final String REGISTRY = "/v2/keys/_etcd/registry/";
  private static final String PLAIN = "quorum=false&recursive=false&sorted=false";
  private static final String FORM = "application/x-www-form-urlencoded";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);
  private static final int RESPONSE_BYTES_MAX = 4 << 20;
  private static final int TOKEN_BYTES = 16;
  private static final int HOPS_MAX = 10;
  private static final int KEY_NOT_FOUND = 100;
  private static final int KEY_EXISTS = 105;
  private static final int EVENTS_CLEARED = 401;

  private final String url;
  private final Optional<HttpProxy> proxy;
  private final Consumer<String> log;

  /** URL path of the discovery directory. It changes if the service redirects. */
  private String directory;

  private ClusterClient service;

  /** Thrown when the cluster's size was reached before this member registered. */
  public static final class ClusterIsFull extends Exception {
    private static final long serialVersionUID = 1L;

    private ClusterIsFull() {
      super("discovery: cluster is full");
    }
  }

  /** An error response from the discovery service that a retry would not fix. */
  private static final class Refusal extends IOException {
    private static final long serialVersionUID = 1L;

    private final int code;

    Refusal(int code, String message) {
      super(message);
      this.code = code;
    }
  }

  /**
   * One member's entry in the discovery directory.
   *
   * @param urls comma-separated {@code name=url} pairs
   */
  private record Registration(String id, String urls, long createdIndex) {
    static Registration of(JsonNode node) {
      String key = node.path("key").asString("");
      return new Registration(
          key.substring(key.lastIndexOf('/') + 1),
          node.path("value").asString(""),
          node.path("createdIndex").asLong(0));
    }

    String name() {
      return urls.substring(0, Math.max(0, urls.indexOf('=')));
    }
  }

  /**
   * The contents of the discovery directory.
   *
   * @param registered the entries, in order of registration
   * @param index the service's store index at the time of the listing
   */
  private record Listing(int size, List<Registration> registered, long index) {}

  private Discovery(String url, Optional<HttpProxy> proxy, Consumer<String> log)
      throws StartRefused {
    this.url = url;
    this.proxy = proxy;
    this.log = log;
    useUrl(url);
  }

  private void useUrl(String location) throws StartRefused {
    ServiceUrl parsed = ServiceUrl.parse(location, "--discovery");
    if (parsed.path().isEmpty()) {
      throw StartRefused.because("--discovery: there is no token in %s", location);
    }
    var settings =
        new ClusterClient.Settings(
            TIMEOUT, TIMEOUT, RESPONSE_BYTES_MAX, Optional.empty(), parsed.credentials());
    directory = parsed.path();
    service = new ClusterClient(List.of(parsed.endpoint()), settings, proxy);
  }

  /**
   * Creates a client for one discovery directory.
   *
   * @param url the URL of the directory
   * @param proxy the HTTP proxy to connect through; empty for none
   * @param log receives progress messages for the operator
   * @throws StartRefused if {@code url} or {@code proxy} is not a usable URL
   */
  public static Discovery at(String url, String proxy, Consumer<String> log) throws StartRefused {
    Optional<HttpProxy> through = Optional.empty();
    if (!proxy.isEmpty()) {
      boolean isUrl = proxy.matches("(?i)https?://.*");
      ServiceUrl first = ServiceUrl.parse(isUrl ? proxy : "http://" + proxy, "--discovery-proxy");
      through = Optional.of(new HttpProxy(first.endpoint(), first.credentials()));
    }
    return new Discovery(url, through, log);
  }

  /**
   * Creates the discovery directory for a new cluster.
   *
   * @param cluster the running cluster that acts as the discovery service
   * @param size the size of the new cluster, 1 to {@value Membership#MEMBERS_MAX}
   * @return the URL to pass to the new members as {@code --discovery}
   */
  public static String newToken(ClusterClient cluster, int size) throws IOException {
    byte[] random = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(random);
    String directory = REGISTRY + HexFormat.of().formatHex(random);
    Response response = cluster.send(put(directory + "/_config/size", "" + size));
    node(response);
    return response.endpoint() + directory;
  }

  /**
   * Registers this founder and waits for the others, without a time limit. An interrupted start can
   * resume with the same name and URLs.
   *
   * @param urls this member's peer URLs
   * @param marker a marker file that distinguishes an interrupted start from a lost data directory
   * @return all founders, in the format of {@code --initial-cluster}
   * @throws ClusterIsFull if enough other members have already registered
   * @throws StartRefused if the service returns an error that a retry would not fix
   */
  public String registerAndAwait(MemberId self, String name, List<MemberUrl> urls, Path marker)
      throws ClusterIsFull, StartRefused {
    List<String> pairs = urls.stream().map(peerUrl -> name + "=" + peerUrl).toList();
    Registration own = new Registration(self.toString(), String.join(",", pairs), 0);
    return withRetries(() -> {
      Listing before = list();
      refuseIfFull(before, own);
      writeMarker(before, own, marker);
      register(own);
      Listing listing = list();
      refuseIfFull(listing, own);
      return await(listing);
    });
  }

  /**
   * Checks that this member could still register with {@link #registerAndAwait}, without
   * registering it.
   *
   * @throws ClusterIsFull if enough other members have already registered
   */
  public void checkNotFull(MemberId self) throws ClusterIsFull, StartRefused {
    Registration own = new Registration(self.toString(), "", 0);
    withRetries(() -> {
      refuseIfFull(list(), own);
      return "";
    });
  }

  /** Waits until all founders have registered, and returns them. Used by a proxy. */
  public String members() throws StartRefused {
    try {
      return withRetries(() -> await(list()));
    } catch (ClusterIsFull impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Returns the cluster token of a discovery URL, which is its path. All founders need the same
   * token, but each may reach the service by a different host name.
   */
  static String token(String url) {
    return URI.create(url).getRawPath().replaceFirst("/+$", "");
  }

  private interface Attempt {
    String run() throws IOException, ClusterIsFull, StartRefused;
  }

  /**
   * Runs the attempt, and retries after 2, 4, 8 seconds and so on while the service is unreachable.
   */
  private String withRetries(Attempt attempt) throws ClusterIsFull, StartRefused {
    Duration pause = Duration.ofSeconds(2);
    while (true) {
      try {
        return attempt.run();
      } catch (Refusal refusal) {
        throw StartRefused.because("%s", refusal.getMessage());
      } catch (IOException unreachable) {
        log.accept(
            "discovery: %s; next try in %d s"
                .formatted(unreachable.getMessage(), pause.toSeconds()));
      }
      try {
        Thread.sleep(pause);
      } catch (InterruptedException stopped) {
        Thread.currentThread().interrupt();
        throw StartRefused.because("discovery: interrupted");
      }
      pause = pause.multipliedBy(2);
      pause = pause.compareTo(LONGEST_PAUSE) > 0 ? LONGEST_PAUSE : pause;
    }
  }

  private Listing list() throws IOException, StartRefused {
    String size = node(getFollowingRedirects("/_config/size")).path("value").asString("");
    if (!size.matches("[1-9]\\d?") || Integer.parseInt(size) > Membership.MEMBERS_MAX) {
      throw new Refusal(0, "discovery: size key is bad");
    }
    Response response = get("?" + PLAIN);
    List<Registration> registered = new ArrayList<>();
    for (JsonNode node : node(response).path("nodes")) {
      Registration one = Registration.of(node);
      if (!one.id().equals("_config") && !one.urls().isEmpty()) {
        registered.add(one);
      }
    }
    registered.sort(Comparator.comparingLong(Registration::createdIndex));
    String index = response.headers().getOrDefault("x-etcd-index", "0");
    return new Listing(Integer.parseInt(size), registered, Long.parseLong(index));
  }

  private static void refuseIfFull(Listing listing, Registration own) throws ClusterIsFull {
    List<Registration> founders = listing.registered().stream().limit(listing.size()).toList();
    boolean isFounder = founders.stream().anyMatch(founder -> founder.id().equals(own.id()));
    if (!isFounder && founders.size() == listing.size()) {
      throw new ClusterIsFull();
    }
  }

  /**
   * Writes the marker file, or refuses the start if this member is already registered without one.
   * Founding the cluster again without the member's data would lose acknowledged writes.
   */
  private void writeMarker(Listing listing, Registration own, Path marker) throws StartRefused {
    try {
      Optional<Registration> known =
          listing.registered().stream().filter(one -> one.id().equals(own.id())).findFirst();
      if (known.isPresent()
          && !(Files.exists(marker) && Files.readString(marker).equals(token(url)))) {
        throw registeredBefore(own, known.get().urls());
      }
      DurableFiles.createDirectories(marker.getParent());
      DurableFiles.write(marker, Bytes.utf8(token(url)));
    } catch (IOException e) {
      throw StartRefused.because("cannot write %s: %s", marker, StartRefused.reason(e));
    }
  }

  /**
   * Creates this member's entry. It is no error if an interrupted start already created the same
   * entry, or if the event of its creation has left the service's history.
   */
  private void register(Registration own) throws IOException, StartRefused {
    String key = directory + "/" + own.id();
    try {
      long index =
          node(service.send(put(key + "?prevExist=false", own.urls())))
              .path("createdIndex")
              .asLong(0);
      node(get("/" + own.id() + "?recursive=false&wait=true&waitIndex=" + index));
    } catch (Refusal refusal) {
      if (refusal.code != KEY_EXISTS && refusal.code != EVENTS_CLEARED) {
        throw refusal;
      }
      String known = node(get("/" + own.id() + "?" + PLAIN)).path("value").asString("");
      if (!known.equals(own.urls())) {
        throw registeredBefore(own, known);
      }
    }
  }

  private StartRefused registeredBefore(Registration own, String known) {
    return new StartRefused(
        StartRefused.REFUSED,
        "member \"%s\" has previously registered with discovery service token (%s), as %s"
            .formatted(own.name(), url, known),
        List.of(
            "if that member has already served, start it on its original data directory",
            "otherwise delete its registration first: curl -X DELETE "
                + url.replaceFirst("/+$", "")
                + "/"
                + own.id()));
  }

  /** Waits until the cluster's size is reached, and returns the founders. */
  private String await(Listing listing) throws IOException, StartRefused {
    List<Registration> founders = new ArrayList<>();
    Set<String> names = new HashSet<>();
    long next = listing.index() + 1;
    List<Registration> newEntries = listing.registered();
    while (true) {
      for (Registration one : newEntries) {
        if (founders.size() < listing.size()) {
          founders.add(one);
          log.accept(
              "discovery: %s has registered, %d of %d"
                  .formatted(one.urls(), founders.size(), listing.size()));
          if (!names.add(one.name())) {
            throw StartRefused.because(
                "member with duplicated name has registered with discovery service token(%s).",
                url);
          }
        }
      }
      if (founders.size() == listing.size()) {
        return text(founders);
      }
      JsonNode event = nextEvent(next);
      next = event.path("modifiedIndex").asLong(0) + 1;
      Registration one = Registration.of(event);
      boolean known = founders.stream().anyMatch(founder -> founder.id().equals(one.id()));
      if (known && one.urls().isEmpty()) { // members that list later will not see it
        throw new IOException("a registration was withdrawn");
      }
      newEntries = known || one.urls().isEmpty() ? List.of() : List.of(one);
    }
  }

  /**
   * Waits for the next change in the directory. There is no timeout: an operator may start the next
   * member much later.
   */
  private JsonNode nextEvent(long index) throws IOException {
    Request watch = Request.get(directory + "?recursive=true&wait=true&waitIndex=" + index);
    try (Exchange exchange = service.open(watch)) {
      byte[] body = exchange.body().readNBytes(RESPONSE_BYTES_MAX);
      if (body.length == 0) {
        throw new IOException("the service has ended the watch");
      }
      return node(exchange.status(), body);
    } catch (Refusal refusal) {
      throw refusal.code == EVENTS_CLEARED ? new IOException("events were missed") : refusal;
    }
  }

  /** Gets a key below the directory and follows redirects, which are mostly from http to https. */
  private Response getFollowingRedirects(String below) throws IOException, StartRefused {
    Response response = get(below + "?" + PLAIN);
    for (int hops = 0; response.status() / 100 == 3 && hops < HOPS_MAX; hops++) {
      String location = response.headers().getOrDefault("location", "").replaceFirst("\\?.*", "");
      if (!location.endsWith(below)) {
        throw new Refusal(
            0, "discovery: the service redirects to the unexpected location \"" + location + "\"");
      }
      useUrl(location.substring(0, location.length() - below.length()));
      response = get(below + "?" + PLAIN);
    }
    return response;
  }

  private Response get(String below) throws IOException {
    return service.send(Request.get(directory + below));
  }

  private static Request put(String target, String value) {
    String body = "value=" + URLEncoder.encode(value, UTF_8);
    return new Request("PUT", target, Map.of("Content-Type", FORM), Bytes.utf8(body));
  }

  private static JsonNode node(Response response) throws IOException {
    return node(response.status(), response.body().toArray());
  }

  /**
   * Returns the {@code node} object of a v2 response.
   *
   * @throws Refusal for an error that a retry would not fix
   */
  private static JsonNode node(int status, byte[] body) throws IOException {
    if (status / 100 == 5) {
      throw new IOException("the service answered " + status);
    }
    JsonNode json;
    try {
      json = JSON.readTree(body);
    } catch (JacksonException notJson) {
      throw new Refusal(0, "discovery: bad discovery endpoint");
    }
    if (json.has("errorCode")) {
      int code = json.path("errorCode").asInt(0);
      String text =
          "failed to join discovery cluster (%d: %s (%s) [%s])"
              .formatted(
                  code,
                  json.path("message").asString(""),
                  json.path("cause").asString(""),
                  json.path("index").asString(""));
      String hint = code == KEY_NOT_FOUND ? ": the token does not exist or has expired" : "";
      throw new Refusal(code, text + hint);
    }
    if (!json.path("node").isObject()) {
      throw new Refusal(0, "discovery: bad discovery endpoint");
    }
    return json.path("node");
  }

  private static String text(List<Registration> founders) {
    return String.join(",", founders.stream().map(Registration::urls).toList());
  }
}
