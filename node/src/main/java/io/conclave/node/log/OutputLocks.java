package io.conclave.node.log;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Gives all outputs that lead to one file, pipe or socket the same lock. A pipe or socket takes a
 * long write in parts, between which the lines of another output would come.
 */
final class OutputLocks {
  private static final Map<Object, Lock> LOCKS = new ConcurrentHashMap<>();

  private OutputLocks() {}

  /** The lock is fair, so that a busy log does not keep the other one from a slow pipe. */
  static Lock of(Path output) {
    return LOCKS.computeIfAbsent(identity(output).orElse(output), key -> new ReentrantLock(true));
  }

  /** Returns the device and inode that a path leads to; empty if they are unknown. */
  static Optional<Object> identity(Path output) {
    try {
      return Optional.ofNullable(Files.readAttributes(output, BasicFileAttributes.class).fileKey());
    } catch (IOException missing) {
      return Optional.empty();
    }
  }
}
