package io.conclave.keyspace;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeLimit.Excess;
import io.conclave.keyspace.TreeLimit.Kind;
import io.conclave.keyspace.TreeLimit.Pending;
import io.conclave.keyspace.TreeLimit.Use;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.state.KeySpace;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Applies the {@link TreeLimit} to the writes of this member's clients, and tracks whether the
 * store is full. It is full from a refused write until that write would fit, and while not even the
 * smallest write fits. Thread-safe.
 */
public final class SpaceAlarm {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceAlarm.class);

  /** A sample write, never proposed, that is used to test whether writes would be accepted. */
  private static final Command SMALL_WRITE =
      new Command.Operate(
          new KeyOperation.Put(Bytes.utf8("/a"), Bytes.utf8("b"), false, false, false));

  /** An improvement is logged this long after the last line at the earliest, to limit flapping. */
  private static final long QUIET_NANOS = Duration.ofSeconds(10).toNanos();

  private final TreeLimit limit;
  private final AtomicReference<Excess> refusedOrNull = new AtomicReference<>();
  private Level logged = Level.NORMAL;
  private long loggedNanos;

  /** How full the store is. */
  public enum Level {
    NORMAL,
    NEARLY_FULL,
    FULL
  }

  public SpaceAlarm(TreeLimit limit) {
    this.limit = limit;
  }

  public TreeLimit limit() {
    return limit;
  }

  /** Returns the message for the client if {@link TreeLimit#refusal} refuses the command. */
  public Optional<String> refusal(KeySpace tree, Command command, Pending pending) {
    Optional<Excess> excess = limit.refusal(tree, command, pending);
    // A write that exceeds the whole limit does not show that the store is full.
    excess.filter(each -> each.growth() <= each.use().bytesMax()).ifPresent(refusedOrNull::set);
    return excess.map(Excess::message);
  }

  /**
   * Returns the outcome of a write that fits neither the store nor the quota of its prefix. Call
   * this before {@link #refusal}, because such a write must raise no alarm.
   */
  public Optional<Outcome> prefixRefusal(KeySpace tree, Command command, Pending pending) {
    return tree.quotas().isEmpty() || limit.refusal(tree, command, pending).isEmpty()
        ? Optional.empty()
        : tree.expectedQuotaRefusal(command);
  }

  /** Returns the limit that makes the store full, or empty if it is not full. */
  public Optional<Use> exceeded(KeySpace tree) {
    Excess refused = refusedOrNull.get();
    if (refused != null) {
      Use now = limit.use(refused.use().kind(), tree);
      if (!now.fits(refused.growth())) {
        return Optional.of(now);
      }
      refusedOrNull.compareAndSet(refused, null);
    }
    return limit.refusal(tree, SMALL_WRITE, Pending.NONE).map(Excess::use);
  }

  /** Forgets the last refused write. The store then counts as full only if no write fits. */
  public void disarm() {
    refusedOrNull.set(null);
  }

  /**
   * Logs if the store has become nearly full or full, or has space again. Call it periodically.
   *
   * @return the level that the log shows now
   */
  public synchronized Level logChange(KeySpace tree, long nowNanos) {
    Optional<Use> exceeded = exceeded(tree);
    Use use = exceeded.orElseGet(() -> fullest(tree));
    Level level =
        exceeded.isPresent()
            ? Level.FULL
            : use.share() >= TreeLimit.NEARLY_FULL ? Level.NEARLY_FULL : Level.NORMAL;
    boolean isWorse = level.compareTo(logged) > 0;
    if (isWorse || level != logged && nowNanos - loggedNanos >= QUIET_NANOS) {
      log(level, isWorse, use);
      logged = level;
      loggedNanos = nowNanos;
    }
    return logged;
  }

  private Use fullest(KeySpace tree) {
    return Stream.of(Kind.values())
        .map(kind -> limit.use(kind, tree))
        .max(Comparator.comparingDouble(Use::share))
        .orElseThrow();
  }

  private void log(Level level, boolean isWorse, Use use) {
    String name = use.kind() == Kind.QUOTA ? "the quota" : "their memory limit";
    LoggingEventBuilder line =
        (isWorse ? LOG.atWarn() : LOG.atInfo())
            .addKeyValue("bytes", use.bytes())
            .addKeyValue("limit", use.bytesMax());
    if (level == Level.FULL) {
      line.log(
          "the keys have reached {}, so writes that add data are refused (alarm NOSPACE): {}",
          name,
          use.kind().remedy());
    } else if (isWorse) {
      line.log("the keys use more than 80 % of {}: {}", name, use.kind().remedy());
    } else if (logged == Level.FULL) {
      line.log("the store has space again: writes that fit are accepted");
    } else {
      line.log("the keys use less than 80 % of their limits again");
    }
  }
}
