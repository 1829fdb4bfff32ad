package io.conclave.node;

import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.state.Jump;
import io.conclave.member.loop.Clocks;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.net.http.MemberUrl;
import io.conclave.net.tls.UnusableFile;
import io.conclave.node.autojoin.EmptyStart;
import io.conclave.node.autojoin.JoinDirectory;
import io.conclave.node.autojoin.RefusedStart;
import io.conclave.node.bootstrap.ArteryAddress;
import io.conclave.node.bootstrap.Bootstrap;
import io.conclave.node.bootstrap.Discovery.ClusterIsFull;
import io.conclave.node.bootstrap.Founders;
import io.conclave.node.bootstrap.OldPeers;
import io.conclave.node.bootstrap.OriginSearch;
import io.conclave.node.bootstrap.RestartChecks;
import io.conclave.node.bootstrap.Restoring;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.OneTimeFlags;
import io.conclave.node.directory.OriginNote;
import io.conclave.node.directory.PinFile;
import io.conclave.node.flags.BuildVersion;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.flags.TlsSettings;
import io.conclave.node.log.StartupLog;
import io.conclave.node.peerport.PeerTls;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.UnfinishedMark;
import io.conclave.settings.InvalidSettings;
import io.conclave.settings.MemoryShortage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/**
 * Validates the start of a member, gives an empty data directory its identity, and runs the member.
 */
final class MemberStart {
  private MemberStart() {}

  /**
   * Starts a member. All cheap checks run before anything is written to the disk.
   *
   * @throws ClusterIsFull if the discovery service reports that the cluster is full
   */
  static RunningMember start(
      FlagValues values, NodeSettings settings, StartupLog log, Clocks clocks, Host host)
      throws ClusterIsFull, StartRefused {
    requireInodes(settings.dataDirectory());
    requireInodes(settings.journalDirectory().orElse(settings.dataDirectory()));
    OldPeers.refuseStored(settings);
    DataDirectory.prepare(DataDirectory.layoutOf(settings), log::info);
    DataDirectory.Content content = DataDirectory.contentOf(settings);
    refuse(values, content);
    settings.peerTls().prepare(settings.listenPeerUrls(), log);
    settings.clientTls().prepare(settings.allClientUrls(), settings.listenMetricsUrls(), log);
    // A forced import has no peers, unless --auto-join finds a cluster to join instead.
    boolean importsAlone =
        settings.forceNewCluster()
            && (content != DataDirectory.Content.NOTHING
                || (settings.restoreFrom().isPresent() && settings.autoJoin().isEmpty()));
    if (content != DataDirectory.Content.MEMBER && !importsAlone) {
      OldPeers.refuseInitial(settings, values.clusterToJoin());
    }
    if (settings.accessLog().isPresent()) {
      settings.accessLog().get().check(log);
    }
    DescriptorBudget.check();
    MemoryShortage.ofProcess().ifPresent(shortage -> log.warn(shortage.message("this member")));
    if (settings.autoJoin().isPresent() && content == DataDirectory.Content.MEMBER) {
      RefusedStart.await(
          RefusedStart.Moment.BEFORE_START, settings, host.config(), log, host::started);
      content = DataDirectory.contentOf(settings);
    }
    boolean restoresAlone = settings.forceNewCluster() && settings.restoreFrom().isPresent();
    if (settings.autoJoin().isPresent()
        && content == DataDirectory.Content.NOTHING
        && (!restoresAlone || JoinDirectory.findsCluster(settings))) {
      return autoJoin(values, settings, log, clocks, host);
    }
    boolean anew = content == DataDirectory.Content.MEMBER && values.startsAnew();
    if (anew) {
      DataDirectory.refuseIfUsed(settings);
      content = DataDirectory.Content.NOTHING;
    }
    Optional<String> loopbackObstacle =
        content == DataDirectory.Content.ETCD
            ? PrivatePort.choose(host.config(), settings).obstacle()
            : Optional.empty();
    Optional<UnfinishedMark> mark = markRestore(settings, content == DataDirectory.Content.NOTHING);
    try {
      Optional<Restoring> restoring = Restoring.begin(settings, content, loopbackObstacle, log);
      ListenCheck.check(settings); // an etcd being replaced held the ports until now
      Optional<Bootstrap> bootstrap =
          content == DataDirectory.Content.NOTHING && restoring.isEmpty()
              ? Optional.of(Bootstrap.begin(Founders.find(values, settings, log), values, log))
              : Optional.empty();
      return run(
          values, settings, new Source(restoring, bootstrap, anew), log, clocks, host, () -> {});
    } finally {
      mark.ifPresent(UnfinishedMark::close);
    }
  }

  /** The mark precedes the reading of the source, which can take minutes. */
  private static Optional<UnfinishedMark> markRestore(NodeSettings settings, boolean needsData)
      throws StartRefused {
    return needsData && settings.restoreFrom().isPresent()
        ? Optional.of(DataDirectory.markUnfinished(settings))
        : Optional.empty();
  }

  /** The system's error would be "No space left on device", although the disk has free bytes. */
  private static void requireInodes(Path directory) throws StartRefused {
    Path existing = DataDirectory.nearestExisting(directory);
    try {
      if (!DiskReserve.allowWork(DiskReserve.of(existing, 0).freeInodes())
          && Files.isWritable(existing)) {
        throw StartRefused.because(
            "the disk of %s has too few free inodes: %s", directory, DiskLimit.INODES_REMEDY);
      }
    } catch (IOException unknown) {
      // Opening the directory reports the cause.
    }
  }

  private static RunningMember autoJoin(
      FlagValues values, NodeSettings settings, StartupLog log, Clocks clocks, Host host)
      throws StartRefused {
    JoinDirectory.refuseForcing(settings);
    ListenCheck.check(settings);
    Optional<UnfinishedMark> mark = Optional.empty();
    try (var waiting = new EmptyStart(settings, host.config(), log)) {
      Optional<Bootstrap> bootstrap = waiting.await(host::started);
      mark = markRestore(settings, bootstrap.isEmpty());
      Optional<Restoring> restoring = Optional.empty();
      if (bootstrap.isEmpty()) {
        restoring = Restoring.begin(settings, DataDirectory.Content.NOTHING, log);
        bootstrap =
            restoring.isPresent() ? bootstrap : Optional.of(Bootstrap.begin(settings, values, log));
      } else if (settings.restoreFrom().isPresent()) {
        log.info("--restore-from is ignored: the cluster runs already");
      }
      return run(
          values,
          settings,
          new Source(restoring, bootstrap, false),
          log,
          clocks,
          host,
          waiting::close);
    } catch (InvalidSettings invalid) {
      throw StartRefused.invalid(invalid.getMessage());
    } finally {
      mark.ifPresent(UnfinishedMark::close);
    }
  }

  /** The source of a new identity, if the member gets one, and whether that replaces an old one. */
  private record Source(
      Optional<Restoring> restoring, Optional<Bootstrap> bootstrap, boolean anew) {}

  private static RunningMember run(
      FlagValues values,
      NodeSettings settings,
      Source source,
      StartupLog log,
      Clocks clocks,
      Host host,
      Runnable freePorts)
      throws StartRefused {
    Optional<Restoring> restoring = source.restoring();
    Optional<Bootstrap> bootstrap = source.bootstrap();
    ClusterOrigin origin = OriginSearch.find(settings, restoring, bootstrap, log);
    if (restoring.isPresent() && values.asksForV2()) {
      origin = origin.withV2();
    }
    values = values.forOrigin(origin);
    // The origin may change defaults. The warnings about the flags are in the log already.
    settings = NodeSettings.from(values, StartupLog.silent());
    Runnable applyLogLevels = host.logLevels(values, log);
    if (source.anew()) {
      // Delete only now, so that the data survives if the cluster refuses the member.
      DataDirectory.clear(settings);
      log.warn("-i: the data of the member in " + settings.dataDirectory() + " was deleted");
    }
    DataDirectory directory = DataDirectory.open(settings);
    try {
      settle(directory, settings, origin, restoring, bootstrap, log);
      log.info(
          "%s, member %s (%s), data %s"
              .formatted(
                  BuildVersion.running(),
                  settings.name(),
                  directory.identity().orElseThrow().member(),
                  settings.dataDirectory()));
      log.info("this member follows " + values.conventions().describe());
      NodeConfig.warn(host.config(), NodeConfig.ofFlags(settings, directory), log::warn);
      ArteryAddress address = address(directory, settings, log);
      applyLogLevels.run();
      boolean leavesVoters = restoring.filter(Restoring::leavesVoters).isPresent();
      var member =
          new RunningMember(
              settings,
              directory,
              Bootstrap.founding(
                  directory,
                  bootstrap,
                  prepareForce(directory, settings) || leavesVoters,
                  new ForcedStart.Options(
                      settings
                          .importFlags()
                          .jump()
                          .or(() -> leavesVoters ? Optional.of(Jump.TO_CLOCK) : Optional.empty()),
                      settings.autoJoin().isPresent())),
              origin,
              peerTls(settings, log),
              log.ignoredFlags(),
              clocks,
              host);
      freePorts.run();
      boolean isTakenOver = DataDirectory.layoutOf(settings).isTakenOver();
      member.setMoving(isTakenOver);
      member.begin(address);
      if (isTakenOver) {
        var watch = new DataChoiceWatch(member, settings, directory);
        // During a restart, this is the only thread that keeps the JVM alive.
        Thread.ofPlatform().name("data-choice").daemon(false).start(watch);
      }
      return member;
    } catch (StartRefused | RuntimeException | Error refused) {
      RunningMember.release(directory);
      throw refused;
    }
  }

  /**
   * Refuses a proxy's data directory and unsupported flags, which no other setting can make valid.
   */
  static void refuse(FlagValues values, DataDirectory.Content content) throws StartRefused {
    if (content == DataDirectory.Content.PROXY) {
      throw StartRefused.because(
          "the data directory is that of a proxy: choose another one, or delete it yourself");
    }
    if (values.isGiven(Flag.DISCOVERY)
        && MemberUrl.hasUnix(values.text(Flag.INITIAL_ADVERTISE_PEER_URLS))) {
      throw StartRefused.invalid("--discovery: %s".formatted(MemberUrl.PEERS_NEED_TCP));
    }
    if (values.isOn(Flag.EXPERIMENTAL_V3DEMO)) {
      throw StartRefused.invalid(
          "--experimental-v3demo is not supported: the v3 API is served at the client URLs");
    }
  }

  /** Initializes the data directory for this member, if it is being restored or bootstrapped. */
  private static void settle(
      DataDirectory directory,
      NodeSettings settings,
      ClusterOrigin origin,
      Optional<Restoring> restoring,
      Optional<Bootstrap> bootstrap,
      StartupLog log)
      throws StartRefused {
    try {
      if (restoring.isPresent() || bootstrap.isPresent()) {
        directory.refuseMember();
        new OneTimeFlags(directory.member()).recordCreation(settings, restoring.isPresent());
      } else if (settings.forceNewCluster() && !OneTimeFlags.forces(settings)) {
        log.warn(
            "--force-new-cluster has acted at an earlier start, and removes no member now: to force"
                + " again, first start once without it");
      }
      // The note comes first, because an identity without one counts as that of an old release.
      OriginNote.write(origin, directory.member());
      if (restoring.isPresent()) {
        restoring.get().initialize(directory, new SecureRandom(), log);
      }
      if (bootstrap.isPresent()) {
        bootstrap.get().initialize(directory, new SecureRandom());
      }
      UnfinishedMark.remove(settings.dataDirectory());
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot write the member's identity: %s", StartRefused.problemOf(e));
    }
  }

  /** Returns whether this start forces a new cluster. That decision overrides stored refusals. */
  private static boolean prepareForce(DataDirectory directory, NodeSettings settings)
      throws StartRefused {
    try {
      if (OneTimeFlags.forces(settings)) {
        var pins = new PinFile(directory);
        pins.save(pins.load().withoutRefusals());
        return true;
      }
      new OneTimeFlags(directory.member()).recordForce(settings.forceNewCluster());
      return false;
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot write to the data directory: %s", StartRefused.problemOf(e));
    }
  }

  private static ArteryAddress address(
      DataDirectory directory, NodeSettings settings, StartupLog log) throws StartRefused {
    try {
      return RestartChecks.address(
          settings, directory, JoinDirectory.mayRunBesideForced(settings, directory, log), log);
    } catch (IOException e) {
      throw StartRefused.because("cannot write the peers' URLs: %s", StartRefused.problemOf(e));
    }
  }

  /**
   * Loads the peer certificates. A member with {@code http} URLs loads them too if they are given,
   * because other members may use {@code https}.
   */
  private static Optional<PeerTls> peerTls(NodeSettings settings, StartupLog log)
      throws StartRefused {
    TlsSettings tls = settings.peerTls();
    if (tls.outgoingFiles().isEmpty()) {
      return Optional.empty();
    }
    List<MemberUrl> urls = settings.listenPeerUrls();
    try {
      boolean takesPlain = urls.stream().anyMatch(url -> url.scheme().equals("http"));
      return Optional.of(
          PeerTls.open(
              tls.files(),
              tls.outgoing().isEmpty() ? Optional.empty() : Optional.of(tls.outgoingFiles()),
              tls.policy(),
              tls.demandsCertificate(),
              tls.rules().checksAddress(),
              takesPlain));
    } catch (UnusableFile unusable) {
      if (urls.stream().anyMatch(MemberUrl::isHttps)) {
        throw StartRefused.because("%s", unusable.getMessage());
      }
      log.warn("members with https peer URLs cannot be reached: " + unusable.getMessage());
      return Optional.empty();
    }
  }
}
