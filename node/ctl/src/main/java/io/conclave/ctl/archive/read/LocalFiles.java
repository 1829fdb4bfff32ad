package io.conclave.ctl.archive.read;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/** The unencrypted files of a directory, which are read in place. */
public record LocalFiles(Path directory) implements ArchiveFiles {
  private static final int ATTEMPTS_MAX = 5;

  @Override
  public Set<String> list() throws IOException {
    // One pass beside the writer can show a new file and miss an older one.
    Set<String> entries = entries(directory);
    Set<String> before = Set.of();
    for (int attempt = 1; attempt < ATTEMPTS_MAX && !entries.equals(before); attempt++) {
      before = entries;
      entries = entries(directory);
    }
    return entries;
  }

  private static Set<String> entries(Path directory) throws IOException {
    Set<String> entries = new HashSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      files.forEach(file -> entries.add(file.getFileName().toString()));
    } catch (AccessDeniedException denied) {
      throw denied(directory);
    } catch (FileSystemException failed) {
      throw Files.isDirectory(directory)
          ? failed
          : new IOException(
              directory + " is not a directory: give the directory of 'conclavectl archive run'",
              failed);
    } catch (DirectoryIteratorException failed) {
      throw new IOException("cannot list " + directory + ": " + failed.getCause(), failed);
    }
    return entries;
  }

  @Override
  public long size(String name) {
    return directory.resolve(name).toFile().length();
  }

  @Override
  public boolean isEmpty(String name) {
    // The writer may have deleted the file since the listing.
    return size(name) == 0 && Files.exists(directory.resolve(name));
  }

  @Override
  public Path fetch(String name) throws IOException {
    Path file = directory.resolve(name);
    if (!Files.isReadable(file) && Files.exists(file)) {
      throw denied(file);
    }
    return file;
  }

  private static IOException denied(Path file) {
    return new IOException(
        "cannot read " + file + ": permission denied; run the command as the owner of the archive");
  }
}
