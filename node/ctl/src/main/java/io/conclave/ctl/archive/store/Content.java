package io.conclave.ctl.archive.store;

import io.conclave.persistence.disk.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;

/** The bytes of a file, which are produced while they are written. */
interface Content {
  /** Writes the bytes, and leaves the stream open. */
  void writeTo(OutputStream out) throws IOException;

  static Content of(Path file) {
    return out -> Files.copy(file, out);
  }

  /** Writes a file that only its owner can read, and deletes it after a failure. */
  default void saveAs(Path file) throws IOException {
    try (var out = new BufferedOutputStream(Channels.newOutputStream(DurableFiles.rewrite(file)))) {
      writeTo(out);
    } catch (IOException | RuntimeException failure) {
      Files.deleteIfExists(file);
      throw failure;
    }
  }
}
