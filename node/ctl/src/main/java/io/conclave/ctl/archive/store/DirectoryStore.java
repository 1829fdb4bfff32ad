package io.conclave.ctl.archive.store;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collection;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Stores files in a directory, which is empty until the first upload creates it. */
public final class DirectoryStore extends StreamingStore {
  private static final String INCOMPLETE = ".upload";

  private final Path directory;

  /** The device and inode at which a listing last found an archive. An unmount changes them. */
  private volatile @Nullable Object identity;

  public DirectoryStore(Path directory) {
    this.directory = directory;
  }

  @Override
  public String location() {
    return directory.toString();
  }

  @Override
  public void list(String prefix, Consumer<Item> visitor) throws IOException {
    if (Files.notExists(directory)) {
      return;
    }
    Object listed = identity();
    try (var files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        if (name.startsWith(prefix) && !name.endsWith(INCOMPLETE)) {
          visit(name, visitor);
          if (ArchiveNames.matches(name) || EncryptingStore.isEncryptedArchiveFile(name)) {
            identity = listed;
          }
        }
      }
    } catch (DirectoryIteratorException failure) {
      throw failure.getCause();
    }
  }

  private @Nullable Object identity() throws IOException {
    return Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
  }

  private void visit(String name, Consumer<Item> visitor) throws IOException {
    try {
      var file = Files.readAttributes(directory.resolve(name), BasicFileAttributes.class);
      if (file.isRegularFile()) {
        visitor.accept(new Item(name, file.size(), file.lastModifiedTime().toInstant()));
      }
    } catch (NoSuchFileException deleted) {
      // The file was pruned during the listing.
    }
  }

  @Override
  void write(String name, Content content) throws IOException {
    if (identity != null && (Files.notExists(directory) || !Objects.equals(identity, identity()))) {
      throw new IOException(directory + " has vanished: mount it again");
    }
    DurableFiles.createDirectories(directory);
    // The name is fixed, so that the next attempt replaces what a killed process left.
    Path incomplete = directory.resolve(name + INCOMPLETE);
    content.saveAs(incomplete);
    DurableFiles.force(incomplete);
    DurableFiles.replace(incomplete, directory.resolve(name));
  }

  @Override
  public void get(String name, Path destination) throws IOException {
    Content.of(directory.resolve(name)).saveAs(destination);
  }

  @Override
  public void delete(Collection<String> names) throws IOException {
    boolean changed = false;
    for (String name : names) {
      changed |= Files.deleteIfExists(directory.resolve(name));
    }
    if (changed) {
      DurableFiles.forceDirectory(directory);
    }
  }

  @Override
  public void close() {}
}
