package io.conclave.node;

import io.conclave.node.bootstrap.Succession;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs {@link Succession} for a member that has taken over etcd's directory in place, until its
 * cluster has formed. The other members may start much later than this one.
 */
final class SuccessionWatch implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(SuccessionWatch.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  private final RunningMember member;
  private final NodeSettings settings;
  private final DataDirectory directory;
  private final Set<String> warnings = new HashSet<>();
  private final long startNanos = System.nanoTime();
  private boolean hasEntries;

  SuccessionWatch(RunningMember member, NodeSettings settings, DataDirectory directory) {
    this.member = member;
    this.settings = settings;
    this.directory = directory;
  }

  @Override
  public void run() {
    try {
      while (!member.isClosing()) {
        Optional<Boolean> formed = member.hasClusterFormed();
        if (formed.orElse(false)) {
          deleteRestoredFiles();
          return;
        }
        if (formed.isPresent()) {
          Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
          Succession.find(settings, directory, hasEntries, waited, this::warnOnce)
              .ifPresent(source -> member.restart(() -> follow(source)));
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

  private void follow(Succession.Source source) throws StartRefused {
    try {
      Optional<String> followed =
          Succession.follow(source, settings, directory, new SecureRandom());
      followed.ifPresent(LOG::warn);
      hasEntries = followed.isEmpty();
    } catch (IOException failed) {
      throw StartRefused.because(
          "cannot join the other members: %s", StartRefused.problemOf(failed));
    }
  }
}
