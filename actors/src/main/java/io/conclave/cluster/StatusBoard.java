package io.conclave.cluster;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.Publications;
import io.conclave.member.peer.Release;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the newest status of each member for readers in this process. It needs neither a quorum nor
 * a running actor, and keeps the last status of a silent member until Raft removes that member.
 *
 * <p>The age of a status counts from its arrival, so the clocks of the members need not agree. One
 * actor writes; any thread may read.
 */
public final class StatusBoard {
  private static final Logger LOG = LoggerFactory.getLogger(StatusBoard.class);

  private final Publications raft;
  private final Supplier<MemberStatus> own;
  private final LongSupplier nanoTime;
  private final Map<MemberId, Long> seenStamps = new ConcurrentHashMap<>();
  private final Map<MemberId, Arrival> arrivals = new ConcurrentHashMap<>();
  private final boolean clusterIsOn;
  private volatile Optional<Supplier<ClientSummary>> ownClients = Optional.empty();

  private record Arrival(MemberStatus status, long atNanos) {}

  /**
   * @param own measures the status of the local member
   * @param clusterIsOn whether this process takes part in Pekko Cluster
   */
  public StatusBoard(
      Publications raft, Supplier<MemberStatus> own, boolean clusterIsOn, LongSupplier nanoTime) {
    this.raft = raft;
    this.own = own;
    this.clusterIsOn = clusterIsOn;
    this.nanoTime = nanoTime;
  }

  /** Returns the newest status of a member. That of the local member is measured now. */
  public Optional<KnownStatus> of(MemberId member) {
    if (member.equals(self())) {
      return Optional.of(new KnownStatus(own.get(), Duration.ZERO));
    }
    return Optional.ofNullable(arrivals.get(member))
        .map(arrival ->
            new KnownStatus(
                arrival.status(), Duration.ofNanos(nanoTime.getAsLong() - arrival.atNanos())));
  }

  /** Returns the reason, in case the status of another member is missing or out of date. */
  public StatusGap gap() {
    return clusterIsOn ? StatusGap.NOT_RECEIVED : StatusGap.CLUSTER_OFF;
  }

  MemberId self() {
    return raft.view().get().self();
  }

  /** Sets the source of the local member's clients, which exists only once the APIs do. */
  public void readClientsFrom(Supplier<ClientSummary> source) {
    ownClients = Optional.of(source);
  }

  /** Measures the local member. Unlike {@link #of}, this takes the time to include its clients. */
  public MemberStatus measureOwn() {
    return own.get().withClients(ownClients.map(Supplier::get));
  }

  /**
   * Takes over the new entries of the members in Raft's configuration. An entry counts as new only
   * if it replaces an earlier one while Raft reaches its member. Any other entry may have been in
   * the table for minutes.
   */
  void update(StatusTable table) {
    var members = raft.tree().get().members().stream().map(ClusterMember::id).toList();
    seenStamps.keySet().retainAll(members);
    arrivals.keySet().retainAll(members);
    for (MemberId member : members) {
      StatusTable.Entry entry = table.entries().get(member);
      if (entry == null || member.equals(self())) {
        continue;
      }
      Long before = seenStamps.put(member, entry.stamp());
      if (before != null && before != entry.stamp() && raft.reachable().get().contains(member)) {
        StatusCodec.decode(entry.status()).ifPresent(status -> arrived(member, status));
      }
    }
  }

  /** A peer that is too old is only reported, or one such process could stop the majority. */
  private void arrived(MemberId member, MemberStatus status) {
    Arrival before = arrivals.put(member, new Arrival(status, nanoTime.getAsLong()));
    var release = new Release(status.version());
    if (release.isTooOldForPeer()
        && (before == null || !before.status().version().equals(status.version()))) {
      LOG.atError().addKeyValue("peer", member).log(release.reportTooOld("a peer"));
    }
  }
}
