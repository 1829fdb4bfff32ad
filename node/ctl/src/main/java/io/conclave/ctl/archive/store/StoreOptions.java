package io.conclave.ctl.archive.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;

/** The flags with which a command reaches the copy of an archive. */
@Command
public final class StoreOptions {
  /** Returns whether the location is a directory whose files can be read without a store. */
  public static boolean isPlainDirectory(String location) throws IOException {
    if (location.contains("://") || !Files.isDirectory(Path.of(location))) {
      return false;
    }
    try (var encrypted = Files.newDirectoryStream(Path.of(location), "*.gpg")) {
      return !encrypted.iterator().hasNext();
    }
  }

  /** Opens a store without contacting it. */
  public ObjectStore open(String location) throws IOException {
    return new DirectoryStore(Path.of(location));
  }
}
