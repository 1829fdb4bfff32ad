package io.conclave.member.loop;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.LeaseRequest;
import io.conclave.member.peer.PeerMessage.LeaseResponse;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Renews and expires leases for a leader during one term.
 *
 * <p>While there are leases, it makes a linearizable read in each heartbeat interval. A completed
 * read proves that renewals were possible, and advances the {@link LeaseClock}; a gap between two
 * reads is a pause. So a leader that is cut off or frozen expires nothing, even before it notices.
 * A read does not count while the log is stalled: the holder of a lease whose grant waits there
 * cannot renew it yet.
 *
 * <p>A {@link LeaseRequest} needs such a read too, but no disk. Its renewals stay in memory until
 * the log accepts them, and always enter the log before the next {@link Command.ExpireLeases}. If
 * the leader fails first, its successor's extension covers them.
 */
final class LeaseKeeper {
  /** A new leader's clock is logged often, so that short terms count toward expiry as well. */
  private static final int AGE_PER_LOG_INTERVAL = 4;

  /** The operations of the leading member that the lease keeper calls. */
  interface Leader {
    /** The present cluster time in milliseconds. */
    long now();

    /** Starts a linearizable read. */
    void read(Request.Reader reader);

    /** Appends a command in this term; false if the log does not accept it now. */
    boolean append(Command command);

    /** Whether the applied tree shows everything that {@link #append} accepted. */
    boolean hasAppliedOwnEntries();

    /** The index of the last entry in the log. */
    long lastIndex();

    /** The index of the last entry in the applied tree. */
    long appliedIndex();
  }

  private final Leader leader;
  private final LeaseTiming timing;

  /** The time of each in-memory renewal, by lease id. No entry has been appended for these yet. */
  private Map<Long, Long> unlogged = new LinkedHashMap<>();

  /** The time of each renewal whose entry is appended but not applied yet, by lease id. */
  private Map<Long, Long> appended = Map.of();

  /** The newest clock that was appended in this term. */
  private LeaseClock appendedClock = LeaseClock.ZERO;

  /**
   * The current lease clock, which is ahead of the one in the log; valid once {@link #started} is
   * set.
   */
  private LeaseClock clock = LeaseClock.ZERO;

  private boolean started;
  private boolean probing;
  private long probedAt;

  /** Renewals wait for this time, so that those of one heartbeat interval share an entry. */
  private long nextRenewalsAt;

  /**
   * The end of the log when the clock last advanced. The clock does not advance again until this
   * index is applied.
   */
  private long awaitedIndex;

  LeaseKeeper(Leader leader, LeaseTiming timing) {
    this.leader = leader;
    this.timing = timing;
  }

  /**
   * Starts the reads and appends that are due. Call it at each tick and after entries were applied.
   *
   * @param tree the newest applied tree
   */
  void advance(KeySpace tree) {
    if (!tree.supports(CommandVersion.LEASE_CLOCK) || !leader.hasAppliedOwnEntries() && !started) {
      return;
    }
    if (tree.nextLeaseCheck().isEmpty()) {
      idle(tree);
      return;
    }
    if (!probing && (!started || leader.now() - probedAt >= timing.heartbeatMillis())) {
      probedAt = leader.now();
      probing = true;
      read(confirmed -> probing = false, () -> probing = false);
    }
    if (started && leader.hasAppliedOwnEntries()) {
      appended = Map.of();
      if (!isClockDue(tree) && leader.now() < nextRenewalsAt) {
        return;
      }
      if (appendRenewals() && isClockDue(tree) && leader.append(new Command.ExpireLeases(clock))) {
        appendedClock = clock;
      }
    }
  }

  /**
   * Counts a coming jump of cluster time against the leases; it would otherwise be a pause.
   *
   * @return false if nothing was counted, because the clock could not be appended right now
   */
  boolean skip(long millis) {
    if (!started || !leader.hasAppliedOwnEntries() || !appendRenewals()) {
      return false;
    }
    clock = clock.runningUntil(clock.confirmedAt() + millis);
    return true;
  }

  /** Without leases no reads are needed, and a pause only matters to grants that are under way. */
  private void idle(KeySpace tree) {
    unlogged.clear();
    if (leader.appliedIndex() == leader.lastIndex()) {
      clock = tree.leaseClock().runningUntil(leader.now());
      started = true;
    } else {
      confirmed(tree, leader.now());
    }
  }

  /** Returns whether all renewals are in the log now. */
  private boolean appendRenewals() {
    if (unlogged.isEmpty()) {
      return true;
    }
    Map<Long, Long> accepted = new LinkedHashMap<>();
    appended = accepted;
    while (!unlogged.isEmpty()) {
      List<Long> ids = unlogged.keySet().stream().limit(Command.KeepAlive.LEASES_MAX).toList();
      if (!leader.append(new Command.KeepAlive(ids))) {
        return false;
      }
      ids.forEach(id -> accepted.put(id, unlogged.remove(id)));
    }
    unlogged = new LinkedHashMap<>(); // frees the table, which may have grown large
    nextRenewalsAt = leader.now() + timing.heartbeatMillis();
    return true;
  }

  private boolean isClockDue(KeySpace tree) {
    LeaseClock logged = tree.leaseClock();
    long interval =
        Math.min(
            (clock.confirmedAt() - clock.extendedAt()) / AGE_PER_LOG_INTERVAL,
            KeySpace.STAMP_INTERVAL_MILLIS);
    return clock.resumedAt() != logged.resumedAt()
        || clock.confirmedAt() >= tree.nextLeaseCheck().orElseThrow()
        || clock.confirmedAt() - logged.confirmedAt() > interval;
  }

  /** Responds after a quorum has confirmed the leader; without a quorum it does not respond. */
  void serve(LeaseRequest request, Consumer<LeaseResponse> respond) {
    read(
        tree -> {
          List<Long> seconds = new ArrayList<>(request.leases().size());
          for (long id : request.leases()) {
            seconds.add(
                tree.lease(id)
                    .map(lease -> request.renews() ? renew(lease, tree) : secondsLeft(lease))
                    .orElse(LeaseResponse.NOT_FOUND));
          }
          respond.accept(new LeaseResponse(request.id(), seconds, tree.revision()));
        },
        () -> {});
  }

  /**
   * A renewal in memory is only confirmed if it holds whatever happens to this leader: no appended
   * entry expires the lease, and the next leader can still extend it by a whole TTL.
   */
  private long renew(Lease lease, KeySpace tree) {
    unlogged.put(lease.id(), leader.now());
    boolean mayExpire =
        !appended.containsKey(lease.id())
            && appendedClock.deadline(lease) <= appendedClock.confirmedAt();
    return mayExpire || !isExtensible(lease, tree.leaseClock())
        ? LeaseResponse.UNCONFIRMED
        : lease.seconds();
  }

  private boolean isExtensible(Lease lease, LeaseClock logged) {
    boolean afterAppended =
        appended.containsKey(lease.id())
            || appendedClock.deadlineMax(lease) - appendedClock.confirmedAt() >= lease.millis();
    return afterAppended && logged.deadlineMax(lease) - logged.confirmedAt() >= lease.millis();
  }

  private long secondsLeft(Lease lease) {
    Long renewedAt = unlogged.getOrDefault(lease.id(), appended.get(lease.id()));
    long now = leader.now();
    long pausedAt = Math.max(clock.confirmedAt() + timing.delayMillisMax(), lease.renewedAt());
    long byClock = clock.deadline(lease) - Math.min(now, pausedAt);
    long byRenewal = renewedAt == null ? 0 : renewedAt + lease.millis() - now;
    return Math.max(0, Math.max(byClock, byRenewal)) / 1000;
  }

  private void read(Consumer<KeySpace> completed, Runnable failed) {
    leader.read(
        new Request.Reader() {
          @Override
          public void applied(KeySpace tree, LogPosition position) {
            confirmed(tree, leader.now());
            completed.accept(tree);
          }

          @Override
          public void failed(Failure why) {
            failed.run();
          }
        });
  }

  /**
   * Advances the clock after a quorum has confirmed this leader. {@code tree} holds all entries of
   * earlier terms.
   */
  private void confirmed(KeySpace tree, long now) {
    if (leader.appliedIndex() < awaitedIndex) {
      return;
    }
    awaitedIndex = leader.lastIndex();
    long gap = now - clock.confirmedAt();
    if (!started) {
      started = true;
      clock = tree.leaseClock().pausedUntil(now).extended(timing.electionMillis());
    } else if (gap <= timing.delayMillisMax()) {
      clock = clock.runningUntil(now);
    } else {
      clock = clock.runningUntil(clock.confirmedAt() + timing.delayMillisMax()).pausedUntil(now);
      if (gap >= timing.electionMillis()) {
        clock = clock.extended(timing.electionMillis());
      }
    }
  }
}
