package io.conclave.persistence.disk;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.conclave.base.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Marks a data directory while a restore or a backup fills it, so that no member takes it for an
 * empty one. A command puts the mark before it reads its source, and removes it when the data is
 * complete. After a signal or a crash the mark stays, and the same command may run again. A mark
 * beside complete data has no effect.
 */
public final class UnfinishedMark implements AutoCloseable {
  private final Path directory;
  private final boolean isFirstAttempt;

  /** The directories that did not exist before this attempt, each before its parent. */
  private final List<Path> missing = new ArrayList<>();

  private UnfinishedMark(Path directory, List<Path> directories) {
    this.directory = directory;
    this.isFirstAttempt = find(directory).isEmpty();
    for (Path wanted : directories) {
      for (Path at = wanted;
          at != null && Files.notExists(at, NOFOLLOW_LINKS);
          at = at.getParent()) {
        missing.add(at);
      }
    }
  }

  /**
   * Creates a data directory if it is missing, and marks it durably.
   *
   * @param others further directories that the command may create
   */
  public static UnfinishedMark put(Path directory, Path... others) throws IOException {
    var mark =
        new UnfinishedMark(
            directory, Stream.concat(Stream.of(others), Stream.of(directory)).toList());
    try {
      DurableFiles.createDirectories(directory);
      DurableFiles.open(DataFile.UNFINISHED.in(directory)).close();
      DurableFiles.forceDirectory(directory);
      return mark;
    } catch (IOException failed) {
      mark.close();
      throw failed;
    }
  }

  /** Returns the files which show that a command has begun to fill this directory. */
  public static List<Path> find(Path directory) {
    List<Path> found =
        Stream.of(DataFile.UNFINISHED.in(directory), DataFile.NEW_MEMBER.in(directory))
            .filter(Files::exists)
            .toList();
    return keepsEtcdOut(directory)
        ? Stream.concat(found.stream(), Stream.of(DataFile.MEMBER.in(directory))).toList()
        : found;
  }

  /** Makes etcd, which ignores the mark, exit at a file in the place of {@code member}. */
  public void keepEtcdOut() throws IOException {
    DurableFiles.open(DataFile.MEMBER.in(directory)).close();
    DurableFiles.forceDirectory(directory);
  }

  /** Returns whether the directory has the file of {@link #keepEtcdOut}. */
  public static boolean keepsEtcdOut(Path directory) {
    return Files.exists(DataFile.UNFINISHED.in(directory))
        && Files.isRegularFile(DataFile.MEMBER.in(directory));
  }

  /** Records that the command is about to write its log into this separate directory. */
  public static void recordLog(Path directory, Path log) throws IOException {
    DurableFiles.write(DataFile.UNFINISHED.in(directory), nameOf(log));
  }

  /** Returns whether an earlier attempt has called {@link #recordLog} with these directories. */
  public static boolean hasRecordedLog(Path directory, Path log) {
    try {
      return Arrays.equals(
          Files.readAllBytes(DataFile.UNFINISHED.in(directory)), nameOf(log).unsafeArray());
    } catch (IOException unmarked) {
      return false;
    }
  }

  private static Bytes nameOf(Path log) throws IOException {
    return Bytes.utf8(log.toRealPath().toString());
  }

  /** Removes the mark, if there is one, from a directory whose data is complete and durable. */
  public static void remove(Path directory) throws IOException {
    if (Files.deleteIfExists(DataFile.UNFINISHED.in(directory))) {
      DurableFiles.forceDirectory(directory);
    }
  }

  /**
   * Leaves no trace of a first attempt that has failed without leaving data, for example at a wrong
   * file name. In all other cases it changes nothing.
   */
  @Override
  public void close() {
    Path member = DataFile.MEMBER.in(directory);
    if (isFirstAttempt && !Files.isDirectory(member)) {
      if (keepsEtcdOut(directory)) {
        member.toFile().delete();
      }
      DataFile.UNFINISHED.in(directory).toFile().delete();
      for (Path created : missing) {
        if (Files.isDirectory(created, NOFOLLOW_LINKS)) {
          created.toFile().delete(); // This deletes only an empty one.
        }
      }
    }
  }
}
