package io.conclave.node;

import com.typesafe.config.Config;
import io.conclave.member.ExitCode;
import io.conclave.member.Founding;
import io.conclave.member.PeerSetup;
import io.conclave.member.Publications;
import io.conclave.member.loop.Clocks;
import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.PeerAddress;
import io.conclave.member.peer.PinStore;
import io.conclave.member.peer.Release;
import io.conclave.net.transport.MemberThreads;
import io.conclave.node.bootstrap.ArteryAddress;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.PinFile;
import io.conclave.node.flags.BuildVersion;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.peerport.PeerTls;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.settings.InvalidSettings;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.Done;
import org.apache.pekko.actor.BootstrapSetup;
import org.apache.pekko.actor.setup.ActorSystemSetup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.remote.RemoteTransportException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member running in this JVM. This class owns the data directory and the actor system, and stops
 * them again. It is also the entry point for programs that embed a member.
 */
public final class RunningMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /**
   * Time added to the stop's grace period, for the leadership transfer before it and for closing
   * the journal after it.
   */
  private static final Duration STOP_MARGIN = Duration.ofMillis(700);

  private static final Duration TERMINATE_TIMEOUT = Duration.ofMillis(200);
  private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(1);
  private static final int PORT_ATTEMPTS = 3;

  static final Clocks SYSTEM_CLOCKS = new Clocks(System::nanoTime, System::currentTimeMillis);

  private final NodeSettings settings;
  private final DataDirectory directory;
  private final Founding founding;
  private final ClusterOrigin origin;
  private final Optional<PeerTls> peerTls;
  private final List<String> ignoredFlags;
  private final Clocks clocks;
  private final Host host;
  private final CompletableFuture<Done> ready = new CompletableFuture<>();
  private final CompletableFuture<Done> ended = new CompletableFuture<>();
  private final MemberRoute route = new MemberRoute();
  private volatile ActorSystem<NodeGuardian.Command> system;
  private volatile Duration stopGrace;
  private volatile ArteryAddress address;
  private volatile boolean closing;
  private volatile boolean isMoving;

  /** The actor system that a {@link #restart} terminated. Its end does not end the member. */
  private volatile Optional<ActorSystem<?>> replacedSystem = Optional.empty();

  RunningMember(
      NodeSettings settings,
      DataDirectory directory,
      Founding founding,
      ClusterOrigin origin,
      Optional<PeerTls> peerTls,
      List<String> ignoredFlags,
      Clocks clocks,
      Host host) {
    this.settings = settings;
    this.directory = directory;
    this.founding = founding;
    this.origin = origin;
    this.peerTls = peerTls;
    this.ignoredFlags = ignoredFlags;
    this.clocks = clocks;
    this.host = host;
    ready.thenRunAsync(() -> HeapNote.write(directory.member()), Thread::startVirtualThread);
  }

  /**
   * Starts an embedded member with command line flags. Returns before the member is ready to serve;
   * see {@link #awaitReady}. A member that must end, for example because it was removed, ends by
   * itself and leaves the JVM running; {@link #failure} then gives the reason.
   *
   * @throws StartRefused if the flags, the machine or the class path don't allow the start
   */
  public static RunningMember start(List<String> flags) throws StartRefused {
    return EmbeddedHost.start(flags, SYSTEM_CLOCKS);
  }

  private PeerSetup peerSetup(ArteryAddress address) throws StartRefused {
    PinFile pins = new PinFile(directory);
    SecureRandom random = new SecureRandom();
    return new PeerSetup(
        Incarnation.parse(directory.identity().orElseThrow().incarnation()),
        () -> {
          directory.write(directory.identity().orElseThrow().booted());
          return new Boot(directory.identity().orElseThrow().boot(), random.nextLong());
        },
        new PinStore(pins.load(), pins::save),
        address.toString(),
        host::mayReach,
        () -> isMoving,
        new Release(BuildVersion.conclave()));
  }

  /**
   * Starts the actor system. Retries with another loopback port if another process takes the one
   * that was just free.
   */
  void begin(ArteryAddress at) throws StartRefused {
    address = at;
    var member =
        new NodeGuardian.Member(
            settings,
            directory,
            founding,
            origin,
            peerSetup(at),
            peerTls,
            ignoredFlags,
            clocks,
            host,
            () -> ready.complete(Done.getInstance()),
            to -> Thread.ofPlatform().name("move").start(() -> move(to)),
            route::replace);
    for (int attempt = 1; ; attempt++) {
      var port = PrivatePort.choose(host.config(), settings);
      port.obstacle().ifPresent(LOG::error);
      Config config =
          NodeConfig.of(
              host.config(), settings, directory, at, port.address(), peerTls.isPresent());
      try {
        NodeConfig.check(config);
        MemberActors.Settings modules = MemberActors.Settings.from(config);
        stopGrace = modules.http().stopGrace();
        ActorSystem<NodeGuardian.Command> begun =
            ActorSystem.create(
                NodeGuardian.create(member, modules), PeerAddress.SYSTEM, setup(member, config));
        system = begun;
        ArteryShutdown.limit(begun.classicSystem());
        begun.getWhenTerminated().thenRun(() -> onTerminated(begun));
        if (closing) {
          begun.terminate(); // the member was abandoned during its restart
        }
        return;
      } catch (InvalidSettings invalid) {
        throw StartRefused.invalid(invalid.getMessage());
      } catch (RemoteTransportException taken) {
        if (attempt == PORT_ATTEMPTS) {
          throw StartRefused.because("cannot listen on loopback: %s", taken.getMessage());
        }
      }
    }
  }

  /**
   * Moves the member to a new peer address by stopping it and restarting it on the same data.
   * Clients can't connect for a second or two.
   */
  private synchronized void move(ArteryAddress to) {
    if (closing || to.equals(address)) { // the guardian requests the move every second
      return;
    }
    LOG.atInfo()
        .addKeyValue("address", PeerAddress.forDisplay(to.toString()))
        .log("the peer URL of this member has changed: the member is moving to the new address");
    restart(() -> address = to);
  }

  /** Work that is done while the member is stopped and its directory is still locked. */
  interface WhileStopped {
    void run() throws StartRefused;
  }

  /** Stops the member, does {@code work}, and starts the member again. */
  synchronized void restart(WhileStopped work) {
    if (closing) {
      return;
    }
    replacedSystem = Optional.of(system);
    stop();
    system.terminate();
    if (!terminatesWithin(RESTART_TIMEOUT)) {
      // The directory stays locked until the actors or the process have ended.
      closing = true;
      system.getWhenTerminated().thenRunAsync(() -> endAfter(system));
      host.refuse("cannot restart the member, because its actors do not stop: start it again");
      return;
    }
    MemberThreads.awaitClosed(system.classicSystem());
    if (closing) {
      end();
      return;
    }
    try {
      work.run();
      begin(address);
    } catch (StartRefused refused) {
      endStopped(refused.getMessage());
    } catch (RuntimeException | LinkageError unexpected) {
      LOG.error("the restart of the member failed", unexpected);
      endStopped("cannot restart the member: " + unexpected);
    }
  }

  private boolean terminatesWithin(Duration timeout) {
    return system
        .getWhenTerminated()
        .thenApply(done -> true)
        .toCompletableFuture()
        .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  private void endStopped(String reason) {
    closing = true;
    host.refuse(reason);
    end(); // no actor system is left whose termination would call this
  }

  private static ActorSystemSetup setup(NodeGuardian.Member member, Config config) {
    ActorSystemSetup setup =
        ActorSystemSetup.create(
            BootstrapSetup.create(config).withClassloader(PekkoClassLoader.current()));
    return member
        .peerTls()
        .map(tls -> setup.withSetup(Listeners.arteryTls(tls, config)))
        .orElse(setup);
  }

  /**
   * Stops the member gracefully: leadership is transferred, open watches end, requests in progress
   * finish, and the journal is sealed. Returns when the member has ended and has released its ports
   * and its directory. If the calling thread is interrupted, it returns earlier with the interrupt
   * status set, and the member ends in the background.
   */
  @Override
  public void close() {
    synchronized (this) {
      if (!closing) {
        closeWithinGrace();
      }
    }
    try {
      ended.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Stops the member for a process that is about to end. Whatever takes longer than {@code
   * conclave.http.stop-grace} plus 0.9 seconds is cut off, which is as safe as {@code kill -9}.
   */
  synchronized void closeWithinGrace() {
    if (ended.isDone()) {
      return;
    }
    closing = true;
    LOG.info("stopping");
    try {
      stop();
    } finally {
      terminate();
    }
  }

  private void stop() {
    Duration timeout = stopGrace.plus(STOP_MARGIN);
    try {
      AskPattern.<NodeGuardian.Command, Done>ask(
              system, NodeGuardian.Stop::new, timeout, system.scheduler())
          .toCompletableFuture()
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
      LOG.info("stopped");
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn(
          "the graceful stop timed out; its remaining steps are skipped. If the disk is slow, only"
              + " the other members may have the last writes");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns the first of the member's advertised client URLs.
   *
   * @throws IllegalStateException if that URL has port 0, to which no client can connect
   */
  public URI clientUrl() {
    URI url = URI.create(settings.advertiseClientUrls().getFirst().toString());
    if (url.getPort() == 0 && url.getScheme().startsWith("http")) {
      throw new IllegalStateException(
          "no client can connect to " + url + ": choose a free port and give it in the flags");
    }
    return url;
  }

  /**
   * Waits until the member has joined a quorum and serves clients. It does not wait again if the
   * member loses its quorum later.
   *
   * @throws MemberEnded if the member has ended, with the reason
   * @throws TimeoutException if the member is still starting; it keeps running
   */
  public void awaitReady(Duration timeout)
      throws MemberEnded, TimeoutException, InterruptedException {
    try {
      CompletableFuture.anyOf(ready, ended)
          .get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    } catch (TimeoutException e) {
      if (host.failure().isPresent()) { // the member is still terminating
        throw host.failure().get();
      }
      throw new TimeoutException(
          "member %s is not ready after %s: it is still reading its data, or waits for a quorum"
              .formatted(settings.name(), timeout));
    }
    if (ended.isDone()) {
      throw failure().orElseGet(() -> new MemberEnded("the member was closed"));
    }
  }

  /** Returns why the member has ended by itself; empty while it runs and after a normal close. */
  public Optional<MemberEnded> failure() {
    return ended.isDone() ? host.failure() : Optional.empty();
  }

  /** Completes when all of the member has ended, for whatever reason, and its directory is free. */
  public CompletionStage<Done> ended() {
    return ended;
  }

  /**
   * Returns the v1 and v2 APIs of this member, watches included, as a route that a Pekko
   * application can mount in its own HTTP server, also below a path prefix. The route rejects all
   * other paths. It can be mounted at once: requests wait until the member has recovered its data,
   * and get a 503 response after it has stopped. With {@code --enable-v2=false} they get a 404.
   */
  public Route route() {
    return route.route();
  }

  /** Returns the state that the member publishes. A {@link #restart} replaces it. */
  CompletionStage<Publications> publications(Duration timeout) {
    return AskPattern.ask(system, NodeGuardian.GetPublications::new, timeout, system.scheduler());
  }

  /** Says whether {@link DataChoiceWatch} still decides whose data this member continues from. */
  void setMoving(boolean isMoving) {
    this.isMoving = isMoving;
  }

  boolean hasBecomeReady() {
    return ready.isDone();
  }

  boolean isClosing() {
    return closing || ended.isDone();
  }

  /** Ends the member for a reason that was found after it had started. */
  void refuse(String reason) {
    if (!isClosing()) {
      host.refuse(reason);
    }
  }

  /** Terminates the member without a graceful stop, which is as safe as {@code kill -9}. */
  void abandon() {
    closing = true;
    system.terminate();
  }

  /**
   * Ends the member when its actor system terminates, except during a restart. Unless the member is
   * closing, the cause is a bug or a decision of Pekko.
   */
  private void onTerminated(ActorSystem<?> terminated) {
    // Actor systems of the same name are equal, so this compares their identity.
    if (replacedSystem.filter(replaced -> replaced == terminated).isEmpty()) {
      Thread.ofPlatform().name("member-end").daemon(false).start(() -> endAfter(terminated));
    }
  }

  private void endAfter(ActorSystem<?> terminated) {
    try {
      MemberThreads.awaitClosed(terminated.classicSystem());
    } finally {
      end();
    }
  }

  private void end() {
    route.end();
    peerTls.ifPresent(PeerTls::close);
    release(directory);
    if (!closing) {
      host.exit(
          ExitCode.RESTARTS_EXHAUSTED,
          "The actor system has terminated; see the log for the cause.");
    }
    ended.complete(Done.getInstance());
  }

  /**
   * Terminates the actor system, and waits briefly for Pekko Cluster to leave. Cutting that short
   * is as safe as {@code kill -9}.
   */
  private void terminate() {
    system.terminate();
    try {
      ended.get(TERMINATE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("the actor system is still terminating");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  static void release(DataDirectory directory) {
    try {
      directory.close();
    } catch (IOException e) {
      LOG.warn("cannot release the lock on the data directory", e);
    }
  }
}
