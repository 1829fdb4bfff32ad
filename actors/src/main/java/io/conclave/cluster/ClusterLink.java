package io.conclave.cluster;

import io.conclave.member.Publications;
import io.conclave.member.peer.PeerAddress;
import io.conclave.raft.core.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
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
import org.apache.pekko.cluster.ClusterEvent.ReachabilityEvent;
import org.apache.pekko.cluster.ClusterEvent.UnreachableMember;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.JoinSeedNodes;
import org.apache.pekko.cluster.typed.Subscribe;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that makes Pekko Cluster follow Raft. It joins the Pekko cluster once Raft has a
 * leader, and reports unreachable members to Raft. It never removes a member, and nothing waits for
 * it (architecture, "Peers").
 */
public final class ClusterLink extends AbstractMatchingBehavior<ClusterLink.Command> {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterLink.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final String ROLE_PREFIX = "member-";

  private final Cluster cluster;
  private final Setup setup;
  private List<String> seeds = List.of();

  /** The actor's messages, all of them local. */
  sealed interface Command {}

  private enum Clock implements Command {
    TICK
  }

  private record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

  /**
   * @param raft the published state of the local Raft member
   * @param address host and port of this process
   * @param unreachable called with a peer that became unreachable, as a hint to probe it
   */
  public record Setup(Publications raft, String address, Consumer<MemberId> unreachable) {}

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
    return Behaviors.supervise(
            Behaviors.<Command>withTimers(
                timers -> Behaviors.setup(context -> new ClusterLink(context, timers, setup))))
        .onFailure(SupervisorStrategy.restart());
  }

  /** Returns the Pekko Cluster role that identifies a process as {@code member}. */
  public static String role(MemberId member) {
    return ROLE_PREFIX + member;
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    switch (command) {
      case Clock.TICK -> join();
      case ClusterEventReceived(ClusterDomainEvent event) -> onClusterEvent(event);
    }
    return this;
  }

  /** A process that has joined ignores later joins, so the plan only matters until then. */
  private void join() {
    if (cluster.isTerminated() || !cluster.selfMember().status().equals(MemberStatus.removed())) {
      return;
    }
    List<String> plan = SeedPlan.of(setup.raft()).seeds(setup.address());
    if (!plan.isEmpty() && !plan.equals(seeds)) {
      seeds = plan;
      cluster.manager().tell(new JoinSeedNodes(plan.stream().map(ClusterLink::address).toList()));
    }
  }

  private void onClusterEvent(ClusterDomainEvent event) {
    if (event instanceof UnreachableMember silent) {
      logEvent(silent.member(), "Pekko Cluster reaches a member no more");
      id(silent.member()).ifPresent(setup.unreachable());
    } else if (event instanceof ReachabilityEvent back) {
      logEvent(back.member(), "Pekko Cluster reaches a member again");
    } else if (event instanceof MemberEvent change) {
      logEvent(change.member(), "Pekko Cluster changed");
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
