package io.conclave.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.conclave.member.ExitCode;
import io.conclave.member.loop.Clocks;
import io.conclave.node.bootstrap.Discovery.ClusterIsFull;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.LogFlags;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.event.LogMarker;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.slf4j.Slf4jLoggingFilter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** An application that embeds a member. Its JVM, its log and its configuration stay unchanged. */
class EmbeddedHost implements Host {
  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /** A class that is new in Netty 4.2. Many frameworks select Netty 4.1. */
  private static final String NETTY_CLASS = "io.netty.channel.MultiThreadIoEventLoopGroup";

  private final CompletableFuture<RunningMember> member = new CompletableFuture<>();

  /** Completes with the first reason for which the member must end. */
  private final CompletableFuture<MemberEnded> failure = new CompletableFuture<>();

  /** Starts an embedded member. Tests pass clocks with which they control when TTLs expire. */
  static RunningMember start(List<String> flags, Clocks clocks) throws StartRefused {
    RunningMember member = new EmbeddedHost().run(flags, clocks);
    // Keeps the JVM alive while the member runs, since the member's threads are daemons.
    Runnable awaitEnd = member.ended().toCompletableFuture()::join;
    Thread.ofPlatform().name("conclave-member").daemon(false).start(awaitEnd);
    return member;
  }

  /** Starts the one member of this host. */
  final RunningMember run(List<String> flags, Clocks clocks) throws StartRefused {
    var log = StartupLog.to(LOG);
    try {
      requireNetty();
      requireUnsafe();
      config(); // refuses unreadable files of the application before anything is written
      return switch (CommandLine.read(flags, Map.of(), log)) {
        case CommandLine.Request.Start(FlagValues values) -> {
          RunningMember started =
              MemberStart.start(values, NodeSettings.from(values, log), log, clocks, this);
          member.complete(started);
          yield started;
        }
        case CommandLine.Request.Print(String text) -> throw StartRefused.because("%s", text);
        case CommandLine.Request.Misused(String text) -> throw StartRefused.because("%s", text);
      };
    } catch (ClusterIsFull full) {
      throw StartRefused.because("%s", full.getMessage());
    } catch (ConfigException unreadable) {
      throw StartRefused.because("correct the configuration: %s", unreadable.getMessage());
    } catch (LinkageError error) {
      throw unusableLibrary("a library is missing or has an incompatible version", error);
    }
  }

  private static void requireNetty() throws StartRefused {
    try {
      Class.forName(NETTY_CLASS, false, EmbeddedHost.class.getClassLoader());
    } catch (ClassNotFoundException missing) {
      throw unusableLibrary("a member needs Netty 4.2 (import its netty-bom first)", missing);
    }
  }

  /** Pekko and Agrona would fail later, with a stack trace that names no remedy. */
  private static void requireUnsafe() throws StartRefused {
    try {
      Class.forName("org.apache.pekko.util.Unsafe", true, EmbeddedHost.class.getClassLoader());
    } catch (ClassNotFoundException missing) {
      throw unusableLibrary("a member needs Apache Pekko", missing);
    } catch (ExceptionInInitializerError | NoClassDefFoundError denied) {
      StartRefused refused =
          StartRefused.because(
              "a member's libraries need sun.misc.Unsafe: start the JVM with"
                  + " --sun-misc-unsafe-memory-access=allow (%s)",
              denied);
      refused.initCause(denied);
      throw refused;
    }
  }

  private static StartRefused unusableLibrary(String problem, Throwable cause) {
    StartRefused refused = StartRefused.because("check the class path: %s: %s", problem, cause);
    refused.initCause(cause);
    return refused;
  }

  @Override
  public Config config() {
    return NodeConfig.ofEmbedded(
        ConfigFactory.load(PekkoClassLoader.current(), ConfigFactory.defaultApplication()));
  }

  @Override
  public Runnable logLevels(FlagValues values, StartupLog log) {
    return () -> LogFlags.warnIfEmbedded(values, log);
  }

  @Override
  public void setLogLevel(Level level) {
    LOG.warn("/config/local/log has no effect: the host program configures the log");
  }

  @Override
  public void starting(ActorSystem<?> system) {
    var classic = (ExtendedActorSystem) system.classicSystem();
    Props props = Props.create(FatalErrors.class, () -> new FatalErrors(failure));
    classic
        .getEventStream()
        .subscribe(classic.systemActorOf(props, "fatal-errors"), Logging.Error.class);
  }

  @Override
  public void exit(ExitCode code, String reason) {
    LOG.atError().addKeyValue("exitCode", code.number()).log(reason);
    end(reason);
  }

  @Override
  public void refuse(String reason) {
    LOG.error(reason);
    end(reason);
  }

  private void end(String reason) {
    failure.complete(new MemberEnded(reason));
    member.thenAccept(RunningMember::abandon);
  }

  @Override
  public Optional<MemberEnded> failure() {
    return Optional.ofNullable(failure.getNow(null));
  }

  /**
   * Makes Pekko publish its errors even if the application does not log them, so that {@link
   * FatalErrors} receives them. Instantiated by Pekko.
   */
  public static final class AllErrors extends Slf4jLoggingFilter {
    public AllErrors(org.apache.pekko.actor.ActorSystem.Settings settings, EventStream events) {
      super(settings, events);
    }

    @Override
    public boolean isErrorEnabled(Class<?> logClass, String logSource, LogMarker marker) {
      return true;
    }
  }

  /**
   * Records the error for which Pekko terminates the actor system. Pekko reports it only as a log
   * event.
   */
  private static final class FatalErrors extends AbstractActor {
    private final CompletableFuture<MemberEnded> failure;

    FatalErrors(CompletableFuture<MemberEnded> failure) {
      this.failure = failure;
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().match(Logging.Error.class, event -> record(event.cause())).build();
    }

    private void record(Throwable cause) {
      if (cause instanceof LinkageError || cause instanceof VirtualMachineError) {
        failure.complete(new MemberEnded(cause));
      }
    }
  }
}
