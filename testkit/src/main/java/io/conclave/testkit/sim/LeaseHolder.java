package io.conclave.testkit.sim;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.member.loop.Request;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * A client that holds one lease at a time, and renews it three times in a TTL, as etcd's clients
 * do. While a renewal gets no response, it reconnects to one member after the other.
 */
final class LeaseHolder {
  /** The shortest lease that a cluster grants at the election timeout of these runs. */
  static final long SECONDS = 1;

  private static final long TTL_MILLIS = SECONDS * 1000;
  private static final long STEP_MICROS = 30_000;
  private static final long PATIENCE_MILLIS = 2_000;
  private static final long LEASES_PER_HOLDER = 1_000_000;

  private final SimCluster cluster;
  private final LeaseRules rules;
  private final RandomGenerator random;
  private long lease;
  private long grantSentMillis = -PATIENCE_MILLIS;
  private long renewalSentMillis;
  private long renewedMillis;
  private long respondedMillis;
  private int connection;
  private boolean reconnects = true;
  private boolean stopped;

  /**
   * @param number the holder's number, starting at 1
   */
  LeaseHolder(int number, SimCluster cluster, LeaseRules rules, RandomGenerator random) {
    this.cluster = cluster;
    this.rules = rules;
    this.random = random;
    this.lease = number * LEASES_PER_HOLDER;
    this.connection = number;
    cluster.clock.after(random.nextLong(STEP_MICROS), this::step);
  }

  /** Stops renewing the present lease and returns its id. The holder goes on with a new one. */
  long abandon() {
    rules.abandon(lease);
    grantSentMillis = -PATIENCE_MILLIS;
    return lease++;
  }

  void stop() {
    abandon();
    stopped = true;
  }

  boolean hasLease() {
    return rules.exists(lease);
  }

  /**
   * Stops reconnecting. From now on the holder's member must respond at least once in every TTL.
   */
  void stayConnected() {
    reconnects = false;
    respondedMillis = cluster.clock.nowMillis();
  }

  private void step() {
    if (stopped) {
      return;
    }
    long now = cluster.clock.nowMillis();
    SafetyChecker.check(
        reconnects || now - respondedMillis < TTL_MILLIS,
        "the holder of lease %d gets no response from %s for a whole TTL",
        lease,
        member());
    if (!hasLease()) {
      grant(now);
    } else if (now - renewedMillis >= TTL_MILLIS / 3) {
      renew(now);
    } else if (random.nextInt(10) == 0) {
      sendLeaseRequest(false, now);
    }
    cluster.clock.after(STEP_MICROS, this::step);
  }

  private void grant(long now) {
    if (now - grantSentMillis >= PATIENCE_MILLIS) {
      abandon();
      rules.hold(lease);
      grantSentMillis = now;
      connection++;
      var grant = CommandCodec.encode(new Command.Grant(lease, SECONDS));
      send(new Request.Propose(grant, deadlineNanos(now), Operator.IGNORED));
    }
  }

  private void renew(long now) {
    boolean isRepeated = renewalSentMillis > renewedMillis;
    if (isRepeated && !reconnects && now - renewalSentMillis < TTL_MILLIS / 3) {
      return;
    }
    if (isRepeated && reconnects) {
      connection++;
      cluster.tally.count(CountedEvent.HOLDER_RECONNECTED);
    }
    renewalSentMillis = now;
    sendLeaseRequest(true, now);
  }

  private void sendLeaseRequest(boolean renews, long sentMillis) {
    long id = lease;
    Request.LeaseCaller caller =
        new Request.LeaseCaller() {
          @Override
          public void responded(LeaseResponse response) {
            long seconds = response.seconds().getFirst();
            SafetyChecker.check(
                seconds != LeaseResponse.NOT_FOUND || !rules.exists(id),
                "lease %d exists, but is not found",
                id);
            if (seconds >= 0) {
              rules.promised(id, sentMillis + seconds * 1000);
            }
            if (renews && seconds > 0 && id == lease) {
              renewedMillis = Math.max(renewedMillis, sentMillis);
              respondedMillis = cluster.clock.nowMillis();
            }
          }

          @Override
          public void failed(Failure why) {}
        };
    send(new Request.Leases(renews, List.of(id), deadlineNanos(sentMillis), caller));
  }

  private static long deadlineNanos(long nowMillis) {
    return (nowMillis + PATIENCE_MILLIS) * 1_000_000;
  }

  private void send(Request request) {
    member().ifPresent(host -> host.member().submitUnlessPaused(request));
  }

  private Optional<SimHost> member() {
    List<SimHost> members =
        cluster.up().stream()
            .filter(host -> host.leads() || cluster.applied().member(host.id).isPresent())
            .toList();
    return members.isEmpty()
        ? Optional.empty()
        : Optional.of(members.get(connection % members.size()));
  }
}
