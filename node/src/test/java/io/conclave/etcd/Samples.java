package io.conclave.etcd;

import io.conclave.etcd.v3.ImportOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Data directories of real servers, each with the server's recorded responses. */
public final class Samples {
  static final Path DIRECTORY = Path.of("src/test/resources/etcd");

  private Samples() {}

  /** Writes the members' directories and {@code expected.json} into {@code target}. */
  static void unpack(String sample, Path target) throws IOException {
    unzip("/etcd/" + sample + ".zip", target);
  }

  /** Writes the cases that the script {@code etcd-v3/record} describes into {@code target}. */
  public static void unpackV3(Path target) throws IOException {
    unzip("/etcd-v3/samples.zip", target);
  }

  private static void unzip(String resource, Path target) throws IOException {
    try (var in = new ZipInputStream(Samples.class.getResourceAsStream(resource))) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        Path file = target.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(in, file);
      }
    }
  }

  /** Returns the options of an import without flags. */
  static ImportOptions options(Path scratch) {
    return new ImportOptions(false, Optional.empty(), scratch, unused -> {});
  }
}
