package io.conclave.testkit.bench;

import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseKeepAliveResponse;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/** A tenant with a light load: a Kubernetes API server, a client of the store, and a lease. */
final class QuietTenant implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final int CALLS_PER_SECOND = 20;
  private static final int THREADS = 50;
  private static final int LEASE_SECONDS = 5;
  private static final String OBJECTS = "/api/v1/namespaces/default/configmaps";
  private static final String VALUE = "v".repeat(500);

  private final String name;
  private final GrpcClient store;
  private final MemberProcess apiServer;
  private final String token = UUID.randomUUID().toString();
  private final HttpClient http;

  /** The results of the calls of one kind. Thread-safe. */
  static final class Calls {
    private final LatencyRecorder latencies = new LatencyRecorder();
    private int failed;

    private synchronized void add(long nanos, boolean succeeded) {
      latencies.record(nanos);
      failed += succeeded && nanos <= TIMEOUT.toNanos() ? 0 : 1;
    }

    synchronized double millisAt(double share) {
      return latencies.nanosAt(share) / 1e6;
    }

    synchronized int failed() {
      return failed;
    }
  }

  /**
   * @param store a connection with this tenant's certificate
   */
  QuietTenant(String name, GrpcClient store, Path home) throws IOException {
    this.name = name;
    this.store = store;
    this.http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    this.apiServer =
        MemberProcess.prepare(
            new LaunchCommand(List.of("kube-apiserver", "{args}"), "https"),
            name,
            Files.createDirectory(home.resolve(name)));
  }

  /** Starts the API server, and creates the objects that the calls use. */
  void start(List<MemberProcess> members, Certificates files)
      throws IOException, InterruptedException {
    Path tokens = files.directory().resolve(name + ".tokens");
    Files.writeString(tokens, token + ",bench,bench,system:masters\n");
    apiServer.start(
        List.of(
            members.stream()
                .map(member -> member.clientUrl().toString())
                .collect(Collectors.joining(",", "--etcd-servers=", "")),
            "--etcd-prefix=/" + name,
            "--etcd-compaction-interval=0",
            "--etcd-cafile=" + files.file("ca.crt"),
            "--etcd-certfile=" + files.file(name + ".crt"),
            "--etcd-keyfile=" + files.file(name + ".key"),
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--secure-port=" + apiServer.clientUrl().getPort(),
            "--tls-cert-file=" + files.file("member.crt"),
            "--tls-private-key-file=" + files.file("member.key"),
            "--token-auth-file=" + tokens,
            "--service-cluster-ip-range=10.96.0.0/16",
            "--service-account-issuer=bench",
            "--service-account-key-file=" + files.file("member.crt"),
            "--service-account-signing-key-file=" + files.file("member.key")));
    long begun = System.nanoTime();
    for (int object = 0; object < THREADS; ) {
      if (send("GET", "/readyz", "") && send("POST", OBJECTS, object(object, 0))) {
        object++;
      } else if (!apiServer.isAlive()
          || System.nanoTime() - begun > ProcessCluster.PATIENCE.toNanos()) {
        throw new IOException("an API server did not start" + apiServer.logTail());
      } else {
        Thread.sleep(200);
      }
    }
  }

  /** Returns the tasks that make this tenant's calls for a while. */
  List<Tasks.Task> load(Duration time, Calls toApiServer, Calls toStore, LongAdder expiredLeases) {
    var pace = new Pace(CALLS_PER_SECOND, THREADS);
    List<Tasks.Task> tasks = new ArrayList<>();
    for (int thread = 0; thread < THREADS; thread++) {
      tasks.add(paced(pace, thread, time, this::callApiServer, toApiServer));
      tasks.add(paced(pace, thread, time, this::callStore, toStore));
    }
    tasks.add(() -> expiredLeases.add(keepsLease(pace, time) ? 0 : 1));
    return tasks;
  }

  private static Tasks.Task paced(
      Pace pace, int thread, Duration time, LongPredicate call, Calls results) {
    return () ->
        pace.send(
            thread,
            number -> pace.due(number) < time.toNanos(),
            number -> {
              boolean succeeded = call.test(number);
              results.add(pace.nanos() - pace.due(number), succeeded);
            });
  }

  private boolean callApiServer(long number) {
    String path = OBJECTS + "/object-" + number % THREADS;
    return number % 2 == 0
        ? send("GET", path, "")
        : send("PUT", path, object(number % THREADS, System.nanoTime()));
  }

  private boolean callStore(long number) {
    String key = "/" + name + "/bench";
    try {
      if (number % 2 == 0) {
        store.call(KvService.RANGE, new RangeRequest().key(key));
      } else {
        store.call(KvService.PUT, new PutRequest().key(key).value(VALUE));
      }
      return true;
    } catch (IOException failed) {
      return false;
    }
  }

  private boolean keepsLease(Pace pace, Duration time) throws InterruptedException {
    try {
      long id =
          store.call(LeaseService.LEASE_GRANT, new LeaseGrantRequest().ttl(LEASE_SECONDS)).id();
      GrpcStream<LeaseKeepAliveResponse> renewals = store.open(LeaseService.LEASE_KEEP_ALIVE);
      try {
        while (pace.nanos() < time.toNanos()) {
          Thread.sleep(Duration.ofSeconds(LEASE_SECONDS).dividedBy(3));
          renewals.send(new LeaseKeepAliveRequest().id(id));
          if (renewals.next().ttl() <= 0) {
            return false;
          }
        }
        return true;
      } finally {
        renewals.close();
      }
    } catch (IOException noResponseWithinTheTtl) {
      return false;
    }
  }

  private static String object(long number, long version) {
    return """
    {"metadata": {"name": "object-%d"}, "data": {"version": "%d", "value": "%s"}}\
    """
        .formatted(number, version, VALUE);
  }

  private boolean send(String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(apiServer.clientUrl().resolve(path))
            .timeout(TIMEOUT)
            .header("Authorization", "Bearer " + token)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .handle((response, failure) -> failure == null && response.statusCode() < 300)
        .join();
  }

  @Override
  public void close() {
    http.shutdownNow();
    store.close();
    apiServer.close();
  }
}
