package io.conclave.member;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.KeySpaceSettings;
import io.conclave.keyspace.VersionPolicy;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Clocks;
import io.conclave.member.loop.MemberIdentity;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.NoStreams;
import io.conclave.member.peer.PinStore;
import io.conclave.member.peer.Pins;
import io.conclave.member.peer.Release;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Proposal;
import io.conclave.watch.EventLog;
import io.conclave.watch.WatchFeed;
import io.conclave.watch.WatcherHub;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * A member with an actor system, a port and a disk of its own. The disk, which is in memory, and
 * the port outlive the system, like a machine outlives a process.
 */
final class LoopbackMember implements AutoCloseable {
  static final long CLUSTER = 0xc0ffee;
  static final Duration PATIENCE = Duration.ofSeconds(60);

  final MemberId id;

  /** The port that peers connect to. It forwards to the port on which this member listens. */
  final FaultyPort port;

  final JournalDisk disk = new JournalDisk();
  final List<ExitCode> exits = new CopyOnWriteArrayList<>();
  private final Optional<Membership> founders;
  private final String overrides;
  private final int ownPort;
  private final SplittableRandom random;
  private Incarnation incarnation;
  private PinStore pins = noPins();
  private volatile boolean formed;
  private long boots;
  private ActorSystem<RaftSupervisor.Command> system;
  private Publications published;
  private MemberAccess access;

  /**
   * @param founders empty for one that joins
   */
  LoopbackMember(
      MemberId id, int ownPort, FaultyPort port, Optional<Membership> founders, String overrides) {
    this.id = id;
    this.ownPort = ownPort;
    this.random = new SplittableRandom(id.value());
    this.port = port;
    this.founders = founders;
    this.overrides = overrides;
    this.incarnation = new Incarnation(id.value(), ownPort);
  }

  private static PinStore noPins() {
    return new PinStore(Pins.NONE, unused -> {});
  }

  /** Returns the membership entry of an initial or an added member. */
  static Membership.Member describe(MemberId id, FaultyPort port, boolean learner) {
    return new Membership.Member(id, "", List.of("http://127.0.0.1:" + port.port()), learner);
  }

  Membership.Member asLearner() {
    return describe(id, port, true);
  }

  /** Erases the disk. The next start has a new incarnation, as with an empty data directory. */
  void wipe() {
    disk.wipe();
    incarnation = new Incarnation(incarnation.high(), incarnation.low() + 1);
    pins = noPins();
    formed = false;
    boots = 0;
  }

  void start() {
    Config config =
        ConfigFactory.parseString(overrides)
            .withFallback(
                ConfigFactory.parseString(
                    "pekko.remote.artery { canonical.port = %d, bind.port = %d }"
                        .formatted(port.port(), ownPort)))
            .withFallback(ConfigFactory.parseResources(LoopbackMember.class, "/peer-system.conf"))
            .withFallback(ConfigFactory.load())
            .resolve();
    RaftSettings raft = RaftSettings.from(config);
    published = Publications.ofStarting(id, CLUSTER, KeySpace.initial(1000));
    access = new MemberAccess(raft.pending());
    MemberSetup setup =
        new MemberSetup(
            raft,
            KeySpaceSettings.from(config),
            new MemberIdentity(
                id, CLUSTER, "m" + id, List.of("http://127.0.0.1:1"), VersionPolicy.DEFAULT),
            new NotedFounding(),
            new PeerSetup(
                incarnation,
                this::boot,
                pins,
                "127.0.0.1:" + port.port(),
                to -> true,
                () -> false,
                new Release("test")),
            new NoStreams(),
            published,
            access,
            new Clocks(System::nanoTime, System::currentTimeMillis),
            random.split(),
            Optional.empty());
    system =
        ActorSystem.create(
            Behaviors.setup(context -> {
              EventLog eventLog = new EventLog(100_000, 40 << 20);
              ActorRef<WatcherHub.Command> hub =
                  context.spawn(
                      WatcherHub.create(published.tree()::get, unused -> {}, eventLog), "watch");
              ActorRef<RaftSupervisor.Command> raftTree =
                  context.spawn(
                      RaftSupervisor.create(
                          setup,
                          new WatchFeed(hub, eventLog),
                          disk.factory(),
                          (code, unused) -> exits.add(code)),
                      "raft");
              return Behaviors.receiveMessage(message -> {
                raftTree.tell(message);
                return Behaviors.same();
              });
            }),
            "conclave",
            config);
  }

  private synchronized Boot boot() {
    return new Boot(++boots, random.nextLong());
  }

  /** Stops the member abruptly. Only the data that the disk has acknowledged survives. */
  void kill() {
    if (system != null) {
      system.terminate();
      get(system.getWhenTerminated().toCompletableFuture());
      system = null;
    }
  }

  /** Transfers leadership, then stops gracefully. */
  void stop() {
    get(access.handOver(MemberId.NONE, System.nanoTime() + PATIENCE.toNanos()));
    get(
        AskPattern.<RaftSupervisor.Command, RaftSupervisor.Stopped>ask(
            system, RaftSupervisor.Stop::new, PATIENCE, system.scheduler()));
    kill();
  }

  boolean isUp() {
    return system != null;
  }

  ActorSystem<RaftSupervisor.Command> system() {
    return system;
  }

  MemberAccess access() {
    return access;
  }

  MemberView view() {
    return published.view().get();
  }

  Publications published() {
    return published;
  }

  KeySpace tree() {
    return published.tree().get();
  }

  /** The value of a key in this member's own tree; "" if there is none. */
  String value(String key) {
    return value(tree(), key);
  }

  private static String value(KeySpace tree, String key) {
    return tree.get(KeyPath.of(key), false, false, 0) instanceof Lookup.Found found
        ? found.event().node().value().utf8()
        : "";
  }

  CompletableFuture<MemberReply<Outcome>> propose(Command command) {
    return proposeBytes(CommandCodec.encode(command));
  }

  CompletableFuture<MemberReply<Outcome>> proposeBytes(Bytes command) {
    return access.propose(command, deadline()).toCompletableFuture();
  }

  /** Sets a key and returns once this member has applied it. */
  void put(String key, String value) {
    MemberReply<Outcome> reply = get(propose(SingleMember.set(key, value)));
    if (!(reply instanceof MemberReply.Done<Outcome>)) {
      throw new AssertionError(id + " answers " + reply);
    }
  }

  MemberReply<Outcome> change(Membership.Change change) {
    return get(access.change(new Proposal.Change(change, false), deadline(), Requester.PATIENT));
  }

  /** A linearizable read. */
  String read(String key) {
    MemberReply<KeySpace> reply = get(access.read(deadline()));
    if (!(reply instanceof MemberReply.Done(KeySpace root, var unused))) {
      throw new AssertionError(id + " answers " + reply);
    }
    return value(root, key);
  }

  private static long deadline() {
    return System.nanoTime() + PATIENCE.toNanos();
  }

  static <T> T get(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    kill();
    port.close();
  }

  private final class NotedFounding implements Founding {
    @Override
    public Beginning beginning() {
      if (formed) {
        return new Beginning.AlreadyBegun();
      }
      return founders.<Beginning>map(Beginning.NewCluster::new).orElseGet(Beginning.Join::new);
    }

    @Override
    public void formed() {
      formed = true;
    }

    @Override
    public long restoreFlags() {
      return 0;
    }

    @Override
    public boolean forcesNewCluster() {
      return false;
    }

    @Override
    public ForcedStart.Options forcing() {
      return new ForcedStart.Options(Optional.empty(), false);
    }
  }
}
