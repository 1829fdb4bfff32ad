package io.conclave.node;

import com.typesafe.config.Config;
import io.conclave.http.MemberUrl;
import io.conclave.node.bootstrap.ArteryAddress;
import io.conclave.node.bootstrap.Bootstrap;
import io.conclave.node.bootstrap.Discovery.ClusterIsFull;
import io.conclave.node.bootstrap.Founders;
import io.conclave.node.bootstrap.Restoring;
import io.conclave.node.bootstrap.Returning;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.PinFile;
import io.conclave.node.flags.BuildVersion;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import io.conclave.node.log.LogLevels;
import io.conclave.node.log.StartupLog;
import io.conclave.node.peerport.PeerTls;
import io.conclave.raft.ExitCode;
import io.conclave.raft.Founding;
import io.conclave.raft.PeerSetup;
import io.conclave.raft.Publications;
import io.conclave.raft.member.Clocks;
import io.conclave.raft.peer.Boot;
import io.conclave.raft.peer.Incarnation;
import io.conclave.raft.peer.PeerAddress;
import io.conclave.raft.peer.PinStore;
import io.conclave.settings.InvalidSettings;
import io.conclave.tls.UnusableFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntPredicate;
import org.apache.pekko.Done;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.remote.RemoteTransportException;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member that runs in this JVM, from its settings to its stop. */
public final class RunningMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /** For leadership to be handed over before the requests end, and for the journal to end after. */
  private static final Duration STOP_MARGIN = Duration.ofMillis(700);

  private static final Duration TERMINATE_PATIENCE = Duration.ofMillis(200);
  private static final int PORT_ATTEMPTS = 3;

  static final Clocks SYSTEM_CLOCKS = new Clocks(System::nanoTime, System::currentTimeMillis);

  private final NodeSettings settings;
  private final DataDirectory directory;
  private final Founding founding;
  private final Optional<PeerTls> peerTls;
  private final Clocks clocks;
  private final NodeGuardian.Exit exit;
  private final Runnable listening;
  private final CompletableFuture<Done> ended = new CompletableFuture<>();
  private volatile ActorSystem<NodeGuardian.Command> system;
  private volatile Duration stopGrace;
  private volatile ArteryAddress address;
  private volatile boolean closing;

  /** What ended for another one to take its place. */
  private volatile Optional<ActorSystem<?>> left = Optional.empty();

  private RunningMember(
      NodeSettings settings,
      DataDirectory directory,
      Founding founding,
      Optional<PeerTls> peerTls,
      Clocks clocks,
      NodeGuardian.Exit exit,
      Runnable listening) {
    this.settings = settings;
    this.directory = directory;
    this.founding = founding;
    this.peerTls = peerTls;
    this.clocks = clocks;
    this.exit = exit;
    this.listening = listening;
  }

  /**
   * Starts a member with the flags of the command line, for a program that is more than this
   * member. Returns before the member is ready to serve. A member that must end, as one that was
   * removed, ends by itself and says why in the log; {@link #ended} tells.
   *
   * @throws StartRefused if the flags or the machine don't allow it
   */
  public static RunningMember start(List<String> flags) throws StartRefused {
    return start(flags, SYSTEM_CLOCKS);
  }

  /** The same with other clocks, for tests that decide when TTLs expire. */
  static RunningMember start(List<String> flags, Clocks clocks) throws StartRefused {
    var log = new StartupLog(System.err, InstantSource.system());
    return switch (CommandLine.read(flags, Map.of(), log)) {
      case CommandLine.Request.Start(FlagValues values) -> {
        var exit = new EmbeddedExit();
        try {
          RunningMember member =
              start(values, NodeSettings.from(values, log), log, clocks, exit, () -> {});
          exit.member.complete(member);
          yield member;
        } catch (ClusterIsFull full) {
          throw StartRefused.because("%s", full.getMessage());
        }
      }
      case CommandLine.Request.Print(String text) -> throw StartRefused.because("%s", text);
      case CommandLine.Request.Misused(String problem) -> throw StartRefused.because("%s", problem);
    };
  }

  /**
   * Checks all that can be checked cheaply, and touches the disk only after that.
   *
   * @param listening called when clients can connect, on a thread that may block
   * @throws ClusterIsFull if a discovery service has no place for it
   */
  static RunningMember start(
      FlagValues values,
      NodeSettings settings,
      StartupLog log,
      Clocks clocks,
      NodeGuardian.Exit exit,
      Runnable listening)
      throws ClusterIsFull, StartRefused {
    DataDirectory.Content content = DataDirectory.contentOf(settings);
    refuse(values, content);
    settings.peerTls().check(settings.listenPeerUrls(), log);
    TlsSettings.checkNames(settings.advertisePeerUrls());
    settings.clientTls().check(settings.clientAndMetricsUrls(), log);
    DescriptorBudget.check();
    boolean anew = content == DataDirectory.Content.MEMBER && values.startsAnew();
    if (anew) {
      DataDirectory.refuseIfUsed(settings);
      content = DataDirectory.Content.NOTHING;
    }
    Optional<Restoring> restoring = Restoring.begin(settings, content, log);
    ListenCheck.check(ListenCheck.all(settings)); // an etcd that is replaced had them until now
    Optional<Bootstrap> bootstrap =
        content == DataDirectory.Content.NOTHING && restoring.isEmpty()
            ? Optional.of(Bootstrap.begin(Founders.find(values, settings, log), values, log))
            : Optional.empty();
    for (Flag idle : List.of(Flag.MAX_WALS, Flag.ENABLE_PPROF)) {
      if (values.isGiven(idle)) {
        log.info("--%s: %s".formatted(idle.flagName(), idle.description()));
      }
    }
    LogLevels levels =
        LogLevels.of(values.isOn(Flag.DEBUG), values.text(Flag.LOG_PACKAGE_LEVELS), log);
    if (anew) {
      // Only now: a cluster that refuses the member must not cost it its data.
      DataDirectory.clear(settings);
      log.warn("-i: the data of the member in " + settings.dataDirectory() + " was deleted");
    }
    DataDirectory directory = DataDirectory.open(settings);
    try {
      settle(directory, restoring, bootstrap);
      log.info(
          "%s, member %s (%s), data %s"
              .formatted(
                  BuildVersion.running(),
                  settings.name(),
                  directory.identity().orElseThrow().member(),
                  settings.dataDirectory()));
      restoring.ifPresent(done -> log.warn(done.summary()));
      ArteryAddress address = address(directory, settings, log);
      levels.apply();
      var member =
          new RunningMember(
              settings,
              directory,
              Bootstrap.founding(directory, bootstrap, settings.forceNewCluster()),
              peerTls(settings, log),
              clocks,
              exit,
              listening);
      member.begin(address);
      return member;
    } catch (StartRefused | RuntimeException refused) {
      release(directory);
      throw refused;
    }
  }

  /** What can't be had, whatever the settings are. */
  static void refuse(FlagValues values, DataDirectory.Content content) throws StartRefused {
    if (content == DataDirectory.Content.PROXY) {
      throw StartRefused.because(
          "the data directory is that of a proxy: choose another one, or delete it yourself");
    }
    if (values.isOn(Flag.EXPERIMENTAL_V3DEMO)) {
      throw StartRefused.because(
          "--experimental-v3demo is not supported: the v3 API is served at the client URLs");
    }
  }

  /** Makes the directory the member's own, if it is not yet. */
  private static void settle(
      DataDirectory directory, Optional<Restoring> restoring, Optional<Bootstrap> bootstrap)
      throws StartRefused {
    try {
      if (restoring.isPresent()) {
        restoring.get().settle(directory, new SecureRandom());
      }
      if (bootstrap.isPresent()) {
        bootstrap.get().settle(directory, new SecureRandom());
      }
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot write the member's identity: %s", StartRefused.problemOf(e));
    }
  }

  private static ArteryAddress address(
      DataDirectory directory, NodeSettings settings, StartupLog log) throws StartRefused {
    try {
      return Returning.address(settings, directory, log);
    } catch (IOException e) {
      throw StartRefused.because("cannot write the peers' URLs: %s", StartRefused.problemOf(e));
    }
  }

  private static PeerSetup peerSetup(DataDirectory directory, ArteryAddress address)
      throws StartRefused {
    PinFile pins = new PinFile(directory);
    SecureRandom random = new SecureRandom();
    return new PeerSetup(
        Incarnation.parse(directory.identity().orElseThrow().incarnation()),
        () -> {
          directory.write(directory.identity().orElseThrow().booted());
          return new Boot(directory.identity().orElseThrow().boot(), random.nextLong());
        },
        new PinStore(pins.load(), pins::save),
        address.toString());
  }

  /** Also for a member at {@code http} whose files are there: others may be at {@code https}. */
  private static Optional<PeerTls> peerTls(NodeSettings settings, StartupLog log)
      throws StartRefused {
    TlsSettings tls = settings.peerTls();
    if (tls.files().isEmpty()) {
      return Optional.empty();
    }
    List<MemberUrl> urls = settings.listenPeerUrls();
    try {
      boolean takesPlain = !urls.stream().allMatch(MemberUrl::isHttps);
      return Optional.of(PeerTls.open(tls.files(), tls.demandsCertificate(), takesPlain));
    } catch (UnusableFile unusable) {
      if (urls.stream().anyMatch(MemberUrl::isHttps)) {
        throw StartRefused.because("%s", unusable.getMessage());
      }
      log.warn("members at https can't be reached: " + unusable.getMessage());
      return Optional.empty();
    }
  }

  /** Somebody may take the port that was free a moment ago; then there is another one. */
  private void begin(ArteryAddress at) throws StartRefused {
    address = at;
    var member =
        new NodeGuardian.Member(
            settings,
            directory,
            founding,
            peerSetup(directory, at),
            peerTls,
            clocks,
            exit,
            listening,
            to -> Thread.ofPlatform().name("move").start(() -> move(to)));
    for (int attempt = 1; ; attempt++) {
      int port = freeLoopbackPort(own -> ListenCheck.isListenedOn(settings, own));
      Config config = NodeConfig.of(settings, directory, at, port, peerTls.isPresent());
      try {
        NodeConfig.check(config);
        MemberActors.Settings modules = MemberActors.Settings.from(config);
        stopGrace = modules.http().stopGrace();
        ActorSystem<NodeGuardian.Command> begun =
            ActorSystem.create(
                NodeGuardian.create(member, modules), PeerAddress.SYSTEM, setup(member, config));
        system = begun;
        begun.getWhenTerminated().thenRun(() -> onTerminated(begun));
        return;
      } catch (InvalidSettings invalid) {
        throw StartRefused.because("%s", invalid.getMessage());
      } catch (RemoteTransportException taken) {
        if (attempt == PORT_ATTEMPTS) {
          throw StartRefused.because("cannot listen on loopback: %s", taken.getMessage());
        }
      }
    }
  }

  /**
   * Stops all that runs and begins again on the same data, which takes a second or two. Clients
   * find nobody meanwhile.
   */
  private synchronized void move(ArteryAddress to) {
    if (closing || to.equals(address)) { // it is asked for each second
      return;
    }
    LOG.atInfo()
        .addKeyValue("address", PeerAddress.shown(to.toString()))
        .log("the cluster was told of a new peer URL of this member: it moves there");
    left = Optional.of(system);
    stop();
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
    if (closing) {
      end();
      return;
    }
    try {
      begin(to);
    } catch (StartRefused refused) {
      closing = true;
      exit.refuse(refused.getMessage());
      end(); // no actor system is left whose end would do it
    }
  }

  private static ActorSystemSetup setup(NodeGuardian.Member member, Config config) {
    ActorSystemSetup setup = ActorSystemSetup.create(BootstrapSetup.create(config));
    return member
        .peerTls()
        .map(tls -> tls.engines(Listeners.frames(config)))
        .map(engines -> setup.withSetup(SSLEngineProviderSetup.create(system -> engines)))
        .orElse(setup);
  }

  /**
   * Of the system's choice, but not one that this member itself is about to listen on.
   *
   * @param own whether it is; each such port is held until another one is found
   */
  static int freeLoopbackPort(IntPredicate own) throws StartRefused {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int port = socket.getLocalPort();
      return own.test(port) ? freeLoopbackPort(own) : port;
    } catch (IOException e) {
      throw StartRefused.because("cannot listen on loopback: %s", e.getMessage());
    }
  }

  /**
   * Stops in order: another member leads, open watches end, requests in progress are answered, the
   * journal is sealed. What takes longer than {@code conclave.http.stop-grace} and 0.9 seconds is
   * cut off, which is as safe as {@code kill -9} if the process ends then. If it goes on, the
   * directory stays locked until all of the member has ended.
   */
  @Override
  public synchronized void close() {
    if (ended.isDone()) {
      return;
    }
    closing = true;
    LOG.info("stopping");
    stop();
    terminate();
  }

  private void stop() {
    Duration patience = stopGrace.plus(STOP_MARGIN);
    try {
      AskPattern.<NodeGuardian.Command, Done>ask(
              system, NodeGuardian.Stop::new, patience, system.scheduler())
          .toCompletableFuture()
          .get(patience.toMillis(), TimeUnit.MILLISECONDS);
      LOG.info("stopped");
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("stopping took too long, the rest is cut off");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Completes when all of the member has ended, for whatever reason, and its directory is free. */
  public CompletionStage<Done> ended() {
    return ended;
  }

  /** The tree and the cluster time of this member, for tests that wait for an expiry. */
  CompletionStage<Publications> publications(Duration timeout) {
    return AskPattern.ask(system, NodeGuardian.GetPublications::new, timeout, system.scheduler());
  }

  /** Ends without order, which is as safe as {@code kill -9}. */
  void abandon() {
    closing = true;
    system.terminate();
  }

  /** Nothing of ours ends the actor system by itself, so a bug or something of Pekko's has. */
  private void onTerminated(ActorSystem<?> terminated) {
    if (left.filter(terminated::equals).isEmpty()) {
      end();
    }
  }

  private void end() {
    peerTls.ifPresent(PeerTls::close);
    release(directory);
    if (!closing) {
      exit.exit(ExitCode.RESTARTS_EXHAUSTED, "The actor system has ended; the log tells why.");
    }
    ended.complete(Done.getInstance());
  }

  /** Pekko Cluster says goodbye; what it does not manage in time is as safe as above. */
  private void terminate() {
    system.terminate();
    try {
      ended.get(TERMINATE_PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("the actor system still stops");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void release(DataDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      LOG.warn("the data directory's lock is not released", e);
    }
  }

  /** The member ends and the surrounding program goes on. */
  private static final class EmbeddedExit implements NodeGuardian.Exit {
    private final CompletableFuture<RunningMember> member = new CompletableFuture<>();

    @Override
    public void exit(ExitCode code, String reason) {
      LOG.atError().addKeyValue("exitCode", code.number()).log(reason);
      member.thenAccept(RunningMember::abandon);
    }

    @Override
    public void refuse(String reason) {
      LOG.error(reason);
      member.thenAccept(RunningMember::abandon);
    }
  }
}
