package io.conclave.ctl.archive.read;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** Gives readers the files of an archive as local files, wherever they are stored. */
public sealed interface ArchiveFiles extends Closeable permits LocalFiles, FetchedFiles {
  /** Returns the directory in which {@link #fetch} provides the files. */
  Path directory();

  /** Returns the names that are stored now, including those of other programs' files. */
  Set<String> list() throws IOException;

  /** Returns the stored size of a listed file. */
  long size(String name);

  /** Whether a listed file has no bytes. */
  default boolean isEmpty(String name) {
    return size(name) == 0;
  }

  /** Provides a file. Open it at once, because later calls may remove it. */
  Path fetch(String name) throws IOException;

  /** Announces that these files will be fetched next, in this order. */
  default void readAhead(List<String> names) {}

  /** Returns the place where the files are stored. */
  default String location() {
    return directory().toString();
  }

  /** Replaces the paths of fetched files in a message with their location. */
  default String withLocation(String message) {
    return message.replace(directory().toString(), location());
  }

  @Override
  default void close() throws IOException {}
}
