package io.conclave.ctl.archive.write;

import io.conclave.base.Bytes;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The results that {@code archive verify} has left in a directory.
 *
 * @param passed the time of the last verification without a problem
 * @param failed the last verification, if it found a problem
 */
public record Verifications(Optional<Instant> passed, Optional<Failed> failed) {
  private static final String PASSED_FILE = "verified";
  private static final String FAILED_FILE = "verify-failed";

  /** A failed verification, and the first of its problems. */
  public record Failed(Instant time, String problem) {}

  /** Saves the result of a verification that has just ended. */
  public static void save(Path directory, List<String> problems) throws IOException {
    if (problems.isEmpty()) {
      DurableFiles.write(directory.resolve(PASSED_FILE), Bytes.EMPTY);
      Files.deleteIfExists(directory.resolve(FAILED_FILE));
    } else {
      DurableFiles.write(directory.resolve(FAILED_FILE), Bytes.utf8(problems.getFirst()));
    }
  }

  public static Verifications read(Path directory) {
    Path failure = directory.resolve(FAILED_FILE);
    return new Verifications(
        writtenAt(directory.resolve(PASSED_FILE)),
        writtenAt(failure).map(time -> new Failed(time, problemIn(failure))));
  }

  private static Optional<Instant> writtenAt(Path file) {
    long millis = file.toFile().lastModified();
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  private static String problemIn(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException unreadable) {
      // The failure also counts if another user, such as root, has run the verification.
      return "run 'archive verify' to see the problem";
    }
  }
}
