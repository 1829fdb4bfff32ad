package io.conclave.persistence.values;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;

/**
 * The damaged values of a {@link ValueLog}, and the files that may have more of them. It does no
 * I/O. Thread-safe.
 */
final class Damage {
  private static final int AWAITED_MAX = 1024;

  private final Set<StoredValue> values = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Deque<StoredValue> awaited = new ArrayDeque<>();
  private final Set<String> suspectedFiles = new HashSet<>();

  /** Is read without the lock, so that reads of sound values never wait. */
  private volatile int count;

  private long findings;
  private long healed;

  /** Returns whether the value was not known to be damaged. */
  synchronized boolean add(StoredValue value) {
    boolean isNew = values.add(value);
    findings += isNew ? 1 : 0;
    count = values.size();
    return isNew;
  }

  /** Returns whether the value was damaged. */
  boolean remove(StoredValue value) {
    if (count == 0) {
      return false;
    }
    synchronized (this) {
      boolean removed = values.remove(value);
      healed += removed ? 1 : 0;
      count = values.size();
      return removed;
    }
  }

  synchronized boolean contains(StoredValue value) {
    return values.contains(value);
  }

  /** Records a failed read. If many values are awaited, the oldest ones lose their priority. */
  synchronized void readFailed(StoredValue value, ValueFile file) {
    if (add(value)) {
      suspect(file);
    }
    if (awaited.peekLast() != value) {
      awaited.add(value);
    }
    if (awaited.size() > AWAITED_MAX) {
      awaited.remove();
    }
  }

  synchronized void suspect(ValueFile file) {
    suspectedFiles.add(file.name());
  }

  synchronized List<StoredValue> takeAwaited() {
    List<StoredValue> taken = awaited.stream().filter(values::contains).toList();
    awaited.clear();
    return taken;
  }

  synchronized List<String> takeSuspectedFiles() {
    List<String> taken = List.copyOf(suspectedFiles);
    suspectedFiles.clear();
    return taken;
  }

  synchronized List<StoredValue> all() {
    return List.copyOf(values);
  }

  int count() {
    return count;
  }

  synchronized long findings() {
    return findings;
  }

  /** Counts a value that is copied out of a damaged file. {@link #remove} counts a listed one. */
  synchronized void copied(StoredValue value) {
    healed += values.contains(value) ? 0 : 1;
  }

  synchronized long takeHealed() {
    long taken = healed;
    healed = 0;
    return taken;
  }

  synchronized void clear() {
    values.clear();
    awaited.clear();
    count = 0;
  }
}
