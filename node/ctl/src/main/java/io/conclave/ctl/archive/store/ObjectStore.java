package io.conclave.ctl.archive.store;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.function.Consumer;

/** A flat set of named files, each of which appears whole or not at all. Thread-safe. */
public interface ObjectStore extends Closeable {
  /**
   * A stored file.
   *
   * @param storedAt the time of its upload, by the clock of the store
   */
  record Item(String name, long storedBytes, Instant storedAt) {}

  /** Returns the URL or the path, for messages. */
  String location();

  /** Visits the files whose names begin with {@code prefix}, in any order. */
  void list(String prefix, Consumer<Item> visitor) throws IOException;

  /** Stores a file durably. */
  void put(String name, Path content) throws IOException;

  /**
   * Writes a stored file to {@code destination}, and leaves nothing there after a failure.
   *
   * @throws java.nio.file.NoSuchFileException if the store has no such file
   * @throws MissingKey if none of the given keys opens this file
   * @throws AlteredFile if this file fails the integrity check of its encryption
   */
  void get(String name, Path destination) throws IOException;

  /**
   * Deletes those of the files that exist, in any order.
   *
   * @throws java.nio.file.AccessDeniedException if the store refuses any of them, for whatever
   *     reason
   */
  void delete(Collection<String> names) throws IOException;
}
