package io.conclave.member.loop;

import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.LeaseRequest;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/**
 * The requests about leases that this member's clients wait for.
 *
 * <p>A renewal is sent to the leader's {@link LeaseKeeper}, which needs no disk to confirm it. If
 * the keeper is slow or cannot confirm it, the renewal is also proposed like any write, and sent
 * again. Renewing twice does no harm, and the first response counts. A request for the remaining
 * time always goes to the keeper, because only that knows the renewals and pauses that are not in
 * the log yet.
 */
final class LeaseRequests {
  /**
   * Renewals fail after a third of the TTL without a leader, so that a client that renews three
   * times per TTL can still try another member.
   */
  private static final int TTL_PARTS = 3;

  private final Requests requests;
  private final BiConsumer<MemberId, LeaseRequest> send;
  private final LeaseTiming timing;
  private final Map<Long, Pending> pending = new LinkedHashMap<>();
  private MemberId leader = MemberId.NONE;
  private long leaderSeenNanos;
  private long nextId = 1;

  /** False below the command version at which the leader's {@link LeaseKeeper} begins. */
  private boolean leaderHasKeeper;

  private final class Pending implements Proposer {
    private final Request.Leases request;
    private final LeaseRequest message;

    /** Whether the caller has its result. Also set on the key space's thread. */
    private final AtomicBoolean done = new AtomicBoolean();

    /** Whether this is a renewal that has not been proposed yet. */
    private boolean mayPropose;

    private boolean sendNow;
    private long sentNanos;

    private Pending(long id, Request.Leases request, long nowNanos) {
      this.request = request;
      this.message = new LeaseRequest(id, request.renews(), request.leases());
      this.sentNanos = nowNanos;
      this.mayPropose = request.renews();
    }

    @Override
    public void applied(Outcome outcome, LogPosition position) {
      Outcome.Renewed renewed = (Outcome.Renewed) outcome;
      List<Long> seconds =
          renewed.seconds().stream().map(ttl -> ttl == 0 ? LeaseResponse.NOT_FOUND : ttl).toList();
      respond(new LeaseResponse(message.id(), seconds, renewed.index()));
    }

    @Override
    public void failed(Failure why) {
      if (leaderHasKeeper) {
        sendNow = true;
      } else {
        fail(why);
      }
    }

    private void respond(LeaseResponse response) {
      if (!done.getAndSet(true)) {
        request.caller().responded(response);
      }
    }

    private void fail(Failure why) {
      if (!done.getAndSet(true)) {
        request.failed(why);
      }
    }
  }

  /**
   * @param send sends a request to the keeper of a member, which may be this one; may lose it
   */
  LeaseRequests(
      Requests requests,
      BiConsumer<MemberId, LeaseRequest> send,
      LeaseTiming timing,
      long nowNanos) {
    this.requests = requests;
    this.send = send;
    this.timing = timing;
    this.leaderSeenNanos = nowNanos;
  }

  void take(Request.Leases request, KeySpace tree, long nowNanos) {
    Pending next = new Pending(nextId++, request, nowNanos);
    pending.put(next.message.id(), next);
    if (next.mayPropose && !knowsKeeper()) {
      propose(next, tree, nowNanos);
    } else {
      sendToLeader(next, nowNanos);
    }
  }

  private boolean knowsKeeper() {
    return leaderHasKeeper && !leader.isNone();
  }

  private void propose(Pending one, KeySpace tree, long nowNanos) {
    one.mayPropose = false;
    one.sendNow = false;
    one.sentNanos = nowNanos;
    Command renewal = new Command.KeepAlive(one.request.leases());
    requests.propose(
        new Request.Propose(CommandCodec.encode(renewal), one.request.deadlineNanos(), one), tree);
  }

  private void sendToLeader(Pending one, long nowNanos) {
    if (knowsKeeper()) {
      one.sendNow = false;
      one.sentNanos = nowNanos;
      send.accept(leader, one.message);
    }
  }

  void received(LeaseResponse response) {
    Pending one = pending.get(response.id());
    if (one != null && one.request.leases().size() == response.seconds().size()) {
      if (one.mayPropose && response.seconds().contains(LeaseResponse.UNCONFIRMED)) {
        one.sendNow = true;
      } else {
        one.respond(response);
      }
    }
  }

  void roleChanged(Effect.RoleChanged change) {
    leader = change.leader();
    pending.values().forEach(one -> one.sendNow |= one.mayPropose);
  }

  /** Resends overdue requests, and fails those that have waited too long. */
  void tick(KeySpace tree, long nowNanos) {
    leaderHasKeeper = tree.supports(CommandVersion.LEASE_CLOCK);
    if (!leader.isNone()) {
      leaderSeenNanos = nowNanos;
    }
    long leaderlessMillis = (nowNanos - leaderSeenNanos) / LeaseTiming.NANOS_PER_MILLI;
    pending.values().removeIf(one -> one.done.get());
    for (Pending one : List.copyOf(pending.values())) {
      long waitedMillis = (nowNanos - one.sentNanos) / LeaseTiming.NANOS_PER_MILLI;
      if (nowNanos - one.request.deadlineNanos() >= 0
          || shouldTryElsewhere(one, tree, leaderlessMillis)) {
        one.fail(new Failure.Unknown(false, leader.isNone()));
      } else if (one.sendNow || waitedMillis >= timing.delayMillisMax()) {
        if (one.mayPropose) {
          propose(one, tree, nowNanos);
        } else {
          sendToLeader(one, nowNanos);
        }
      }
    }
  }

  /**
   * A member without a leader may be cut off from a majority that has one. It must release its
   * clients while they can still renew their leases there.
   */
  private boolean shouldTryElsewhere(Pending one, KeySpace tree, long leaderlessMillis) {
    return leaderlessMillis >= timing.electionMillis()
        && one.request.leases().stream()
            .flatMap(id -> tree.lease(id).stream())
            .mapToLong(Lease::millis)
            .anyMatch(ttl -> leaderlessMillis >= ttl / TTL_PARTS);
  }

  /** Fails all requests, because the member is stopping. */
  void abandon() {
    pending.values().forEach(one -> one.fail(new Failure.Stopped()));
    pending.clear();
  }
}
