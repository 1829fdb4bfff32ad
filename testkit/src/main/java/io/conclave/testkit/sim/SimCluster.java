package io.conclave.testkit.sim;

import io.conclave.keyspace.AppliedTree;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerAddress;
import io.conclave.raft.core.LogEntry;
import io.conclave.raft.core.LogEntry.Payload;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Membership.Change;
import io.conclave.raft.core.ProposalTracker.Attached;
import io.conclave.testkit.linear.History;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The state of one simulation: the hosts, the clock, the network, fault injection and checkers. */
final class SimCluster {
  static final long ID = 0xc0de;
  private static final long CHANGE_ON_ITS_WAY_MICROS = 100_000;
  private static final int TRACE_LINES_MAX = 500;

  /** A trace entry. It is formatted lazily, because few runs need the text. */
  private record TraceEntry(long atMicros, String where, Object event) {
    @Override
    public String toString() {
      return "%10.3f %s %s".formatted(atMicros / 1000.0, where, event);
    }
  }

  final RunPlan plan;
  final SimCompaction compaction;
  final SplittableRandom random;

  /** A separate generator for watches, so that they do not alter the rest of the run. */
  final SplittableRandom watchRandom;

  final SimClock clock = new SimClock();
  final Tally tally = new Tally();

  /** Whether a fault or a trial has filled any disk. */
  boolean diskWasFull;

  final SimNetwork network;
  final SafetyChecker checker = new SafetyChecker();
  final PromiseChecker promises = new PromiseChecker();
  final SyncChecker syncs = new SyncChecker();
  final StandbyChecker standbys = new StandbyChecker();
  final ReconfigurationChecker reconfigurations = new ReconfigurationChecker();
  final History history = new History();
  final KnownChanges changes = new KnownChanges();
  final Optional<LeaseRules> leaseRules;
  final SimFaults faults;
  final TargetedFaults targetedFaults;
  private final Map<MemberId, SimHost> memberHosts = new TreeMap<>();
  private final List<SimHost> impostors = new ArrayList<>();
  private final KeySpace emptyTree;
  private final Deque<TraceEntry> trace = new ArrayDeque<>();
  private final Membership founders;
  private Membership applied;
  private long appliedMembershipIndex;
  private long changesOpenUntilMicros;

  SimCluster(
      RunPlan plan,
      SimCompaction compaction,
      SplittableRandom random,
      SplittableRandom watchRandom) {
    this.plan = plan;
    this.compaction = compaction;
    this.random = random;
    this.watchRandom = watchRandom;
    this.network =
        new SimNetwork(clock, random.split(), tally, plan.options().batching().peerBytesMax());
    this.leaseRules =
        plan.kind() == RunPlan.Kind.LEASES
            ? Optional.of(new LeaseRules(clock, plan))
            : Optional.empty();
    this.faults = new SimFaults(this, random.split());
    this.targetedFaults = new TargetedFaults(this, faults, random.split());
    this.emptyTree = KeySpace.initial(plan.history());
    List<Membership.Member> initial = new ArrayList<>();
    for (int i = 1; i <= plan.voters(); i++) {
      initial.add(member(new MemberId(i), false));
    }
    this.founders = Membership.of(initial);
    this.applied = founders;
    for (Membership.Member each : initial) {
      SimHost host = memberHost(each);
      host.writeBootstrapEntry(founders);
      if (memberHosts.size() <= plan.lateFounders()) {
        tally.count(CountedEvent.FOUNDER_LATE);
        clock.after(random.nextLong(plan.pace().faultsMicros()), host::start);
      } else {
        host.start();
      }
    }
  }

  static Membership.Member member(MemberId id, boolean learner) {
    return new Membership.Member(id, "", List.of("http://m" + id + ":2380"), learner);
  }

  private SimHost memberHost(Membership.Member member) {
    String address = PeerAddress.ofUrl(member.peerUrls().getFirst()).orElseThrow();
    SimDisk disk = SimDisk.empty(random, tally);
    SimHost host = new SimHost(this, member.id(), address, disk);
    memberHosts.put(member.id(), host);
    return host;
  }

  /** Adds another host that claims to be member {@code id}. */
  SimHost impostor(MemberId id, SimDisk disk) {
    String address = "copy" + impostors.size() + "-of-m" + id + ":2380";
    SimHost host = new SimHost(this, id, address, disk);
    impostors.add(host);
    return host;
  }

  KeySpace emptyTree() {
    return emptyTree;
  }

  /** Returns the initial membership. */
  Membership founders() {
    return founders;
  }

  /** Returns the original host of each member, ordered by id. */
  List<SimHost> memberHosts() {
    return List.copyOf(memberHosts.values());
  }

  SimHost memberHost(MemberId id) {
    return memberHosts.get(id);
  }

  /** Returns the hosts with a running process, including impostors. */
  List<SimHost> up() {
    List<SimHost> up = new ArrayList<>(memberHosts.values());
    up.addAll(impostors);
    up.removeIf(host -> !host.isUp());
    return up;
  }

  /**
   * Returns the addresses of processes that still run on a falsified data directory. Those without
   * a membership are omitted: they start no handshake and do no harm.
   */
  List<String> unrefused() {
    return up().stream()
        .filter(host -> !host.isSound())
        .filter(host -> !host.member().core().membership().members().isEmpty())
        .map(SimHost::address)
        .toList();
  }

  /** Returns the newest membership that any member has applied. */
  Membership applied() {
    return applied;
  }

  /** Records that a membership change was requested and may be retried until the deadline. */
  void changeRequested(long deadlineMicros) {
    changesOpenUntilMicros = Math.max(changesOpenUntilMicros, deadlineMicros);
  }

  /** Whether a membership change may be in progress: requested, or logged but not applied. */
  boolean isChangeOpen() {
    return clock.nowMicros() < changesOpenUntilMicros + CHANGE_ON_ITS_WAY_MICROS
        || memberHosts.values().stream()
            .filter(SimHost::isUp)
            .map(host -> host.member().core().membership())
            .anyMatch(inForce -> !inForce.members().equals(applied.members()));
  }

  /** Applies a batch to the tree of {@code host}, checks it, and reports the outcomes. */
  void applied(SimHost host, AppliedTree tree, List<Attached<Proposer>> batch) {
    List<LogEntry> entries = batch.stream().map(Attached::entry).toList();
    for (int done = 0; done < entries.size(); ) {
      AppliedTree.Applied part = tree.apply(entries.subList(done, entries.size()));
      part.events().stream()
          .filter(event -> event.event().action() == KeyEvent.Action.EXPIRE)
          .forEach(event -> tally.count(CountedEvent.KEY_EXPIRED));
      for (Outcome outcome : part.outcomes()) {
        LogEntry entry = entries.get(done);
        checker.applies(host.id, entry, outcome);
        leaseRules.ifPresent(rules -> rules.applies(entry));
        batch.get(done).reply().ifPresent(waiting -> waiting.applied(outcome, entry.position()));
        if (entry.payload() instanceof Payload.Reconfigure reconfigure) {
          follow(entry, reconfigure);
        }
        done++;
      }
    }
  }

  private void follow(LogEntry entry, Payload.Reconfigure reconfigure) {
    if (entry.index() > appliedMembershipIndex) {
      appliedMembershipIndex = entry.index();
      applied = reconfigure.membership();
      changed(entry, reconfigure.change());
    }
  }

  /** Handles a membership change when the first member applies it. */
  private void changed(LogEntry entry, Change change) {
    switch (change) {
      case Change.Add(Membership.Member added) -> {
        tally.count(added.standby() ? CountedEvent.STANDBY_ADDED : CountedEvent.MEMBER_ADDED);
        SimHost host = memberHost(added);
        clock.after(random.nextLong(300_000), host::start);
      }
      case Change.Promote(MemberId id) ->
          tally.count(
              standbys.wasAdded(id)
                  ? CountedEvent.STANDBY_PROMOTED
                  : CountedEvent.LEARNER_PROMOTED);
      case Change.Demote(MemberId id) -> {
        tally.count(CountedEvent.VOTER_DEMOTED);
        if (checker.isLeader(id, entry.term())) {
          tally.count(CountedEvent.LEADER_DEMOTED_ITSELF);
        }
      }
      case Change.Remove(MemberId gone) -> {
        tally.count(CountedEvent.MEMBER_REMOVED);
        if (checker.isLeader(gone, entry.term())) {
          tally.count(CountedEvent.LEADER_REMOVED_ITSELF);
        }
      }
      case Change.UpdatePeerUrls ignored -> tally.count(CountedEvent.URLS_CHANGED);
    }
  }

  void trace(String where, Object event) {
    trace.add(new TraceEntry(clock.nowMicros(), where, event));
    if (trace.size() > TRACE_LINES_MAX) {
      trace.removeFirst();
    }
  }

  /** Returns the most recent events, one per line. */
  String trace() {
    return trace.stream().map(TraceEntry::toString).collect(Collectors.joining("\n"));
  }
}
