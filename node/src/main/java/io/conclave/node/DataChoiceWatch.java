package io.conclave.node;

import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.member.loop.ClusterNow;
import io.conclave.member.recovery.Wait;
import io.conclave.node.bootstrap.DataChoice;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.KeptEtcdFiles;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link DataChoice} for a member that has taken over etcd's directory in place, until its
 * cluster has formed. The other members may start much later than this one, and the member that
 * this one follows may itself follow another. The watch also publishes what the member waits for.
 */
final class DataChoiceWatch implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(DataChoiceWatch.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final RunningMember member;
  private final NodeSettings settings;
  private final DataDirectory directory;
  private final Set<String> warnings = new HashSet<>();
  private final long startNanos = System.nanoTime();
  private boolean hasEntries;

  DataChoiceWatch(RunningMember member, NodeSettings settings, DataDirectory directory) {
    this.member = member;
    this.settings = settings;
    this.directory = directory;
  }

  @Override
  public void run() {
    try {
      while (!member.isClosing()) {
        Optional<Publications> recovered =
            publications().filter(DataChoiceWatch::hasAppliedJournal);
        if (recovered.isPresent() && step(recovered.get())) {
          return;
        }
        Thread.sleep(INTERVAL);
      }
    } catch (StartRefused refused) {
      member.refuse(refused.getMessage());
    } catch (IOException failed) {
      member.refuse("cannot read the data directory: " + StartRefused.problemOf(failed));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<Publications> publications() throws InterruptedException {
    try {
      return Optional.of(member.publications(INTERVAL).toCompletableFuture().get());
    } catch (ExecutionException notRunning) {
      return Optional.empty();
    }
  }

  /** A member that follows another catches up only with a leader, which may never come. */
  private static boolean hasAppliedJournal(Publications published) {
    boolean isRecovered = !published.now().get().equals(ClusterNow.UNKNOWN);
    MemberView view = published.view().get();
    return published.caughtUp().isDone()
        || (isRecovered && view.appliedIndex() >= view.commitIndex());
  }

  private static boolean hasFormed(Publications published) {
    return published.tree().get().members().stream().anyMatch(one -> !one.clientUrls().isEmpty());
  }

  /** Asks the other members if necessary, and returns whether the move has ended. */
  private boolean step(Publications published) throws IOException, StartRefused {
    member.setMoving(!hasFormed(published));
    if (!hasFormed(published)) {
      Set<String> conflicts = new HashSet<>();
      Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
      Optional<DataChoice.Source> source =
          DataChoice.find(settings, directory, hasEntries, waited, conflicts::add);
      conflicts.forEach(this::warnOnce);
      show(published, !conflicts.isEmpty());
      source.ifPresent(better -> member.restart(() -> follow(better, published)));
    } else if (published.caughtUp().isDone()) {
      published.waits().removeIf(Wait::isOfMove);
      deleteRestoredFiles();
      return true;
    } else if (published.waits().stream().anyMatch(Wait::isOfMove)) {
      show(published, false);
    }
    return false;
  }

  private static void show(Publications published, boolean hasConflict) {
    Wait lack =
        published.tree().get().members().isEmpty()
            ? Wait.MOVE_LACKS_DATA
            : Wait.MOVE_LACKS_MAJORITY;
    Wait current = hasConflict ? Wait.MOVE_CONFLICT : lack;
    published.waits().add(current);
    published.waits().removeIf(wait -> wait.isOfMove() && wait != current);
  }

  private void deleteRestoredFiles() {
    try {
      new KeptEtcdFiles(DataDirectory.layoutOf(settings)).deleteIfRestored();
    } catch (IOException failed) {
      LOG.warn("cannot delete the imported files: {}", StartRefused.problemOf(failed));
    }
  }

  private void warnOnce(String warning) {
    if (warnings.add(warning)) {
      LOG.warn(warning);
    }
  }

  private void follow(DataChoice.Source source, Publications stopped) throws StartRefused {
    if (hasFormed(stopped)) {
      return; // The member's own cluster has formed while the others were asked.
    }
    try {
      Optional<String> followed =
          DataChoice.follow(source, settings, directory, new SecureRandom());
      followed.ifPresent(LOG::warn);
      hasEntries = followed.isEmpty();
    } catch (IOException failed) {
      throw StartRefused.because(
          "cannot join the other members: %s", StartRefused.problemOf(failed));
    }
  }
}
