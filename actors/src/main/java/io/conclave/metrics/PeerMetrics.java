package io.conclave.metrics;

import io.conclave.member.peer.link.LinkState;
import io.conclave.metrics.Metrics.Value;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleConsumer;
import java.util.function.Function;

/** The {@code etcd_network_*} metrics of etcd 3 for the traffic between members. Thread-safe. */
public final class PeerMetrics extends Declarations {
  public final Value active =
      gauge(
          "etcd_network_active_peers",
          "1 if this member has received a message from the peer in the last few seconds.",
          "Local",
          "Remote");

  private final Histogram roundTrips =
      durations(
          0.0001,
          16,
          "etcd_network_peer_round_trip_time_seconds",
          "Time from a ping on a connection to the peer until its response.",
          "To");

  private final Map<String, Traffic> byMember = new ConcurrentHashMap<>();

  /**
   * The counters for one peer.
   *
   * @param roundTripSeconds records the duration of one round trip
   */
  public record Traffic(
      LongAdder sentBytes,
      LongAdder receivedBytes,
      LongAdder sendFailures,
      DoubleConsumer roundTripSeconds,
      LinkState link) {
    public Traffic(DoubleConsumer roundTripSeconds) {
      this(new LongAdder(), new LongAdder(), new LongAdder(), roundTripSeconds, new LinkState());
    }
  }

  PeerMetrics(PrometheusRegistry registry) {
    super(registry);
    perPeer("sent_bytes", "Bytes of the messages sent to the peer.", "To", Traffic::sentBytes);
    perPeer(
        "received_bytes",
        "Bytes of the messages received from the peer.",
        "From",
        Traffic::receivedBytes);
    perPeer(
        "sent_failures",
        "Messages for the peer while it was unreachable or its connection was full.",
        "To",
        Traffic::sendFailures);
  }

  private void perPeer(String name, String help, String label, Function<Traffic, LongAdder> count) {
    totals(
        series -> byMember.forEach((id, traffic) -> series.call(count.apply(traffic).sum(), id)),
        "etcd_network_peer_" + name + "_total",
        help,
        label);
  }

  /** Returns the counters for a member of the cluster, and adds its series if they are new. */
  public Traffic of(String memberId) {
    return byMember.computeIfAbsent(
        memberId, id -> new Traffic(roundTrips.labelValues(id)::observe));
  }

  /** Like {@link #of}, but adds no series. For an id from a message, which may be any value. */
  public Optional<Traffic> find(String memberId) {
    return Optional.ofNullable(byMember.get(memberId));
  }

  /** Returns the state of the link to a member, which is blank if it was never contacted. */
  public LinkState linkTo(String memberId) {
    return find(memberId).map(Traffic::link).orElseGet(LinkState::new);
  }
}
