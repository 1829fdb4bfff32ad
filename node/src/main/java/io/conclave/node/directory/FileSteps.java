package io.conclave.node.directory;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * The steps by which a data directory is rearranged. Each is durable before the next begins, and
 * none replaces a file or deletes the target of a symbolic link.
 *
 * @param afterStep runs after each change; tests simulate a crash with it
 */
record FileSteps(Runnable afterStep) {
  static final FileSteps PLAIN = new FileSteps(() -> {});

  /** Returns the entries of a directory, sorted by name; none if it is not a directory. */
  static List<Path> list(Path directory) throws IOException {
    return Files.isDirectory(directory) ? DurableFiles.list(directory) : List.of();
  }

  /** Returns {@code path}, with a number appended if it exists. */
  static Path unused(String path) {
    Path free = Path.of(path);
    for (int number = 2; Files.exists(free, NOFOLLOW_LINKS); number++) {
      free = Path.of(path + number);
    }
    return free;
  }

  void createDirectory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      DurableFiles.createDirectories(directory);
      afterStep.run();
    }
  }

  /** Creates an empty file, unless something has that name. */
  void createFile(Path file) throws IOException {
    if (!Files.exists(file, NOFOLLOW_LINKS)) {
      DurableFiles.open(file).close();
      complete(file);
    }
  }

  void rename(Path from, Path to) throws IOException {
    if (Files.exists(to, NOFOLLOW_LINKS)) {
      throw new FileAlreadyExistsException(to.toString());
    }
    Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(to.toAbsolutePath().getParent());
    complete(from);
  }

  void moveInto(Path directory, List<Path> entries) throws IOException {
    for (Path entry : entries) {
      createDirectory(directory);
      rename(entry, directory.resolve(entry.getFileName()));
    }
  }

  /** Duplicates a file or a tree. It uses hard links where it can, which take no space. */
  void duplicate(Path from, Path to) throws IOException {
    if (Files.isSymbolicLink(from)) {
      Files.createSymbolicLink(to, from.toRealPath());
    } else if (Files.isDirectory(from)) {
      createDirectory(to);
      for (Path entry : list(from)) {
        duplicate(entry, to.resolve(entry.getFileName()));
      }
    } else {
      try {
        Files.createLink(to, from);
      } catch (FileSystemException | UnsupportedOperationException notLinkable) {
        Files.copy(from, to);
        DurableFiles.force(to);
      }
    }
    complete(to);
  }

  /** Deletes a file or a tree, if it exists. */
  void delete(Path path) throws IOException {
    if (!Files.isSymbolicLink(path)) {
      for (Path entry : list(path)) {
        delete(entry);
      }
    }
    if (Files.deleteIfExists(path)) {
      complete(path);
    }
  }

  private void complete(Path changed) throws IOException {
    DurableFiles.forceDirectory(changed.toAbsolutePath().getParent());
    afterStep.run();
  }
}
