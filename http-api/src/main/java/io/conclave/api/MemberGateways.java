package io.conclave.api;

import io.conclave.cluster.StatusBoard;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.DiskLimit;
import io.conclave.keyspace.PartSource;
import io.conclave.keyspace.Published;
import io.conclave.keyspace.SpaceAlarm;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberAccess;
import io.conclave.member.Publications;
import io.conclave.member.agreement.Agreement;
import io.conclave.member.peer.PeerMessage.AlarmReport;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.watch.WatchRequest;
import io.conclave.watch.WatchStats;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.event.Level;

/**
 * Everything that the HTTP layer needs from the member behind it.
 *
 * @param published the published state from which reads are served
 * @param member the entry point for writes and linearizable reads
 * @param space the limits on the keys of this member
 * @param values the files of the large values
 * @param watchers the actor with which watches are registered
 * @param watchStats the statistics published by the watcher hub
 * @param requestTimeout timeout of a write or a linearizable read; 5 s + 2 election timeouts in
 *     etcd
 * @param electionTimeout the election timeout of this member
 * @param strictReconfigCheck whether to refuse membership changes that leave too few started
 *     members
 * @param name the name of this member
 * @param startedAt when the process started
 * @param logLevels sets the log level, for {@code /config/local/log}
 * @param disk the limit that the free disk space sets
 * @param backups creates the files that {@code /v2/backup} sends
 * @param snapshots creates the files that the v3 call {@code Snapshot} sends
 * @param statuses the newest status of each member
 */
public record MemberGateways(
    Publications published,
    MemberAccess member,
    SpaceAlarm space,
    ValueStore values,
    ActorRef<WatchRequest> watchers,
    Published<WatchStats> watchStats,
    Duration requestTimeout,
    Duration electionTimeout,
    boolean strictReconfigCheck,
    String name,
    Instant startedAt,
    Consumer<Level> logLevels,
    DiskLimit disk,
    Backups backups,
    SnapshotFile.Source snapshots,
    StatusBoard statuses) {

  /** Returns the latest command version that all members support. */
  public int commandVersion() {
    return published.tree().get().commandVersion();
  }

  /** Returns the cause and the remedy while the alarm NOSPACE is raised on this member. */
  public Optional<String> spaceProblem() {
    if (disk.isReached()) {
      return Optional.of(
          "there is still no space on the disk: delete keys and compact, or enlarge it. If it lacks"
              + " inodes, delete other files");
    }
    return space
        .exceeded(published.tree().get())
        .map(use -> "there is still no space for more keys: " + use.kind().remedy());
  }

  /** Returns the cause and the remedy while the alarm CORRUPT is raised on this member. */
  public Optional<String> dataProblem() {
    return agreement().problem().or(this::damageProblem);
  }

  private Optional<String> damageProblem() {
    return Optional.of(values.usage().damagedValues())
        .filter(damaged -> damaged > 0)
        .map(damaged ->
            "damaged values on disk: "
                + damaged
                + "; unless a peer repairs them, write or delete the keys in"
                + " member/damaged-keys and then compact to the current revision, or"
                + " restore a backup");
  }

  /** Measures the alarms that this member reports to the others. */
  public AlarmReport alarms() {
    return new AlarmReport(disk.isReached(), spaceProblem().isPresent(), dataProblem().isPresent());
  }

  /** Returns the alarms that another member has reported lately. */
  public AlarmReport alarmsOf(MemberId member) {
    return published.peerAlarms().get().getOrDefault(member, AlarmReport.NONE);
  }

  /** Returns the result of this member's latest comparison with the others. */
  public Agreement agreement() {
    return published.agreement().get();
  }

  /** Returns the deadline for a request that arrives now, for {@link MemberAccess}. */
  public long deadlineNanos() {
    return System.nanoTime() + requestTimeout.toNanos();
  }

  /** Writes a point-in-time backup of the keys. */
  @FunctionalInterface
  public interface Backups {
    /**
     * Prepares a backup, and blocks until its first byte can be read.
     *
     * @param position the log position of the newest entry applied to {@code tree}
     * @throws IOException with a message for the client
     */
    PartSource take(KeySpace tree, LogPosition position, Demand demand) throws IOException;
  }
}
