package io.conclave.member.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.loopback.FreePort;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.DirectoryRules;
import io.conclave.member.recovery.Holdings;
import io.conclave.member.recovery.NewestWrite;
import io.conclave.member.recovery.TakeoverTracker;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.RaftMessage;
import io.conclave.raft.core.RecoveredState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests handshakes between real actor systems over Artery. */
@Tag("slow")
final class PeerTransportTest {
  private static final long CLUSTER = 0xcafe;

  private final List<Member> members = new ArrayList<>();

  @AfterEach
  void stop() {
    members.forEach(Member::close);
  }

  @Test
  void peersMeetAndTheirLinksWork() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    introduce(one, two);
    PeerLink toTwo = one.met();
    PeerLink toOne = two.met();
    assertEquals(two.id, toTwo.member());
    assertEquals(one.id, toOne.member());
    assertTrue(one.pins.getLast().of(two.id).isPresent(), "pinned before it was believed");

    RaftMessage message = new RaftMessage.HeartbeatResponse(3, 4);
    var fit =
        new Fitness(
            Fitness.Condition.FIT,
            Map.of(),
            Set.of(),
            Set.of(),
            0,
            Fitness.Departure.NONE,
            false,
            OptionalLong.empty());
    PeerEnvelope envelope =
        (PeerEnvelope)
            PeerSystem.await(
                two.received,
                () -> {
                  // Artery must not carry the report, which would arrive first.
                  toTwo.send(PeerLane.MEMBER, new PeerMessage.FitnessReport(fit));
                  toTwo.send(message, List.of());
                });
    assertTrue(two.directory.accept(PeerLane.MEMBER, envelope));
    assertEquals(new PeerMessage.Raft(message, List.of()), envelope.message());
  }

  @Test
  void arteryCarriesAlarmsWhileNoStreamIsConnected() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    introduce(one, two);
    PeerLink toTwo = one.met();
    var full = new PeerMessage.AlarmReport(true, true, false);
    var envelope =
        (PeerEnvelope) PeerSystem.await(two.received, () -> toTwo.send(PeerLane.MEMBER, full));
    assertEquals(full, envelope.message());
  }

  @Test
  @Tag("gate")
  void nobodyIsBelievedWhileTheDiskIsFullAndEverybodyAfterwards() throws Exception {
    Member one = start(1, CLUSTER);
    one.diskIsFull = true;
    Member two = start(2, CLUSTER);
    introduce(one, two);
    awaitFact(() -> one.failedSaves.get() > 2);
    assertTrue(one.news.isEmpty(), "believed before it was pinned");
    one.diskIsFull = false;
    assertEquals(two.id, one.met().member());
    assertEquals(one.id, two.met().member());
    assertTrue(one.pins.getLast().of(two.id).isPresent(), "pinned before it was believed");
  }

  @Test
  void aPeerIsFoundWhenItStartsLater() throws Exception {
    int port = FreePort.take();
    Member one = start(1, CLUSTER);
    one.configure(membership(one, port));
    Member two = start(2, CLUSTER, port, 1, 0, Pins.NONE);
    assertEquals(two.id, one.met().member());
  }

  @Test
  @Tag("gate")
  void theSuccessorOfAPeerIsMetByItsNewBoot() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    introduce(one, two);
    assertEquals(1, one.met().boot().counter());
    two.close();
    Member successor = start(2, CLUSTER, two.system.port(), 2, 0, Pins.NONE);
    assertEquals(2, one.met().boot().counter());
    introduce(one, successor);
    assertEquals(one.id, successor.met().member());
  }

  /** Artery itself takes a quarantine back only when one of the two starts again. */
  @Test
  @Tag("gate")
  void aQuarantineBetweenTwoThatLiveHeals() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    introduce(one, two);
    PeerLink toTwo = one.met();
    PeerLink toOne = two.met();
    one.system.quarantine(two.system);
    RaftMessage message = new RaftMessage.HeartbeatResponse(3, 4);
    PeerSystem.await(two.received, () -> toTwo.send(message, List.of()));
    PeerSystem.await(one.received, () -> toOne.send(message, List.of()));
  }

  /** Like a connection that the network has dropped, a quarantine lasts until a reconnect. */
  @Test
  @Tag("gate")
  void aJoiningMemberReconnectsBeforeItHasAConfiguration() throws Exception {
    Member leader = start(1, CLUSTER);
    Member joining = start(2, CLUSTER);
    leader.configure(membership(leader, joining.system.port()));
    PeerLink toLeader = joining.met();

    joining.system.quarantine(leader.system);

    RaftMessage message = new RaftMessage.HeartbeatResponse(3, 4);
    PeerSystem.await(leader.received, () -> toLeader.send(message, List.of()));
  }

  @Test
  @Tag("gate")
  void aMemberThatLostItsJournalIsToldSo() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER, 0, 1, 700, Pins.NONE);
    introduce(one, two);
    one.met();
    two.met();
    two.close();
    Member successor = start(2, CLUSTER, two.system.port(), 2, 699, Pins.NONE);
    introduce(one, successor);
    PeerTransport.SelfRefused refused = successor.refused();
    assertEquals(IdentityRefusal.LOST_WRITES, refused.why());
    assertTrue(refused.text().startsWith("Member 1 refuses this member"), refused.text());
  }

  @Test
  void aRemovedMemberIsToldSo() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    Membership both = membership(one, two.system.port());
    one.order(acquaintances -> acquaintances.configured(both, Set.of(two.id)));
    two.configure(membership(two, one.system.port()));
    PeerTransport.SelfRefused refused = two.refused();
    assertEquals(IdentityRefusal.REMOVED, refused.why());
  }

  @Test
  void membersOfDifferentClustersNeverMeet() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    Member stranger = start(2, CLUSTER + 1);
    introduce(one, stranger);
    introduce(one, two);
    one.configure(membership(one, two.system.port(), stranger.system.port()));
    assertEquals(two.directory.origin().boot(), one.met().boot());
    assertTrue(stranger.news.isEmpty(), "got " + stranger.news);
  }

  @Test
  void hearsayIsPinnedAndPassedOn() throws Exception {
    Member one = start(1, CLUSTER);
    KnownPeer told =
        new KnownPeer(
            new MemberId(3), new Incarnation(3, 3), new Boot(4, 5), new Pins.Known(600, 700));
    one.order(acquaintances -> acquaintances.mergeKnownPeers(List.of(told)));
    awaitFact(() -> one.directory.knownPeers().equals(List.of(told)));
    awaitFact(() -> !one.pins.isEmpty() && one.pins.getLast().of(told.member()).isPresent());
  }

  @Test
  @Tag("gate")
  void aBootOvertakenElsewhereIsNotBelievedAnyMore() throws Exception {
    Member one = start(1, CLUSTER);
    Member two = start(2, CLUSTER);
    introduce(one, two);
    one.met();
    KnownPeer later =
        new KnownPeer(two.id, new Incarnation(2, CLUSTER), new Boot(9, 9), Pins.Known.NOTHING);
    one.order(acquaintances -> acquaintances.mergeKnownPeers(List.of(later)));
    PeerTransport.SelfRefused refused = two.refused();
    assertEquals(IdentityRefusal.OLD_COPY, refused.why());
    assertTrue(one.directory.peer(two.id).isEmpty());
  }

  private static void awaitFact(BooleanSupplier fact) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!fact.getAsBoolean()) {
      assertTrue(System.nanoTime() < deadline, "it never became true");
      LockSupport.parkNanos(1_000_000);
    }
  }

  private void introduce(Member one, Member two) {
    one.configure(membership(one, two.system.port()));
    two.configure(membership(two, one.system.port()));
  }

  /** Member 1 and 2, of which the other one may be at any of these ports. */
  private static Membership membership(Member self, int... others) {
    List<String> urls = new ArrayList<>();
    for (int port : others) {
      urls.add("http://127.0.0.1:" + port);
    }
    MemberId other = new MemberId(self.id.value() == 1 ? 2 : 1);
    return Membership.of(
        List.of(
            new Membership.Member(self.id, "self", List.of(self.url()), false),
            new Membership.Member(other, "other", urls, false)));
  }

  private Member start(long id, long cluster) {
    return start(id, cluster, 0, 1, 0, Pins.NONE);
  }

  private Member start(long id, long cluster, int port, long boot, long durable, Pins pins) {
    Member member = new Member(id, cluster, port, boot, durable, pins);
    members.add(member);
    return member;
  }

  private record Order(Consumer<PeerHandshakes> action) {}

  /** An actor system that greets as a member does, and a collector where that would be. */
  private static final class Member {
    private final PeerSystem system;
    private final MemberId id;
    private final PeerDirectory directory;
    private final BlockingQueue<Object> news = new LinkedBlockingQueue<>();
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
    private final List<Pins> pins = new CopyOnWriteArrayList<>();
    private final ActorRef greeter;
    private final AtomicInteger failedSaves = new AtomicInteger();
    private volatile boolean diskIsFull;
    private boolean closed;

    private Member(long id, long cluster, int port, long boot, long durable, Pins recovered) {
      this.id = new MemberId(id);
      system = PeerSystem.start(port);
      directory =
          new PeerDirectory(
              new Origin(
                  cluster,
                  this.id,
                  new Incarnation(id, cluster),
                  new Boot(boot, boot + 100),
                  durable));
      var introduction =
          new Introduction(new Pins.Known(durable, 0), 0, "127.0.0.1:" + system.port());
      var started = new CompletableFuture<ActorRef>();
      system
          .system()
          .actorOf(
              Props.create(
                  Subtree.class,
                  () ->
                      new Subtree(directory, greeter(recovered, introduction), received, started)),
              "raft");
      greeter = started.join();
    }

    private Behavior<Order> greeter(Pins recovered, Introduction introduction) {
      return Behaviors.withTimers(timers ->
          Behaviors.setup(context -> {
            timers.startTimerWithFixedDelay(
                new Order(each -> each.tick(MemberId.NONE)), Duration.ofMillis(200));
            var post =
                new PeerTransport(
                    context.getSystem(),
                    directory,
                    new PinStore(recovered, this::save),
                    new NoStreams(),
                    unused -> true,
                    () -> false,
                    new Release("test"),
                    unused -> true,
                    Runnable::run,
                    saved -> context.getSelf().tell(new Order(each -> each.saved(saved))),
                    news::add);
            var acquaintances =
                new PeerHandshakes(
                    directory,
                    recovered,
                    introduction,
                    () ->
                        new DirectoryRules.Evidence(
                            Holdings.of(NewestWrite.SOME), false, false, Optional.empty()),
                    new Ancestry(List.of(), RecoveredState.NOTHING),
                    new TakeoverTracker(
                        Optional.empty(), new Ancestry(List.of(), RecoveredState.NOTHING)),
                    post,
                    peer -> news.add(directory.peer(peer).orElseThrow()));
            return Behaviors.receiveMessage(order -> {
              order.action().accept(acquaintances);
              return Behaviors.same();
            });
          }));
    }

    private void save(Pins changed) throws IOException {
      if (diskIsFull) {
        failedSaves.incrementAndGet();
        throw new IOException("No space left on device");
      }
      pins.add(changed);
    }

    private String url() {
      return "http://127.0.0.1:" + system.port();
    }

    private void configure(Membership membership) {
      order(acquaintances -> acquaintances.configured(membership, Set.of()));
    }

    private void order(Consumer<PeerHandshakes> action) {
      greeter.tell(new Order(action), ActorRef.noSender());
    }

    private PeerLink met() throws InterruptedException {
      return (PeerLink) PeerSystem.await(news);
    }

    /** It may have met the peer before that one refuses it. */
    private PeerTransport.SelfRefused refused() throws InterruptedException {
      Object next = PeerSystem.await(news);
      while (next instanceof PeerLink) {
        next = PeerSystem.await(news);
      }
      return (PeerTransport.SelfRefused) next;
    }

    private void close() {
      if (!closed) {
        closed = true;
        system.close();
      }
    }
  }

  /** Stands for RaftSupervisor, so that its children have their real paths. */
  private static final class Subtree extends AbstractActor {
    private Subtree(
        PeerDirectory directory,
        Behavior<Order> greeter,
        BlockingQueue<Object> received,
        CompletableFuture<ActorRef> started) {
      getContext()
          .actorOf(PeerSystem.collector(received), PeerLane.MEMBER.name(directory.origin().boot()));
      var handshakes = Adapter.spawn(getContext(), greeter, "handshakes");
      Behavior<PeerEnvelope> greetings =
          Behaviors.receiveMessage(envelope -> {
            handshakes.tell(new Order(each -> each.received(envelope)));
            return Behaviors.same();
          });
      Adapter.spawn(getContext(), greetings, "peers");
      started.complete(Adapter.toClassic(handshakes));
    }

    @Override
    public Receive createReceive() {
      return emptyBehavior();
    }
  }
}
