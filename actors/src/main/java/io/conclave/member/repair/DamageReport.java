package io.conclave.member.repair;

import io.conclave.keyspace.ValueStore;
import io.conclave.metrics.Repair;
import io.conclave.metrics.RepairTrace;
import io.conclave.raft.core.MemberId;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Reports damage to the operator: one line in the log when a file is found damaged, one when that
 * has ended, and meanwhile a file that lists all affected keys. Not thread-safe.
 */
final class DamageReport implements ValueRepair.Report {
  private static final Logger LOG = LoggerFactory.getLogger(DamageReport.class);

  private final MemberId self;
  private final ValueStore store;
  private final Path list;

  /** For each file that was reported as damaged, the number of values that peers have supplied. */
  private final Map<String, Long> repairedByFile = new HashMap<>();

  /** The fingerprint of the survey that the list shows; empty if that is not known. */
  private OptionalLong listed = OptionalLong.empty();

  private boolean listFailed;

  /** How the damage can end. */
  enum Remedy {
    PEERS("this member repairs it from its peers; check the disk"),
    RESTART(
        "peers can't repair it until all members are upgraded; restart this member, which then"
            + " loads the values from its snapshot and journal, and check the disk"),
    OPERATOR(
        "this member has no peer to repair it from and serves all other keys; write or delete the"
            + " listed keys and then compact to the current revision, or restore a backup");

    private final String text;

    Remedy(String text) {
      this.text = text;
    }
  }

  DamageReport(MemberId self, ValueStore store, Path list) {
    this.self = self;
    this.store = store;
    this.list = list;
  }

  @Override
  public void update(DamageSurvey survey, Remedy remedy) {
    updateList(survey);
    survey
        .files()
        .forEach((file, damage) -> {
          if (repairedByFile.putIfAbsent(file, 0L) == null) {
            RepairTrace.write(Repair.REPAIRED_VALUE, file + " " + store.finding(file));
            about(file, LOG.atError())
                .addKeyValue("finding", store.finding(file))
                .addKeyValue("values", damage.values())
                .addKeyValue("keys", damage.keys())
                .addKeyValue("revisions", damage.revisions())
                .addKeyValue("list", list)
                .log("a value file is damaged: " + remedy.text);
          }
        });
    for (String file : List.copyOf(repairedByFile.keySet())) {
      if (!survey.files().containsKey(file)) {
        long repaired = repairedByFile.remove(file);
        about(file, LOG.atInfo())
            .addKeyValue("fetched", repaired)
            .log(
                repaired > 0
                    ? "repaired a value file from the peers"
                    : "the damaged values of a value file are no longer needed");
      }
    }
  }

  @Override
  public void repaired(String file) {
    repairedByFile.computeIfPresent(file, (name, count) -> count + 1);
  }

  @Override
  public void copied(Scrub.Copied copied) {
    about(copied.file(), LOG.atWarn())
        .addKeyValue("finding", copied.finding())
        .log("copying the values that are still readable out of a damaged value file");
  }

  private LoggingEventBuilder about(String file, LoggingEventBuilder event) {
    return event.addKeyValue("member", self).addKeyValue("file", file);
  }

  private void updateList(DamageSurvey survey) {
    if (listed.equals(OptionalLong.of(survey.fingerprint()))) {
      return;
    }
    try {
      Path temporary = list.resolveSibling(list.getFileName() + ".tmp");
      Files.deleteIfExists(temporary);
      if (survey.files().isEmpty()) {
        Files.deleteIfExists(list);
      } else {
        write(survey, temporary);
        Files.move(temporary, list, StandardCopyOption.ATOMIC_MOVE);
      }
      listed = OptionalLong.of(survey.fingerprint());
      listFailed = false;
    } catch (IOException | UncheckedIOException failed) {
      if (!listFailed) {
        about(list.toString(), LOG.atWarn())
            .addKeyValue("reason", failed.toString())
            .log("could not update the list of damaged keys");
      }
      listFailed = true;
    }
  }

  private static void write(DamageSurvey survey, Path file) throws IOException {
    Files.createFile(
        file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (BufferedWriter out = Files.newBufferedWriter(file)) {
      survey.list(line -> {
        try {
          out.append(line).append('\n');
        } catch (IOException failed) {
          throw new UncheckedIOException(failed);
        }
      });
    }
  }
}
