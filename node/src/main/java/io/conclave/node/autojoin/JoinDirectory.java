package io.conclave.node.autojoin;

import io.conclave.member.recovery.JoinReport;
import io.conclave.member.recovery.JoinRules;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.NearbyEtcdData;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Makes sure that a member joins only on an empty data directory, without deleting any data. */
public final class JoinDirectory {
  private JoinDirectory() {}

  /** Renames the files of a removed member if its peer URLs belong to a successor that is down. */
  public static void setAsideIfAddedAgain(NodeSettings settings, StartupLog log)
      throws StartRefused {
    DataLayout layout = DataDirectory.layoutOf(settings);
    if (layout.separateJournal().isPresent() || settings.forceNewCluster()) {
      return;
    }
    try (DataDirectory directory = DataDirectory.open(settings)) {
      Identity old = directory.identity().orElseThrow();
      var protocol = new JoinProtocol(settings);
      List<String> urls = ownUrls(settings);
      // This process does not listen yet, so a response at its URLs is the successor's.
      if (JoinRules.isAddedAgain(old.clusterId(), old.member(), urls, protocol.survey().values())
          && protocol.ask(urls) instanceof JoinReport.Unknown) {
        // The result is a data directory of its own, which 'conclavectl backup' can read.
        Path kept = layout.root().resolve("removed-" + old.member());
        DurableFiles.createDirectories(kept);
        Files.move(layout.member(), DataFile.MEMBER.in(kept));
        DurableFiles.forceDirectory(kept);
        DurableFiles.forceDirectory(layout.root());
        log.warn(
            "member %s was removed, and its peer URL was added again: its files are now in %s, which you may delete"
                .formatted(old.member(), kept));
      }
    } catch (IOException e) {
      throw StartRefused.because(
          "cannot move the files of the removed member aside: %s", StartRefused.problemOf(e));
    }
  }

  /** Refuses a directory that cannot be written, or that has the remains of a member. */
  static void requireEmpty(NodeSettings settings) throws StartRefused {
    // The other members would found a cluster as soon as this one has reported an empty directory.
    Optional<StartRefused> objection = NearbyEtcdData.objection(settings);
    if (objection.isPresent()
        && settings.restoreFrom().isEmpty()
        && new JoinProtocol(settings)
            .survey().values().stream()
                .allMatch(
                    peer ->
                        peer instanceof JoinReport.Empty || peer instanceof JoinReport.Unknown)) {
      throw objection.get();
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
