package io.conclave.testkit.bench;

import static io.conclave.testkit.bench.Crowd.await;
import static io.conclave.testkit.bench.Crowd.below;
import static io.conclave.testkit.bench.Crowd.each;
import static io.conclave.testkit.bench.Crowd.key;

import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.UnlockRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.testkit.bench.Tasks.Task;
import io.conclave.testkit.wire.GrpcStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** A job whose cost should grow no faster than the number of its clients, keys or leases. */
enum CrowdCase {
  RESUME("%,d watchers of a quiet prefix resume", 1_000, CrowdCase::resume),
  RESUME_KEYS(
      "%,d keys resume on one stream, each from its own revision", 1_000, CrowdCase::resumeKeys),
  RESUME_BUSY("%,d keys with 50 changes each resume on 12 streams", 1_000, CrowdCase::resumeBusy),
  OLD_READS("%,d reads at an old revision", 2_000, CrowdCase::oldReads),
  OLD_PAGES("%,d keys are listed at an old revision", 100_000, CrowdCase::oldPages),
  DELETE("%,d keys are deleted under ten watches", 100_000, CrowdCase::delete),
  PREFIXES("%,d watched prefixes get a put each", 10_000, CrowdCase::prefixes),
  REVOKE("a lease with %,d keys is revoked", 100_000, CrowdCase::revoke),
  RENEW("%,d leases are renewed three times", 10_000, CrowdCase::renew),
  LOCK("%,d clients hold a lock once each", 1_000, CrowdCase::lock),
  COUNT("%,d keys are counted 200 times", 100_000, CrowdCase::count);

  private static final int CHANGES_EACH = 50;
  private static final int PAGE_KEYS = 500;
  private static final int LEASE_SECONDS = 600;

  /** Prepares a job of a size below a prefix, and returns the part that is measured. */
  interface Preparation {
    Task prepare(Crowd crowd, int size, String prefix) throws IOException, InterruptedException;
  }

  private final String label;
  final int size;

  @SuppressWarnings("ImmutableEnumChecker") // It is a reference to a static method.
  final Preparation preparation;

  CrowdCase(String label, int size, Preparation preparation) {
    this.label = label;
    this.size = size;
    this.preparation = preparation;
  }

  String label() {
    return String.format(Locale.ROOT, label, size);
  }

  private static Task resume(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long from = crowd.put(0, prefix, 0);
    crowd.fill(prefix + "busy/", CHANGES_EACH * size, 0);
    crowd.put(0, prefix + "quiet/a", 0);
    return () -> {
      List<GrpcStream<WatchResponse>> streams = new ArrayList<>();
      for (int client = 0; client < size; client++) {
        streams.add(crowd.watch(client, List.of(below(prefix + "quiet/").startRevision(from))));
      }
      for (GrpcStream<WatchResponse> stream : streams) {
        await(stream, 1);
      }
    };
  }

  private static Task resumeKeys(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long from = crowd.put(0, prefix, 0);
    long last = crowd.fill(prefix + "busy/", CHANGES_EACH * size, 0);
    crowd.fill(prefix, size, 0);
    List<WatchCreateRequest> watches =
        IntStream.range(0, size)
            .mapToObj(n ->
                new WatchCreateRequest()
                    .key(key(prefix, n))
                    .startRevision(from + (last - from) * n / size))
            .toList();
    return () -> await(crowd.watch(0, watches), size);
  }

  private static Task resumeBusy(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long from = crowd.put(0, prefix, 0);
    for (int round = 0; round < CHANGES_EACH; round++) {
      crowd.fill(prefix, size, 0);
    }
    return () ->
        each(
            Crowd.CONNECTIONS,
            Crowd.CONNECTIONS,
            client -> {
              List<WatchCreateRequest> watches =
                  IntStream.iterate(client, n -> n < size, n -> n + Crowd.CONNECTIONS)
                      .mapToObj(
                          n -> new WatchCreateRequest().key(key(prefix, n)).startRevision(from))
                      .toList();
              await(crowd.watch(client, watches), (long) CHANGES_EACH * watches.size());
            });
  }

  private static Task oldReads(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long old = crowd.fill(prefix, size, 0);
    crowd.fill(prefix, size, 0);
    crowd.fill(prefix + "busy/", (CHANGES_EACH - 1) * size, 0);
    return () ->
        each(
            size,
            8,
            n ->
                crowd.call(
                    n, KvService.RANGE, new RangeRequest().key(key(prefix, n)).revision(old)));
  }

  private static Task oldPages(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long old = crowd.fill(prefix, size, 0);
    crowd.fill(prefix, size, 0);
    return () -> {
      for (int first = 0; first < size; first += PAGE_KEYS) {
        crowd.call(
            0,
            KvService.RANGE,
            Crowd.range(prefix).key(key(prefix, first)).limit(PAGE_KEYS).revision(old));
      }
    };
  }

  private static Task delete(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    crowd.fill(prefix, size, 0);
    List<GrpcStream<WatchResponse>> streams = new ArrayList<>();
    while (streams.size() < 10) {
      streams.add(crowd.created(streams.size(), List.of(below(prefix))));
    }
    return () -> {
      crowd.call(
          0,
          KvService.DELETE_RANGE,
          new DeleteRangeRequest().key(prefix).rangeEnd(Crowd.end(prefix)));
      for (GrpcStream<WatchResponse> stream : streams) {
        await(stream, size);
      }
    };
  }

  private static Task prefixes(Crowd crowd, int size, String prefix) throws IOException {
    GrpcStream<WatchResponse> stream =
        crowd.created(
            0, IntStream.range(0, size).mapToObj(n -> below(key(prefix, n) + "/")).toList());
    return () -> {
      each(size, 50, n -> crowd.put(n, key(prefix, n) + "/a", 0));
      await(stream, size);
    };
  }

  private static Task revoke(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long lease = crowd.grant(0, LEASE_SECONDS);
    crowd.fill(prefix, size, lease);
    GrpcStream<WatchResponse> stream = crowd.created(1, List.of(below(prefix)));
    return () -> {
      crowd.call(0, LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(lease));
      await(stream, size);
    };
  }

  private static long[] leases(Crowd crowd, int count) throws IOException, InterruptedException {
    long[] leases = new long[count];
    each(count, 50, n -> leases[n] = crowd.grant(n, LEASE_SECONDS));
    return leases;
  }

  private static Task renew(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long[] leases = leases(crowd, size);
    return () ->
        each(
            Crowd.CONNECTIONS,
            Crowd.CONNECTIONS,
            client -> {
              var stream = crowd.open(client, LeaseService.LEASE_KEEP_ALIVE);
              for (int n = client; n < 3 * size; n += Crowd.CONNECTIONS) {
                stream.send(new LeaseKeepAliveRequest().id(leases[n % size]));
              }
              for (int n = client; n < 3 * size; n += Crowd.CONNECTIONS) {
                stream.next();
              }
            });
  }

  private static Task lock(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    long[] leases = leases(crowd, size);
    return () ->
        each(
            size,
            size,
            n -> {
              var held =
                  crowd.call(n, LockService.LOCK, new LockRequest().name(prefix).lease(leases[n]));
              crowd.call(n, LockService.UNLOCK, new UnlockRequest().key(held.key()));
            });
  }

  private static Task count(Crowd crowd, int size, String prefix)
      throws IOException, InterruptedException {
    crowd.fill(prefix, size, 0);
    return () ->
        each(200, 4, n -> crowd.call(n, KvService.RANGE, Crowd.range(prefix).countOnly(true)));
  }
}
