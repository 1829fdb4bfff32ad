package io.conclave.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** The kit's files: one private directory in {@code java.io.tmpdir}, deleted when the JVM ends. */
final class TemporaryFiles {
  private static Path root;

  private TemporaryFiles() {}

  /** Creates an empty directory whose name begins with {@code prefix}. */
  static synchronized Path newDirectory(String prefix) {
    try {
      if (root == null) {
        Path created = Files.createTempDirectory("conclave-junit-");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> deleteAtExit(created)));
        root = created;
      }
      return Files.createTempDirectory(root, prefix + "-");
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot create a temporary directory: set java.io.tmpdir to a writable one", e);
    }
  }

  /** Deletes a directory with all that it contains. */
  static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + directory, e);
    }
  }

  /** Members that the test has not closed may still create and delete files meanwhile. */
  private static void deleteAtExit(Path directory) {
    for (int attempt = 0; attempt < 3 && Files.exists(directory); attempt++) {
      try {
        delete(directory);
      } catch (UncheckedIOException changedMeanwhile) {
        // The next attempt deletes the rest.
      }
    }
  }
}
