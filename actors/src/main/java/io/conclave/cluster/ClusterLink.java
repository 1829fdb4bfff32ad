package io.conclave.cluster;

import io.conclave.keyspace.state.ClusterMember;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.member.peer.ArteryConnections;
import io.conclave.member.peer.PeerAddress;
import io.conclave.metrics.CountedSupervision;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.ClusterEvent.ReachabilityEvent;
import org.apache.pekko.cluster.ClusterEvent.UnreachableMember;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.JoinSeedNodes;
import org.apache.pekko.cluster.typed.Subscribe;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that makes Pekko Cluster follow Raft. It joins the Pekko cluster once Raft has a leader
 * ({@link SeedPlan}), then starts the {@link StatusExchange} and downs nodes ({@link DowningPlan}).
 * It also reports unreachable members to Raft. Raft never waits for it (architecture, "Status").
 */
public final class ClusterLink extends AbstractMatchingBehavior<ClusterLink.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterLink.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final String ROLE_PREFIX = "member-";

  /** Distributed Data sends its gossip only to nodes with this role, also in release 1.7.0. */
  private static final String STATUS_ROLE = "status";

  private static final String EXCHANGE = "status";

  private final Cluster cluster;
  private final Map<UniqueAddress, Long> unreachableSinceNanos = new HashMap<>();
  private final Setup setup;
  private List<String> seeds = List.of();
  private Set<UniqueAddress> downed = Set.of();
  private long downedChangedNanos = System.nanoTime();

  /** The actor's messages, all of them local. */
  sealed interface Command {}

  private enum Clock implements Command {
    TICK
  }

  private record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

  private record LiftQuarantine(Address node) implements Command {}

  /**
   * @param raft the published state of the local Raft member
   * @param address host and port of this process
   * @param unreachable called with a peer that became unreachable, as a hint to probe it
   * @param statuses receives the status of the other members
   */
  public record Setup(
      Publications raft, String address, Consumer<MemberId> unreachable, StatusBoard statuses) {}

  private ClusterLink(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
    super(context);
    this.setup = setup;
    this.cluster = Cluster.get(context.getSystem());
    ActorRef<MemberEvent> members =
        context.messageAdapter(MemberEvent.class, ClusterEventReceived::new);
    ActorRef<ReachabilityEvent> reachability =
        context.messageAdapter(ReachabilityEvent.class, ClusterEventReceived::new);
    cluster.subscriptions().tell(Subscribe.create(members, MemberEvent.class));
    cluster.subscriptions().tell(Subscribe.create(reachability, ReachabilityEvent.class));
    timers.startTimerWithFixedDelay(Clock.TICK, Duration.ZERO, INTERVAL);
  }

  /** To be spawned once per actor system, whose provider must be {@code cluster}. */
  public static Behavior<Command> create(Setup setup) {
    return CountedSupervision.of(
        Behaviors.<Command>withTimers(
            timers -> Behaviors.setup(context -> new ClusterLink(context, timers, setup))),
        SupervisorStrategy.restart());
  }

  /** Returns the Pekko Cluster roles of a process that runs {@code member}. */
  public static List<String> roles(MemberId member) {
    return List.of(ROLE_PREFIX + member, STATUS_ROLE);
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case Clock.TICK -> onTick();
      case LiftQuarantine(Address node) ->
          ArteryConnections.liftQuarantine(getContext().getSystem().classicSystem(), node);
      case ClusterEventReceived(ClusterDomainEvent event) -> onClusterEvent(event);
    }
    return this;
  }

  private void onTick() {
    if (cluster.isTerminated()) {
      return;
    }
    if (cluster.selfMember().status().equals(MemberStatus.removed())) {
      join();
      return;
    }
    List<Member> nodes = new ArrayList<>();
    cluster.state().getMembers().forEach(nodes::add);
    // A single member never needs Distributed Data, and no member needs it during its start.
    if (nodes.size() > 1 && getContext().getChild(EXCHANGE).isEmpty()) {
      getContext().spawn(StatusExchange.create(setup.statuses()), EXCHANGE);
    }
    down(nodes);
  }

  private void down(List<Member> nodes) {
    Set<UniqueAddress> unreachable =
        cluster.state().getUnreachable().stream()
            .map(Member::uniqueAddress)
            .collect(Collectors.toSet());
    long now = System.nanoTime();
    unreachableSinceNanos.keySet().retainAll(unreachable);
    unreachable.forEach(node -> unreachableSinceNanos.putIfAbsent(node, now - 1));
    Set<UniqueAddress> downedNow =
        nodes.stream()
            .filter(node -> node.status().equals(MemberStatus.down()))
            .map(Member::uniqueAddress)
            .collect(Collectors.toSet());
    if (!downedNow.equals(downed)) {
      downed = downedNow;
      downedChangedNanos = now;
    }
    if (unreachable.isEmpty()) {
      return;
    }
    MemberView view = setup.raft().view().get();
    var plan =
        new DowningPlan(
            view.self(),
            view.leader(),
            setup.raft().tree().get().members().stream()
                .map(ClusterMember::id)
                .collect(Collectors.toSet()),
            setup.raft().reachable().get(),
            nodes.stream().map(node -> describe(node, now)).toList(),
            Duration.ofNanos(now - downedChangedNanos));
    for (DowningPlan.Node node : plan.nodesToDown()) {
      LOG.atInfo()
          .addKeyValue("id", node.member())
          .addKeyValue("address", PeerAddress.forDisplay(node.address()))
          .log(
              "removing an unreachable process from Pekko Cluster; Raft's membership is unchanged");
      cluster.manager().tell(new Down(address(node.address())));
    }
  }

  private DowningPlan.Node describe(Member node, long nowNanos) {
    return new DowningPlan.Node(
        node.address().getHost().orElseThrow() + ":" + node.address().getPort().orElseThrow(),
        id(node).orElse(MemberId.NONE),
        node.status().equals(MemberStatus.down()),
        Duration.ofNanos(
            nowNanos - unreachableSinceNanos.getOrDefault(node.uniqueAddress(), nowNanos)));
  }

  /** A process that has joined ignores later joins, so the plan only matters until then. */
  private void join() {
    List<String> plan = SeedPlan.of(setup.raft()).seeds(setup.address());
    if (!plan.isEmpty() && !plan.equals(seeds)) {
      seeds = plan;
      cluster.manager().tell(new JoinSeedNodes(plan.stream().map(ClusterLink::address).toList()));
    }
  }

  private void onClusterEvent(ClusterDomainEvent event) {
    if (event instanceof UnreachableMember silent) {
      logEvent(silent.member(), "Pekko Cluster cannot reach a member");
      id(silent.member()).ifPresent(setup.unreachable());
    } else if (event instanceof ReachabilityEvent back) {
      logEvent(back.member(), "Pekko Cluster reaches a member again");
    } else if (event instanceof MemberEvent change) {
      logEvent(change.member(), "the status of a node in Pekko Cluster changed");
      if (change instanceof MemberRemoved removed
          && removed.previousStatus().equals(MemberStatus.down())) {
        // Pekko now quarantines the process. If it still runs, Raft needs its handshakes.
        getContext()
            .scheduleOnce(
                INTERVAL, getContext().getSelf(), new LiftQuarantine(removed.member().address()));
      }
    }
  }

  /** Logs at debug level only, because Raft already reports unreachable peers to the operator. */
  private void logEvent(Member peer, String text) {
    LOG.atDebug()
        .addKeyValue("member", setup.raft().view().get().self())
        .addKeyValue("peer", id(peer).map(MemberId::toString).orElse("unknown"))
        .addKeyValue("address", PeerAddress.forDisplay(peer.address().hostPort()))
        .addKeyValue("status", peer.status())
        .log(text);
  }

  /**
   * Extracts the member id from the roles. They come from another process, and may be malformed.
   */
  private static Optional<MemberId> id(Member member) {
    try {
      return member.getRoles().stream()
          .filter(role -> role.startsWith(ROLE_PREFIX))
          .map(role -> MemberId.parse(role.substring(ROLE_PREFIX.length())))
          .findFirst();
    } catch (NumberFormatException noId) {
      return Optional.empty();
    }
  }

  private static Address address(String hostAndPort) {
    return AddressFromURIString.parse("pekko://" + PeerAddress.SYSTEM + "@" + hostAndPort);
  }
}
