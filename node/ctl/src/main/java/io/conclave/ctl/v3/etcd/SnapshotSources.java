package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.StatusRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Finds the members from which {@code snapshot save} may take its file.
 *
 * <p>The call {@code Snapshot} also succeeds at a member that is cut off, with etcd and with
 * Conclave. So a member must first serve a linearizable read. It has then applied every write that
 * was acknowledged before, even if it loses its quorum afterwards.
 *
 * <p>All endpoints are asked at once. When one is usable, the others have the dial timeout left to
 * show whether they belong to the same cluster.
 */
final class SnapshotSources implements AutoCloseable {
  static final String ALLOW_STALE = "--allow-stale";

  private final Client cluster;
  private final boolean allowsStale;
  private final Console console;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory());
  private final Set<Client> clients = ConcurrentHashMap.newKeySet();
  private final Map<String, Long> clusterIdByEndpoint = new ConcurrentHashMap<>();

  /**
   * A usable member.
   *
   * @param client has the connection on which the member has responded
   * @param revision the revision that the member had reached then
   */
  record Source(String endpoint, Client client, long revision) {}

  SnapshotSources(Client cluster, boolean allowsStale, Console console) {
    this.cluster = cluster;
    this.allowsStale = allowsStale;
    this.console = console;
  }

  /**
   * Returns at least one member. They have the order of the endpoints, or if stale data is allowed,
   * the member with the newest data comes first.
   */
  List<Source> find() throws Failure {
    List<Source> usable = new ArrayList<>();
    Map<String, Failure> failures = new LinkedHashMap<>();
    askAll()
        .forEach((endpoint, answer) -> {
          switch (answer.state()) {
            case SUCCESS -> usable.add(answer.resultNow());
            case FAILED -> failures.put(endpoint, expected(answer.exceptionNow()));
            case RUNNING, CANCELLED ->
                failures.put(endpoint, Exit.ERROR.because("it has not responded in time"));
          }
        });
    requireOneCluster();
    for (var failed : failures.entrySet()) {
      if (failed.getValue() instanceof CallFailure failure && isAboutUser(failure)) {
        // If other endpoints accept the user, this one may belong to another cluster.
        String where = usable.isEmpty() ? "" : " (only at some endpoints, such as %s)";
        throw failure.reworded(
            Exit.INTERRUPTED.silently().status(),
            "%s" + where.formatted(failed.getKey().replace("%", "%%")));
      }
    }
    if (usable.isEmpty()) {
      throw noMember(failures);
    }
    failures.forEach(this::reportSkipped);
    if (allowsStale) {
      usable.sort(Comparator.comparingLong(Source::revision).reversed());
    }
    return usable;
  }

  void reportSkipped(String endpoint, Failure failure) {
    console.err().println("Skipping " + problem(endpoint, failure));
  }

  private Map<String, CompletableFuture<Source>> askAll() {
    Map<String, CompletableFuture<Source>> answers = new LinkedHashMap<>();
    cluster.endpoints().forEach(endpoint -> answers.computeIfAbsent(endpoint, this::startAsking));
    ConnectionSettings settings = cluster.settings();
    Duration rest =
        settings.dialTimeout().isPositive() ? settings.dialTimeout() : settings.commandTimeout();
    CompletableFuture<Boolean> end =
        CompletableFuture.allOf(answers.values().toArray(CompletableFuture[]::new))
            .handle((_, _) -> true);
    for (CompletableFuture<Source> answer : answers.values()) {
      var _ =
          answer.thenRun(() -> {
            var _ = end.completeOnTimeout(true, rest.toMillis(), TimeUnit.MILLISECONDS);
          });
    }
    end.join();
    return answers;
  }

  private CompletableFuture<Source> startAsking(String endpoint) {
    var answer = new CompletableFuture<Source>();
    threads.execute(() -> {
      try {
        answer.complete(ask(endpoint));
      } catch (Failure | RuntimeException | Error failure) {
        answer.completeExceptionally(failure);
      }
    });
    return answer;
  }

  private Source ask(String endpoint) throws Failure {
    Client member = cluster.at(endpoint);
    clients.add(member);
    ResponseHeader header =
        member.call(MaintenanceService.STATUS, new StatusRequest()).headerOrEmpty();
    clusterIdByEndpoint.put(endpoint, header.clusterId());
    if (!allowsStale) {
      var read = new RangeRequest().key("health").countOnly(true);
      header = member.call(KvService.RANGE, read).headerOrEmpty();
    }
    return new Source(endpoint, member, header.revision());
  }

  private static Failure expected(Throwable thrown) {
    if (thrown instanceof Failure failure) {
      return failure;
    }
    throw new IllegalStateException(thrown);
  }

  private void requireOneCluster() throws Failure {
    Map<String, Long> ids = Map.copyOf(clusterIdByEndpoint);
    if (ids.values().stream().distinct().count() > 1) {
      throw Exit.INTERRUPTED.because(
          cluster.endpoints().stream()
              .filter(ids::containsKey)
              .map(endpoint -> "%s is in %x".formatted(endpoint, ids.get(endpoint)))
              .collect(
                  Collectors.joining(
                      ", ",
                      "the endpoints belong to different clusters (",
                      "): give those of one cluster")));
    }
  }

  private static boolean isAboutUser(CallFailure failure) {
    return failure.isAboutToken()
        || failure.is(EtcdError.AUTH_FAILED)
        || failure.code() == Code.PERMISSION_DENIED;
  }

  private Failure noMember(Map<String, Failure> failures) {
    List<String> lines = new ArrayList<>();
    failures.forEach((endpoint, failure) -> lines.add(problem(endpoint, failure)));
    lines.add(
        allowsStale
            ? "Error: no member has responded, so no snapshot was saved"
            : "Error: no member has confirmed a quorum, so no snapshot was saved; if the members"
                + " run but have lost their quorum, add "
                + ALLOW_STALE
                + " to accept data that may lack acknowledged writes");
    // etcdctl has a status of its own for a failed login.
    if (failures.values().stream().anyMatch(one -> one.status() == Failure.NO_CONNECTION)) {
      lines.add(
          "A login with a password always needs a quorum. Without one, use root's client"
              + " certificate instead, or back up a member's disk: conclavectl backup --data-dir"
              + " DIRECTORY --backup-dir COPY");
      return new Failure(Failure.NO_CONNECTION, String.join("\n", lines));
    }
    return new Failure(Exit.INTERRUPTED.silently().status(), String.join("\n", lines));
  }

  /** Returns one line that begins with the endpoint. */
  private static String problem(String endpoint, Failure failure) {
    String first = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    return first.startsWith(endpoint)
        ? first
        : endpoint + ": " + first.replaceFirst("^Error: ", "");
  }

  @Override
  public void close() {
    threads.shutdownNow();
    clients.forEach(Client::close);
  }
}
