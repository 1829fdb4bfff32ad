package io.conclave.http;

import io.conclave.keyspace.Published;
import io.conclave.keyspace.TreeLimit;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.raft.MemberAccess;
import io.conclave.raft.Publications;
import io.conclave.raft.core.LogPosition;
import io.conclave.watch.WatchRequest;
import io.conclave.watch.WatchStats;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.slf4j.event.Level;

/**
 * All that the HTTP side knows of the member behind it.
 *
 * @param published what reads are served from
 * @param member where writes and linearizable reads go
 * @param treeLimit how much the keys may take here
 * @param watchers where watches are registered
 * @param watchStats published by the watcher hub
 * @param requestTimeout for a write or a linearizable read, 5 s + 2 election timeouts in etcd
 * @param electionTimeout of this member
 * @param strictReconfigCheck refuse changes that leave too few members that have started
 * @param name of this member
 * @param startedAt when the process started
 * @param logLevels what {@code /config/local/log} switches
 * @param hasDiskSpace false while writes are refused for want of it
 * @param backups what {@code /v2/backup} sends
 */
public record MemberGateways(
    Publications published,
    MemberAccess member,
    TreeLimit treeLimit,
    ActorRef<WatchRequest> watchers,
    Published<WatchStats> watchStats,
    Duration requestTimeout,
    Duration electionTimeout,
    boolean strictReconfigCheck,
    String name,
    Instant startedAt,
    Consumer<Level> logLevels,
    BooleanSupplier hasDiskSpace,
    Backups backups) {

  /** Returns the latest command version that all members support. */
  public int commandVersion() {
    return published.tree().get().commandVersion();
  }

  /** Of a request that comes now, for {@link MemberAccess}. */
  public long deadlineNanos() {
    return System.nanoTime() + requestTimeout.toNanos();
  }

  /** Saves the keys as they were at one moment. */
  @FunctionalInterface
  public interface Backups {
    /**
     * Blocks until all is written and read back.
     *
     * @param position of the newest entry in {@code tree}
     * @return open for reading, and without a name: it is gone when it is closed
     * @throws IOException with the reason for the client
     */
    FileChannel take(KeySpace tree, LogPosition position) throws IOException;
  }
}
