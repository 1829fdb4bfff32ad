package io.conclave.node.autojoin;

import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinRules;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.NearbyEtcdData;
import io.conclave.node.directory.OneTimeFlags;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.directory.PinFile;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.journal.WitnessNote;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Makes sure that a member joins only on an empty data directory, without deleting any data. */
public final class JoinDirectory {
  private JoinDirectory() {}

  /**
   * Returns a test of peer URLs for whether their member may run during a forced start.
   *
   * @throws StartRefused if a standby runs that has clearly more data
   */
  public static Predicate<List<String>> mayRunBesideForced(
      NodeSettings settings, DataDirectory directory, StartupLog log)
      throws IOException, StartRefused {
    if (settings.autoJoin().isEmpty() || !OneTimeFlags.forces(settings)) {
      return urls -> false;
    }
    Set<MemberId> objectors = objectors(directory);
    long commit =
        WitnessNote.read(DataFile.WITNESS.in(directory.member()))
            .map(WitnessNote::commit)
            .orElse(0L);
    Map<String, List<String>> peers = new TreeMap<>();
    for (List<String> urls :
        PeerUrls.read(directory.member()).orElse(PeerUrls.NONE).byMember().values()) {
      peers.put(String.join(",", urls), urls);
    }
    Map<String, JoinReport> reports = settledReports(settings, peers, log);
    for (Map.Entry<String, JoinReport> report : reports.entrySet()) {
      if (report.getValue() instanceof JoinReport.Running peer
          && JoinRules.isBetterToForce(peer, commit)) {
        throw StartRefused.because(
            "the learner at %s has %d more entries than this member: give --force-new-cluster to"
                + " that one, and start this member without it. To lose those writes, stop that"
                + " learner first",
            report.getKey(), peer.commitIndex() - commit);
      }
    }
    return urls ->
        reports.containsKey(String.join(",", urls))
            && JoinRules.mayForceBeside(
                reports.getOrDefault(
                    String.join(",", urls), new JoinReport.Unknown("it was not asked")),
                objectors);
  }

  /** Asks the peers, twice if necessary: a member misses its leader within two timeouts. */
  private static Map<String, JoinReport> settledReports(
      NodeSettings settings, Map<String, List<String>> peers, StartupLog log) throws StartRefused {
    var protocol = new JoinProtocol(settings);
    Map<String, JoinReport> reports = protocol.askAll(peers);
    if (!JoinRules.mayFollowLostLeader(reports.values())) {
      return reports;
    }
    log.info(
        "waiting two election timeouts, because a running member may not have missed its leader");
    EmptyStart.pause(settings.electionTimeout().multipliedBy(2));
    return protocol.askAll(peers);
  }

  /** Returns the peer URLs that the member's files know, also those that were set aside. */
  static List<List<String>> formerPeers(NodeSettings settings) {
    DataLayout layout = DataDirectory.layoutOf(settings);
    Set<List<String>> found = new LinkedHashSet<>();
    try {
      List<Path> members = new ArrayList<>(List.of(layout.member()));
      for (Path kept : DurableFiles.list(layout.root())) {
        if (kept.getFileName().toString().startsWith("removed-")) {
          members.add(kept.resolve(layout.member().getFileName()));
        }
      }
      for (Path member : members) {
        PeerUrls.read(member).ifPresent(known -> found.addAll(known.byMember().values()));
      }
    } catch (IOException unreadable) {
      // The members of --initial-cluster remain.
    }
    return found.stream().limit(Membership.MEMBERS_MAX).toList();
  }

  /** Refuses to force an empty directory, unless the flag has only stayed and the cluster runs. */
  public static void refuseForcing(NodeSettings settings) throws StartRefused {
    if (settings.forceNewCluster() && runningPeers(settings).noneMatch(JoinReport.Running::leads)) {
      throw StartRefused.because(
          "--force-new-cluster needs data, but %s is empty: give the flag to the member that has"
              + " data",
          settings.dataDirectory());
    }
  }

  /** Whether one of the other members runs with data. */
  public static boolean findsCluster(NodeSettings settings) {
    return runningPeers(settings).findAny().isPresent();
  }

  private static Stream<JoinReport.Running> runningPeers(NodeSettings settings) {
    return new JoinProtocol(settings)
        .survey().values().stream()
            .filter(JoinReport.Running.class::isInstance)
            .map(JoinReport.Running.class::cast);
  }

  private static Set<MemberId> objectors(DataDirectory directory) throws StartRefused {
    return new PinFile(directory).load().refusals().keySet();
  }

  /** Refuses a directory that cannot be written, or that has the remains of a member. */
  static void requireEmpty(NodeSettings settings) throws StartRefused {
    // The other members would found a cluster as soon as this one has reported an empty directory.
    Optional<StartRefused> objection = NearbyEtcdData.objection(settings);
    if (objection.isPresent()
        && settings.restoreFrom().isEmpty()
        && new JoinProtocol(settings)
            .survey().values().stream()
                .allMatch(peer ->
                    peer instanceof JoinReport.Empty || peer instanceof JoinReport.Unknown)) {
      throw objection.get();
    }
    if (DataDirectory.isUnused(settings)) {
      // If the directory were created now, "mv COPY DIRECTORY" would put the copy inside it.
      DataDirectory.requireWritable(settings);
      return;
    }
    try (DataDirectory directory = DataDirectory.open(settings)) {
      boolean hasRun =
          Stream.of(DataFile.WITNESS, DataFile.PINS)
              .anyMatch(file -> Files.exists(file.in(directory.member())));
      // An interrupted restore leaves snapshots too, and the next start repeats it.
      boolean hasSnapshots =
          settings.restoreFrom().isEmpty()
              && !DurableFiles.list(DataFile.SNAPSHOTS.in(directory.member())).isEmpty();
      if (directory.identity().isEmpty() && (hasRun || hasSnapshots)) {
        throw StartRefused.because(
            "%s has only a part of a member's files: put a complete copy in its place, or move it"
                + " aside",
            directory.member());
      }
      directory.discardUnformed();
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot write to the data directory: %s", StartRefused.problemOf(e));
    }
  }

  /** Ends the wait if the right volume was mounted or copied back meanwhile. */
  static void refuseNewContent(NodeSettings settings) throws StartRefused {
    if (DataDirectory.contentOf(settings) != DataDirectory.Content.NOTHING) {
      throw StartRefused.because(
          "%s is no longer empty: start the member again", settings.dataDirectory());
    }
  }

  static List<String> ownUrls(NodeSettings settings) {
    return settings.initialCluster().texts().getOrDefault(settings.name(), List.of());
  }
}
