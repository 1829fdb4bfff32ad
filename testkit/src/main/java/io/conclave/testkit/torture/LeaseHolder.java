package io.conclave.testkit.torture;

import io.conclave.net.grpc.EtcdError;
import io.conclave.testkit.torture.KeyGroup.Entry;
import io.conclave.testkit.torture.LeaseHistory.Kind;
import io.conclave.testkit.wire.V3Requests;
import io.conclave.testkit.wire.WireRequest;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Holds one lease after another. It grants the lease, attaches a {@link KeyGroup}, renews it for
 * some seconds, revokes or abandons it, and polls until the lease and its keys are gone.
 */
final class LeaseHolder implements Runnable {
  private static final int HOLD_MILLIS_MIN = 2_000;
  private static final int HOLD_MILLIS_MAX = 20_000;
  private static final Duration POLL = Duration.ofMillis(100);

  /** How long a lease may still exist after both the last fault and its release. */
  private static final Duration END_LIMIT = Duration.ofSeconds(60);

  /** How often within one TTL a holder without acknowledgements tries every member. */
  private static final int ROUNDS_PER_TTL = 4;

  private final Leases leases;
  private final V3Ledger ledger;
  private final List<URI> members;
  private final Duration timeout;
  private final Pace pace;
  private final int ttlSeconds;
  private final Random random;
  private final V3Client client;

  LeaseHolder(
      Leases leases,
      V3Ledger ledger,
      List<URI> members,
      Duration timeout,
      Pace pace,
      int ttlSeconds,
      long seed) {
    this.leases = leases;
    this.ledger = ledger;
    this.members = List.copyOf(members);
    this.timeout = timeout;
    this.pace = pace;
    this.ttlSeconds = ttlSeconds;
    this.random = new Random(seed);
    this.client = new V3Client(members, timeout, random);
  }

  @Override
  public void run() {
    try (client) {
      while (pace.next(random)) {
        long id = leases.nextId();
        long sent = leases.millis();
        V3Response grant =
            client.call(V3Requests.post("lease/grant", "{'ID':%d,'TTL':%d}", id, ttlSeconds));
        if (grant.isOk()) {
          LeaseHistory lease = leases.granted(id, grant.body().path("TTL").asLong() * 1_000);
          lease.add(Kind.RENEWED, sent, leases.millis());
          use(lease);
        }
      }
    }
  }

  private void use(LeaseHistory lease) {
    KeyGroup group = KeyGroup.named("lease-" + lease.id());
    long until = leases.millis() + random.nextInt(HOLD_MILLIS_MIN, HOLD_MILLIS_MAX);
    int firstMember = random.nextInt(members.size());
    CompletableFuture<Boolean> attached;
    List<CompletableFuture<Boolean>> renewals;
    try (ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor()) {
      attached = CompletableFuture.supplyAsync(() -> attach(lease, group), requests);
      renewals = hold(lease, until, firstMember, requests);
    }
    renewals.forEach(CompletableFuture::join); // A late response may be wrong too.
    if (!lease.has(Kind.GONE) && random.nextBoolean()) {
      revoke(lease, group, attached.join());
    }
    awaitEnd(lease, group, attached.join());
  }

  /** Returns whether the keys are known to exist. */
  private boolean attach(LeaseHistory lease, KeyGroup group) {
    String value = "l" + lease.id();
    V3Response response = callAbout(lease, group.put(value, lease.id()));
    switch (response.outcome()) {
      case OK -> ledger.applied(group, value, response.revision());
      case FAIL -> ledger.refused(value, response);
      case UNKNOWN -> {}
    }
    return response.isOk();
  }

  /**
   * Renews at a fixed interval. If the previous renewal is not acknowledged by then, the next one
   * goes to the next member, and the previous one keeps waiting. The holder stops when a renewal
   * that it sent after the time of holding is acknowledged, however late. That proves that the
   * lease has survived.
   *
   * @return all renewals
   */
  private List<CompletableFuture<Boolean>> hold(
      LeaseHistory lease, long until, int firstMember, ExecutorService requests) {
    Duration interval = Duration.ofMillis(lease.ttlMillis() / ROUNDS_PER_TTL / members.size());
    int member = firstMember;
    List<CompletableFuture<Boolean>> renewals = new ArrayList<>();
    List<CompletableFuture<Boolean>> proofs = new ArrayList<>();
    while (!lease.has(Kind.GONE)) {
      boolean isOver = leases.millis() > until || pace.hasEnded();
      int asked = member;
      var renewed = CompletableFuture.supplyAsync(() -> renew(lease, asked), requests);
      renewals.add(renewed);
      if (isOver) {
        proofs.add(renewed);
      }
      if (!Pace.sleep(interval)) {
        break;
      }
      boolean acknowledged = renewed.getNow(false);
      if (pace.hasEndedFor(END_LIMIT) || proofs.stream().anyMatch(proof -> proof.getNow(false))) {
        break;
      }
      member = acknowledged ? member : (member + 1) % members.size();
    }
    if (!lease.has(Kind.GONE)) {
      lease.add(Kind.RELEASED, leases.millis(), leases.millis());
    }
    return renewals;
  }

  private boolean renew(LeaseHistory lease, int member) {
    long sent = leases.millis();
    try (var own = new V3Client(members, timeout, random)) {
      V3Response response = own.call(member, request("keepalive", lease));
      boolean renewed = response.body().path("TTL").asLong() > 0;
      Kind kind = !response.isOk() ? Kind.NOT_RENEWED : renewed ? Kind.RENEWED : Kind.GONE;
      lease.add(kind, sent, leases.millis());
      return kind == Kind.RENEWED;
    }
  }

  private void revoke(LeaseHistory lease, KeyGroup group, boolean attached) {
    long sent = leases.millis();
    lease.add(Kind.REVOKING, sent, sent);
    V3Response response = callAbout(lease, request("revoke", lease));
    if (response.isOk()) {
      lease.add(Kind.GONE, sent, leases.millis());
      if (attached) {
        ledger.applied(group, "", response.revision());
      }
    }
  }

  /**
   * Reads the lease and its keys in turn, and each of them once more after the end is known. The
   * holder gives up only after a read that began beyond the limit.
   */
  private void awaitEnd(LeaseHistory lease, KeyGroup group, boolean attached) {
    long limit = leases.millis() + END_LIMIT.toMillis();
    boolean isLast = false;
    while (!isLast && !Thread.currentThread().isInterrupted()) {
      isLast = pace.hasEndedFor(END_LIMIT) && leases.millis() > limit;
      boolean ended = lease.has(Kind.GONE);
      if (readLease(lease) && readKeys(lease, group, attached) && ended || !Pace.sleep(POLL)) {
        return;
      }
    }
  }

  /** Returns whether there was a response. */
  private boolean readLease(LeaseHistory lease) {
    long sent = leases.millis();
    V3Response response = callAbout(lease, request("timetolive", lease));
    if (response.isOk()) {
      boolean gone = response.body().path("TTL").asLong() < 0;
      lease.add(gone ? Kind.GONE : Kind.PRESENT, sent, leases.millis());
    }
    return response.isOk();
  }

  /** Returns whether there was a response. */
  private boolean readKeys(LeaseHistory lease, KeyGroup group, boolean attached) {
    long sent = leases.millis();
    V3Response response = client.call(group.range(""));
    List<Entry> keys = Entry.ofRange(response.body());
    if (response.isOk()) {
      ledger.read(group, response.revision(), keys);
    }
    if (response.isOk() && (attached || !keys.isEmpty())) {
      lease.add(keys.isEmpty() ? Kind.GONE : Kind.PRESENT, sent, leases.millis());
    }
    return response.isOk();
  }

  private V3Response callAbout(LeaseHistory lease, WireRequest request) {
    long sent = leases.millis();
    V3Response response = client.call(request, EtcdError.LEASE_NOT_FOUND);
    if (response.hasCode(V3Response.NOT_FOUND)) {
      lease.add(Kind.GONE, sent, leases.millis());
    }
    return response;
  }

  private static WireRequest request(String call, LeaseHistory lease) {
    return V3Requests.post("lease/" + call, "{'ID':%d}", lease.id());
  }
}
