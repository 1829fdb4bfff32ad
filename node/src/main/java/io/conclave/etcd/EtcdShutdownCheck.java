package io.conclave.etcd;

import io.conclave.client.AnyAddress;
import io.conclave.etcd.EtcdData.Member;
import io.conclave.net.http.MemberUrl;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;

/**
 * Checks whether an etcd cluster has stopped with the state in a data directory, so that a new
 * cluster can continue at the same index. When in doubt, it is treated as not stopped. The indexes
 * then jump, which clients detect and recover from.
 */
public final class EtcdShutdownCheck {
  /**
   * Maximum age of a shutdown, because an older one may already have been restored elsewhere. It
   * also limits how far in the future the timestamp may be.
   */
  private static final Duration AGE_MAX = Duration.ofHours(1);

  private static final Duration CONNECT_MAX = Duration.ofSeconds(1);

  private EtcdShutdownCheck() {}

  /**
   * Returns the name and URL of a member that is still running, if there is one.
   *
   * @param isOfEtcd tests whether the process that listens at a peer URL is such a member
   */
  public static Optional<String> findRunningMember(
      List<Member> members, Predicate<MemberUrl> isOfEtcd) {
    List<Future<Optional<String>>> probes = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Member member : members) {
        if (MemberUrl.problemOf(member.peerUrls()).isEmpty()) {
          for (MemberUrl url : MemberUrl.parse(member.peerUrls())) {
            probes.add(
                threads.submit(() ->
                    isListening(url) && isOfEtcd.test(url)
                        ? Optional.of(member.name() + " at " + url)
                        : Optional.empty()));
          }
        }
      }
    }
    for (Future<Optional<String>> probe : probes) {
      if (probe.resultNow().isPresent()) {
        return probe.resultNow();
      }
    }
    return Optional.empty();
  }

  private static boolean isListening(MemberUrl url) {
    try (Socket socket = new Socket()) {
      AnyAddress.connect(
              socket, url.host(), Integer.parseInt(url.port()), (int) CONNECT_MAX.toMillis())
          .close();
      return true;
    } catch (IOException unreachable) {
      return false;
    }
  }

  /**
   * Returns whether a backup is the final state of its cluster, so that a new one continues at its
   * index. That is never known of a snapshot. Data of v2 alone must also be recent enough to assume
   * that no other cluster has continued from it.
   */
  public static boolean continues(Backup backup) {
    if (backup.keepsRevisions()) {
      return backup.endedCluster().orElse(0L) != 0 && !LogStart.followsSnapshot(backup);
    }
    long age = System.currentTimeMillis() - backup.tree().stamp().wallTime();
    return backup.endedCluster().isPresent() && Math.abs(age) < AGE_MAX.toMillis();
  }

  /**
   * Wraps etcd's data as a backup.
   *
   * @param ended whether all members of the etcd cluster have stopped
   */
  public static Backup backup(EtcdData data, boolean ended) {
    String mark =
        "%x-%x-%x".formatted(data.memberId(), data.position().term(), data.position().index());
    return new Backup(
        data.tree(),
        data.position(),
        mark,
        ended ? Optional.of(data.clusterId()) : Optional.empty(),
        false,
        ClusterOrigin.NEW);
  }
}
