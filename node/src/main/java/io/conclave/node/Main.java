package io.conclave.node;

import com.typesafe.config.Config;
import io.conclave.client.DnsCache;
import io.conclave.member.ExitCode;
import io.conclave.net.access.AccessLog;
import io.conclave.net.http.HostWhitelist;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.CipherWarmUp;
import io.conclave.node.autojoin.RefusedStart;
import io.conclave.node.bootstrap.Discovery.ClusterIsFull;
import io.conclave.node.bootstrap.Founders;
import io.conclave.node.bootstrap.OriginSearch;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.flags.AccessFlags;
import io.conclave.node.flags.BuildVersion;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.LogFlags;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.V3Flags;
import io.conclave.node.log.LogFormat;
import io.conclave.node.log.LogLevels;
import io.conclave.node.log.LogOutputs;
import io.conclave.node.log.LogbackFile;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.proxy.Proxy;
import io.conclave.systemd.Sandbox;
import io.conclave.systemd.Service;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The entry point of the server, which starts a member or a proxy.
 *
 * <p>Exit codes: 0 help, version, or removed from the cluster; 1 start refused; 2 misuse of flags,
 * and in a systemd service any invalid setting; 10 a journal write failed; 11 data is damaged; 12
 * too many internal restarts; 13 refused because of its identity; 255 a fatal error for which Pekko
 * ends the process. When stopped by a signal, the process dies of that signal; see {@link
 * StopSignals}.
 */
public final class Main {
  /** Stops the member or proxy that has been started. */
  private static volatile Runnable stop = () -> {};

  private Main() {}

  public static void main(String[] args) {
    Locale.setDefault(Locale.ROOT); // other locales format numbers with other digits
    var log = StartupLog.ofServer();
    log.hold();
    try {
      CommandLine.Request request = CommandLine.read(List.of(args), System.getenv(), log);
      if (request instanceof CommandLine.Request.Start(FlagValues values)) {
        LogbackFile.selectForServer();
        handleStops();
        DnsCache.shorten();
        LogFlags.apply(values.forOrigin(OriginSearch.peek(values.dataDirectory())), log);
      }
      log.release();
      switch (request) {
        case CommandLine.Request.Start(FlagValues values) -> start(values, log, List.of(args));
        case CommandLine.Request.Print(String text) -> System.out.print(text);
        case CommandLine.Request.Misused(String problem) -> {
          LogOutputs.printToStderr('E', problem + "\n");
          System.exit(StartRefused.MISUSED);
        }
      }
    } catch (StartRefused refused) {
      log.refusal(Sandbox.explain(refused.getMessage()));
      refused.hints().forEach(log::refusal);
      System.exit(Service.isThisProcess() ? refused.exitCodeOfService() : refused.exitCode());
    } catch (RuntimeException unexpected) {
      var trace = new StringWriter();
      unexpected.printStackTrace(new PrintWriter(trace));
      log.refusal(Sandbox.explain("the start has failed: " + unexpected));
      LogOutputs.printToStderr('E', trace.toString());
      System.exit(StartRefused.REFUSED);
    }
  }

  private static void handleStops() {
    try {
      Runtime.getRuntime()
          .addShutdownHook(Thread.ofPlatform().name("shutdown").unstarted(Main::end));
      StopSignals.install();
    } catch (IllegalStateException stopping) {
      // A signal has already reached the JVM's own handler, which ends the process.
    }
  }

  /**
   * Starts a member, or a proxy if the data directory or the flags say so. The JVM keeps running
   * until it is stopped or a part of the member ends it.
   */
  private static void start(FlagValues values, StartupLog log, List<String> arguments)
      throws StartRefused {
    NodeSettings settings = NodeSettings.from(values, log);
    refuseUnsafe(settings.dataDirectory());
    refuseUnsafe(settings.journalDirectory().orElse(settings.dataDirectory()));
    NettyLibraries.unpackBeside(settings.dataDirectory());
    boolean wantsProxy = !values.text(Flag.PROXY).equals("off");
    boolean isProxy =
        switch (DataDirectory.contentOf(settings)) {
          case PROXY -> !values.startsAnew();
          case MEMBER, BACKUP, ETCD -> false;
          case NOTHING -> wantsProxy;
        };
    if (isProxy != wantsProxy && !values.startsAnew() && !values.isGiven(Flag.DISCOVERY)) {
      log.warn(
          "%s holds the data of a %s, so --proxy is ignored: choose another"
                  .formatted(settings.dataDirectory(), isProxy ? "proxy" : "member")
              + " --data-dir to change the role");
    }
    stop = isProxy ? proxy(values, settings, log) : member(values, settings, log, arguments);
  }

  /** Refuses a directory in which the member would not find its data, and begin as an empty one. */
  private static void refuseUnsafe(Path directory) throws StartRefused {
    Path absolute = directory.toAbsolutePath();
    if (Sandbox.ofThisProcess().isDeletedAtStop(directory)) {
      throw StartRefused.invalid(
          "the data in "
              + absolute
              + " would be deleted when the service stops"
              + Sandbox.REMEDY_FOR_DELETION);
    }
    // Java has replaced the bytes that it could not decode, so the path names another directory.
    if (absolute.toString().contains("\uFFFD") && Files.notExists(directory)) {
      throw StartRefused.invalid(
          "the path %s is not valid in the locale's encoding: rename the directory, or give the path of a link to it"
              .formatted(absolute));
    }
  }

  private static void end() {
    try {
      stop.run();
    } finally {
      AccessLog.closeAll();
      LogLevels.end();
      StopSignals.dieOfReceivedSignal();
    }
  }

  /**
   * Starts a member, or falls back to a proxy if the cluster found by discovery is full. Returns
   * the action that stops it.
   */
  private static Runnable member(
      FlagValues values, NodeSettings settings, StartupLog log, List<String> arguments)
      throws StartRefused {
    try {
      if (Relaunch.isForProxies()) {
        Founders.checkNotFull(values, settings, log);
        Relaunch.asMember(arguments);
      }
      if (ListenCheck.all(settings).stream().anyMatch(MemberUrl::isHttps)) {
        CipherWarmUp.start();
      }
      HeapResizer heap = HeapResizer.start();
      RunningMember member = new ServerHost(values, settings, log).start();
      heap.growUntil(member::hasBecomeReady);
      CompilerPriority.lower();
      MappedFiles.limitReadAhead();
      return member::closeWithinGrace;
    } catch (ClusterIsFull full) {
      if (values.text(Flag.DISCOVERY_FALLBACK).equals("exit")) {
        throw StartRefused.because("%s", full.getMessage());
      }
      log.info(full.getMessage() + ", falling back to proxy mode");
      return proxy(values, settings, log);
    }
  }

  private static Runnable proxy(FlagValues values, NodeSettings settings, StartupLog log)
      throws StartRefused {
    if (!settings.listenMetricsUrls().isEmpty()) {
      log.warn("--listen-metrics-urls has no effect: a proxy does not listen there");
    }
    AccessFlags.checkForProxy(values, log);
    if (!settings.listenClientHttpUrls().isEmpty()) {
      log.warn("--listen-client-http-urls has no effect: a proxy serves HTTP on its client URLs");
    }
    if (!settings.http2Settings().isEmpty()) {
      log.warn(
          "--max-concurrent-streams and --grpc-keepalive-* have no effect: a proxy forwards HTTP/2"
              + " unchanged, so set them on the members");
    }
    if (settings.accessLog().isPresent()) {
      log.warn(
          "--access-log has no effect: a proxy only forwards requests, so set it on the members");
    }
    V3Flags.warnOfNoEffect(values, "a proxy stores no keys and only forwards requests", log);
    settings.clientTls().prepare(settings.listenClientUrls(), log);
    settings.peerTls().warnOfForwarding(settings.clientTls(), settings.listenClientUrls(), log);
    settings.peerTls().provideSelfSigned(List.of(), log);
    DescriptorBudget.check();
    ListenCheck.check(settings.listenClientUrls());
    List<Proxy.Listen> listen = new ArrayList<>();
    for (MemberUrl url : settings.listenClientUrls().stream().distinct().toList()) {
      SocketAddress address =
          url.isUnix() ? UnixDomainSocketAddress.of(url.socketFile()) : ListenCheck.address(url);
      listen.add(new Proxy.Listen(address, url.isHttps()));
    }
    log.info(BuildVersion.running() + ", proxy, data " + settings.dataDirectory());
    LogFlags.levels(values, log).apply();
    Path directory = DataFile.PROXY.in(settings.dataDirectory());
    Optional<List<MemberUrl>> known = Proxy.savedPeerUrls(directory);
    Proxy proxy =
        Proxy.start(
            new Proxy.Settings(
                directory,
                known.isPresent() ? known.get() : Founders.peerUrls(values, settings, log),
                settings.clientTls(),
                settings.peerTls(),
                values.text(Flag.PROXY).equals("readonly"),
                settings.corsOrigins(),
                HostWhitelist.of(values.list(Flag.HOST_WHITELIST), OwnHosts.of(settings)),
                Duration.ofMillis(values.number(Flag.PROXY_REFRESH_INTERVAL)),
                Duration.ofMillis(values.number(Flag.PROXY_DIAL_TIMEOUT)),
                Duration.ofMillis(values.number(Flag.PROXY_WRITE_TIMEOUT)),
                Duration.ofMillis(values.number(Flag.PROXY_READ_TIMEOUT)),
                DescriptorBudget.ofProxy()),
            listen);
    NettyLibraries.logTransport(
        listen.stream().anyMatch(Proxy.Listen::tls), settings.clientTls().demandsCertificate());
    notifySupervisor();
    return proxy::close;
  }

  private static void notifySupervisor() {
    String socket = System.getenv().getOrDefault(SupervisorNotice.SOCKET, "");
    SupervisorNotice.ready(Optional.of(socket).filter(name -> !name.isEmpty()));
  }

  /**
   * The server as the host of its member. It ends the process with an exit code that gives a
   * supervisor the reason. After a failed write nothing more may be acknowledged, so the process
   * halts at once; otherwise the JVM's shutdown hook stops the member gracefully.
   */
  private static final class ServerHost implements Host {
    private static final Logger LOG = LoggerFactory.getLogger(Main.class);

    private final FlagValues flags;
    private final NodeSettings settings;
    private final StartupLog startup;
    private final Config config = NodeConfig.ofServer();
    private final CompletableFuture<RunningMember> member = new CompletableFuture<>();

    ServerHost(FlagValues flags, NodeSettings settings, StartupLog startup) {
      this.flags = flags;
      this.settings = settings;
      this.startup = startup;
    }

    RunningMember start() throws ClusterIsFull, StartRefused {
      member.complete(
          MemberStart.start(flags, settings, startup, RunningMember.SYSTEM_CLOCKS, this));
      return member.join();
    }

    @Override
    public Config config() {
      return config;
    }

    @Override
    public Runnable logLevels(FlagValues values, StartupLog log) {
      LogFormat.use(LogFlags.format(values)); // a first start has only now learned its conventions
      return LogFlags.levels(values, log)::apply;
    }

    @Override
    public void setLogLevel(Level level) {
      LogLevels.setRoot(level);
    }

    @Override
    public void started() {
      notifySupervisor();
    }

    @Override
    public void exit(ExitCode code, String reason) {

      if (settings.autoJoin().isPresent()
          && (code == ExitCode.IDENTITY_REFUSED || code == ExitCode.REMOVED)) {
        Thread.ofPlatform()
            .name("join-again")
            .daemon(false)
            .start(() -> joinAgainOrEnd(code, reason));
      } else {
        reportAndEnd(code, reason);
      }
    }

    /** systemd does not restart a refused member, so the process itself begins the next start. */
    private void joinAgainOrEnd(ExitCode code, String reason) {
      LOG.atLevel(code == ExitCode.REMOVED ? Level.INFO : Level.WARN).log(reason);
      try {
        var moment =
            member.join().hasBecomeReady()
                ? RefusedStart.Moment.REFUSED_WHILE_SERVING
                : RefusedStart.Moment.REFUSED_WHILE_STARTING;
        member.join().closeWithinGrace();
        member.join().ended().toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
        if (RefusedStart.await(moment, settings, config(), startup, this::started)) {
          stop = new ServerHost(flags, settings, startup).start()::closeWithinGrace;
          return;
        }
      } catch (StartRefused | ClusterIsFull | RuntimeException failed) {
        refuse("cannot join the cluster again: " + failed.getMessage());
        return;
      }
      reportAndEnd(code, reason);
    }

    private void reportAndEnd(ExitCode code, String cause) {
      String reason = Sandbox.explain(cause);
      Level level = code == ExitCode.REMOVED ? Level.INFO : Level.ERROR;
      LOG.atLevel(level).addKeyValue("exitCode", code.number()).log(reason);
      if (code == ExitCode.REMOVED) {
        LOG.info(
            settings.autoJoin().isPresent()
                ? "the cluster does not expect this member: to bring it back, run 'conclavectl"
                    + " member add' and start it again"
                : "the data-dir used by this member must be removed. If 'conclavectl overruled"
                    + " list' names this member, export its keys first: see docs/recovery.md");
      } else {
        StartupLog.copyToStderr(reason);
      }
      if (code == ExitCode.JOURNAL_FAILED) {
        LogLevels.end();
        Runtime.getRuntime().halt(code.number());
      }
      end(code.number());
    }

    @Override
    public void refuse(String cause) {
      String reason = Sandbox.explain(cause);
      LOG.error(reason);
      StartupLog.copyToStderr(reason);
      end(StartRefused.REFUSED);
    }

    /**
     * Exits on a new thread, because {@link System#exit} waits for actors, and the caller may be
     * one of them.
     */
    private static void end(int code) {
      Thread.ofPlatform().name("exit").start(() -> System.exit(code));
    }
  }
}
