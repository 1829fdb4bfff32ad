package io.conclave.node.bootstrap;

import static io.conclave.persistence.backup.ClusterOrigin.UNRECORDED;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.OriginNote;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.ClusterOrigin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Determines the {@link ClusterOrigin} of a starting member, without writing anything. */
public final class OriginSearch {
  private OriginSearch() {}

  /**
   * Returns the origin of a member that restores data, founds or joins a cluster, or restarts.
   *
   * @throws StartRefused if the origin can be neither read nor learned from the cluster to join
   */
  public static ClusterOrigin find(
      NodeSettings settings,
      Optional<Restoring> restoring,
      Optional<Bootstrap> bootstrap,
      StartupLog log)
      throws StartRefused {
    try {
      if (restoring.isPresent()) {
        ClusterOrigin imported = restoring.get().origin();
        // The database does not show whether the v2 store beside it was in use.
        return DatabaseOrigin.of(restoring.get().file())
            .map(found -> imported.servedOnlyV3() ? found : found.withV2())
            .orElse(imported);
      }
      return bootstrap.isPresent()
          ? atFirstStart(settings, bootstrap.get(), log)
          : DatabaseOrigin.stored(DataDirectory.layoutOf(settings), settings.restoreFrom());
    } catch (IOException e) {
      throw StartRefused.because("cannot read the cluster's origin: %s", StartRefused.problemOf(e));
    }
  }

  /** Returns the recorded origin, which the format of the log needs before anything is checked. */
  public static ClusterOrigin peek(Path dataDirectory) {
    try {
      return OriginNote.read(DataLayout.of(dataDirectory, Optional.empty()).member())
          .orElse(ClusterOrigin.NEW);
    } catch (IOException | StartRefused reportedByFind) {
      return ClusterOrigin.NEW;
    }
  }

  private static ClusterOrigin atFirstStart(
      NodeSettings settings, Bootstrap bootstrap, StartupLog log) throws StartRefused {
    if (bootstrap.founders().isPresent()) {
      return ClusterOrigin.NEW;
    }
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    var client = new RemoteCluster.Client(Joining.JOIN_TIMEOUT, settings.peerTls(), failures::add);
    Optional<ClusterOrigin> found = askOthers(client, bootstrap.peerUrls(), settings);
    if (found.isEmpty()) {
      failures.forEach(log::warn);
    }
    return found.orElseThrow(() ->
        StartRefused.because(
            "no member has reported which conventions the cluster follows: start again when"
                + " one of them responds"));
  }

  /**
   * Asks all other members at once, because a whole site of them may be silent, and waits until one
   * knows the origin. Returns empty if none responds.
   */
  private static Optional<ClusterOrigin> askOthers(
      RemoteCluster.Client client, PeerUrls members, NodeSettings settings) {
    List<List<MemberUrl>> others =
        members.byMember().values().stream()
            .map(MemberUrl::parseReachable)
            .filter(urls -> !urls.equals(settings.advertisePeerUrls()))
            .toList();
    ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    var answers = new ExecutorCompletionService<Optional<ClusterOrigin>>(threads);
    for (List<MemberUrl> urls : others) {
      var _ = answers.submit(() -> client.note(urls, OriginNote.PATH).flatMap(OriginNote::decode));
    }
    Optional<ClusterOrigin> found = Optional.empty();
    try {
      for (int i = 0; i < others.size() && found.orElse(UNRECORDED).equals(UNRECORDED); i++) {
        Optional<ClusterOrigin> answer = answers.take().get();
        found = answer.isPresent() ? answer : found;
      }
      return found;
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (ExecutionException bug) {
      throw new IllegalStateException(bug.getCause());
    } finally {
      threads.shutdownNow();
    }
  }
}
