package io.conclave.aot;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient;
import io.conclave.client.DnsCache;
import io.conclave.loopback.FreePort;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.RunningMember;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.LogLevels;
import io.conclave.node.log.LogbackFile;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;

/**
 * The training run for the AOT cache with which the launchers start members (JEP 483, 514, 515).
 * Three members in this JVM go through the typical events of a member's first seconds: founding a
 * cluster, load, a leader that stops, and a member that rejoins. The last member uses mutual TLS
 * with its clients and peers. The build runs it; only speed depends on it.
 */
final class MemberRehearsal {
  private static final int MEMBERS = 3;
  private static final int CLIENTS_PER_MEMBER = 8;
  private static final int ROUNDS = 3;
  private static final String SNAPSHOT_COUNT = "500";
  private static final int CHANGES_OF_LEADER = 2;
  private static final int MINUTES_MAX = 5;
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);
  private static final int FIRST_ERROR_STATUS = 400;
  private static final String ROOT = "Basic cm9vdDp4"; // root:x
  private static final String FORM = "application/x-www-form-urlencoded";

  private final List<TrainingMember> members;
  private final SSLContext tls;

  private MemberRehearsal(List<TrainingMember> members, SSLContext tls) {
    this.tls = tls;
    this.members = members;
  }

  /**
   * Runs the training.
   *
   * @param args the directory in which temporary data directories are created and deleted again
   */
  public static void main(String[] args) {
    DnsCache.shorten();
    LogbackFile.selectForServer();
    LogLevels.of('E', "", new StartupLog(System.err, InstantSource.system())).apply();
    CompletableFuture.delayedExecutor(MINUTES_MAX, TimeUnit.MINUTES)
        .execute(MemberRehearsal::giveUp);
    try {
      Path directory = Files.createTempDirectory(Path.of(args[0]), "rehearsal");
      var certificates = TrainingCertificates.issue(directory, "EC", 256);
      new MemberRehearsal(members(directory, certificates), certificates.context()).play();
      DurableFiles.deleteTree(directory);
    } catch (StartRefused
        | IOException
        | GeneralSecurityException
        | ExecutionException
        | InterruptedException
        | MalformedMessage
        | RuntimeException failure) {
      System.err.println("Members will start slowly, their rehearsal failed: " + failure);
    }
    System.exit(0);
  }

  /** Halts without writing a cache, because writing one could take as long again. */
  private static void giveUp() {
    System.err.println("Members will start slowly, their rehearsal took too long.");
    Runtime.getRuntime().halt(0);
  }

  private void play()
      throws StartRefused, IOException, InterruptedException, ExecutionException, MalformedMessage {
    for (TrainingMember member : members) {
      member.start();
    }
    serve();
    for (TrainingMember member : members) {
      GrpcRehearsal.play(
          URI.create(member.clientUrl),
          member.clientUrl.startsWith("https")
              ? tls.getSocketFactory()
              : SocketFactory.getDefault());
    }
    for (int change = 0; change < CHANGES_OF_LEADER; change++) {
      TrainingMember leader = leader();
      leader.stop();
      TrainingMember other =
          members.stream().filter(member -> member != leader).findFirst().orElseThrow();
      awaitWrite(other);
      leader.start();
      awaitWrite(leader);
    }
    serve();
    members.parallelStream().forEach(TrainingMember::stop);
  }

  /** Sends all kinds of requests to all members concurrently. */
  private void serve() throws IOException, InterruptedException, ExecutionException {
    for (TrainingMember member : members) {
      awaitWrite(member);
      administer(member.clientUrl);
    }
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> all = new ArrayList<>();
      for (TrainingMember member : members) {
        // Each request has a connection of its own, so one client makes enough handshakes.
        int count = member.clientUrl.startsWith("https") ? 1 : CLIENTS_PER_MEMBER;
        for (int number = 0; number < count; number++) {
          String key = member.clientUrl + "/v2/keys/" + member.name + "/" + number;
          all.add(clients.submit(() -> request(key)));
        }
      }
      for (Future<?> one : all) {
        one.get();
      }
    }
  }

  /**
   * Sends the requests that {@code etcdctl} makes besides those for keys. It waits only one second
   * for each.
   */
  private void administer(String url) throws InterruptedException {
    String auth = url + "/v2/auth/";
    send("GET", url + "/version", "");
    send("GET", url + "/health", "");
    send("GET", url + "/readyz", "");
    send("GET", url + "/v2/members", "");
    send("PUT", auth + "users/root", "{\"user\":\"root\",\"password\":\"x\"}");
    send("PUT", auth + "roles/r", "{\"role\":\"r\",\"permissions\":{\"kv\":{\"read\":[\"/*\"]}}}");
    send("PUT", auth + "enable", "");
    send("GET", auth + "users", "");
    send("DELETE", auth + "enable", "");
  }

  private Void request(String key) throws IOException, InterruptedException {
    for (int round = 0; round < ROUNDS; round++) {
      send("PUT", key, "value=" + round);
      send("GET", key + "?quorum=true", "");
      send("GET", key + "?wait=true&waitIndex=1", "");
      send("PUT", key, "prevExist=true&ttl=60&value=" + round);
      send("GET", key, "");
      send("DELETE", key + "?prevValue=" + round, "");
      send("POST", key, "value=" + round);
      send("GET", key + "?recursive=true&sorted=true", "");
      send("DELETE", key + "?recursive=true", "");
    }
    return null;
  }

  private TrainingMember leader() throws IOException, InterruptedException {
    for (TrainingMember member : members) {
      if (send("GET", member.clientUrl + "/v2/stats/self", "").contains("StateLeader")) {
        return member;
      }
    }
    return members.getFirst();
  }

  private void awaitWrite(TrainingMember member) throws IOException, InterruptedException {
    String key = member.clientUrl + "/v2/keys/ready";
    long deadlineNanos = System.nanoTime() + READY_TIMEOUT.toNanos();
    while (send("PUT", key, "value=" + member.name).isEmpty()) {
      if (System.nanoTime() > deadlineNanos) {
        throw new IOException(member.name + " does not serve");
      }
      Thread.sleep(PAUSE);
    }
  }

  /** Sends a request, and returns the response body on success, otherwise "". */
  private String send(String method, String uri, String form) throws InterruptedException {
    URI target = URI.create(uri);
    String origin = target.getScheme() + "://" + target.getAuthority();
    var client =
        new ClusterClient(
            MemberUrl.parse(List.of(origin)),
            new ClusterClient.Settings(
                RESPONSE_TIMEOUT, RESPONSE_TIMEOUT, 1 << 20, Optional.of(tls), Optional.empty()));
    var headers =
        Map.of(
            "Content-Type",
            form.startsWith("{") ? "application/json" : FORM,
            "Authorization",
            ROOT);
    try {
      var response =
          client.send(
              new ClusterClient.Request(
                  method, uri.substring(origin.length()), headers, Bytes.utf8(form)));
      return response.status() < FIRST_ERROR_STATUS ? response.body().utf8() : "";
    } catch (IOException notServing) {
      return "";
    }
  }

  /** Configures the members, on ports that are currently free. */
  private static List<TrainingMember> members(Path directory, TrainingCertificates certificates) {
    List<String> urls = Stream.concat(freeUrls(), freeUrls()).toList();
    List<String> cluster = new ArrayList<>();
    for (int number = 0; number < MEMBERS; number++) {
      cluster.add("m" + number + "=" + urls.get(number));
    }
    List<TrainingMember> members = new ArrayList<>();
    for (int number = 0; number < MEMBERS; number++) {
      String name = "m" + number;
      String clientUrl = urls.get(MEMBERS + number);
      List<String> flags = new ArrayList<>();
      flags.addAll(List.of("--name", name, "--data-dir", directory.resolve(name).toString()));
      flags.addAll(List.of("--listen-client-urls", clientUrl));
      flags.addAll(List.of("--advertise-client-urls", clientUrl));
      flags.addAll(List.of("--listen-peer-urls", urls.get(number)));
      flags.addAll(List.of("--initial-advertise-peer-urls", urls.get(number)));
      flags.addAll(List.of("--initial-cluster", String.join(",", cluster)));
      flags.addAll(List.of("--snapshot-count", SNAPSHOT_COUNT));
      for (String side :
          clientUrl.startsWith("https") ? List.of("--", "--peer-") : List.of("--peer-")) {
        flags.addAll(List.of(side + "cert-file", certificates.own().toString()));
        flags.addAll(List.of(side + "key-file", certificates.own().toString()));
        flags.addAll(List.of(side + "trusted-ca-file", certificates.authority().toString()));
        flags.add(side + "client-cert-auth");
      }
      members.add(new TrainingMember(name, clientUrl, flags));
    }
    return members;
  }

  private static Stream<String> freeUrls() {
    return IntStream.rangeClosed(1, MEMBERS)
        .mapToObj(
            number -> (number < MEMBERS ? "http" : "https") + "://127.0.0.1:" + FreePort.take());
  }

  /** One member of the training cluster, which can be started and stopped repeatedly. */
  private static final class TrainingMember {
    private final String name;
    private final String clientUrl;
    private final List<String> flags;
    private RunningMember member;

    private TrainingMember(String name, String clientUrl, List<String> flags) {
      this.name = name;
      this.clientUrl = clientUrl;
      this.flags = flags;
    }

    private void start() throws StartRefused {
      member = RunningMember.start(flags);
    }

    /** Stops the member, and waits until its sockets and files are released. */
    private void stop() {
      member.close();
    }
  }
}
