package io.conclave.http.keys.v3;

import io.conclave.http.MemberGateways;
import io.conclave.http.grpc.Status;
import io.conclave.keyspace.tree.Command;
import io.conclave.raft.MemberReply;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.raft.peer.PeerMessage.LeaseResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Renews leases for all clients of this member. What they ask for while an entry is under way goes
 * together into the next one, so that many thousands a second cost few entries.
 */
final class Renewals {
  /** More responses than this are sent from a thread of their own, not from the member's. */
  private static final int QUICK_RESPONSES_MAX = 64;

  private static final Status UNCONFIRMED =
      new Status(
          Status.Code.UNAVAILABLE,
          "the lease may be expiring, and the cluster cannot write to its log now; try again");

  /** Of all clients, until they take their answers; each takes some 50 bytes. */
  private static final int OPEN_MAX = 500_000;

  private final MemberGateways gateways;
  private final AtomicInteger open = new AtomicInteger();

  /** In the order in which they came; guarded by this. */
  private List<Renewal> waiting = new ArrayList<>();

  private boolean underWay;

  private record Renewal(long lease, KeepAlive asker) {}

  Renewals(MemberGateways gateways) {
    this.gateways = gateways;
  }

  /**
   * Whoever has much open gets less than others: there is always some room left for who comes next.
   *
   * @param openBefore of the same client
   * @return false if there is no room for it
   */
  boolean renew(long lease, int openBefore, KeepAlive asker) {
    if (openBefore >= OPEN_MAX - open.get()) {
      return false;
    }
    open.incrementAndGet();
    synchronized (this) {
      waiting.add(new Renewal(lease, asker));
    }
    propose();
    return true;
  }

  /** Clients have taken so many answers, or have gone; less than none if they could not. */
  void leave(int answers) {
    open.addAndGet(-answers);
  }

  private void propose() {
    List<Renewal> together = takeWaiting();
    if (together.isEmpty()) {
      return;
    }
    Executor thread =
        together.size() <= QUICK_RESPONSES_MAX ? Runnable::run : Thread::startVirtualThread;
    gateways
        .member()
        .renew(together.stream().map(Renewal::lease).toList(), gateways.deadlineNanos())
        .thenAcceptAsync(
            reply -> {
              answer(together, reply); // before others are under way, which may overtake it
              synchronized (this) {
                underWay = false;
              }
              propose();
            },
            thread);
  }

  /** Nothing while others are under way. */
  private synchronized List<Renewal> takeWaiting() {
    if (underWay || waiting.isEmpty()) {
      return List.of();
    }
    underWay = true;
    List<Renewal> all = waiting;
    int count = Math.min(Command.KeepAlive.LEASES_MAX, all.size());
    waiting = new ArrayList<>(all.subList(count, all.size()));
    return all.subList(0, count);
  }

  private void answer(List<Renewal> together, MemberReply<LeaseResponse> reply) {
    switch (reply) {
      case MemberReply.Done(LeaseResponse response, LogPosition _) -> {
        for (int i = 0; i < together.size(); i++) {
          Renewal one = together.get(i);
          long seconds = response.seconds().get(i);
          if (seconds == LeaseResponse.UNCONFIRMED) {
            leave(1);
            one.asker.failed(UNCONFIRMED);
          } else {
            one.asker.renewed(one.lease, Math.max(0, seconds), response.revision());
          }
        }
      }
      case MemberReply.Failed(Failure why) -> {
        Status status = Writes.unavailable(why.cause());
        leave(together.size());
        together.forEach(one -> one.asker.failed(status));
      }
    }
  }
}
