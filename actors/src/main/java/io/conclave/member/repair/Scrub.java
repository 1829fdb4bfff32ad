package io.conclave.member.repair;

import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.state.KeySpace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Verifies the values on disk, so that damage is found while the peers still have sound copies. A
 * pass reads all live values, file by file and at a bounded rate. A file that is suspected of
 * damage is verified at once. A pass keeps only the handles of the values, not their tree.
 *
 * <p>The class counts ticks and has no clock. Not thread-safe.
 */
final class Scrub {
  static final int TICKS_PER_SECOND = 2;

  /** The first pass leaves the disk to the start, and to the clients that reconnect. */
  static final long FIRST_PASS_TICKS = 10 * TICKS_PER_SECOND;

  /** A pass leaves the disk to transfers and backups, but in total only for this long. */
  static final long POSTPONED_TICKS_MAX = 600 * TICKS_PER_SECOND;

  /** Limit on the bytes of suspected files that one tick verifies; more than a file by default. */
  private static final long SUSPECTED_BYTES_PER_TICK = 48 << 20;

  /** Copies are written after this many bytes, so that they don't collect in the heap. */
  private static final long UNWRITTEN_BYTES_MAX = 1 << 20;

  private final ValueStore store;
  private final Supplier<KeySpace> tree;
  private final long bytesPerTick;
  private final long pauseTicks;
  private final Consumer<Copied> onCopied;
  private final Set<String> suspectedFiles = new HashSet<>();
  private Deque<DiskValue> suspected = new ArrayDeque<>();
  private Deque<DiskValue> pass = new ArrayDeque<>();
  private long ticksUntilPass = FIRST_PASS_TICKS;
  private long postponedTicks;

  /** The bytes that the pass may still read; negative after a large value. */
  private long credit;

  private long unwrittenBytes;
  private String lastCopiedFile = "";

  /** A file is damaged or gone, but the member could still read values of it and copies them. */
  record Copied(String file, String finding) {}

  Scrub(ValueStore store, Supplier<KeySpace> tree, ScrubPace pace, Consumer<Copied> onCopied) {
    this.store = store;
    this.tree = tree;
    this.bytesPerTick = Math.ceilDiv(pace.bytesPerSecond(), TICKS_PER_SECOND);
    this.pauseTicks = pace.pause().multipliedBy(TICKS_PER_SECOND).toSeconds();
    this.onCopied = onCopied;
  }

  /** Takes the next step, and may block on the disk. */
  void tick() {
    if (bytesPerTick > 0 && pass.isEmpty() && --ticksUntilPass > 0) {
      postponedTicks = 0;
    } else if (bytesPerTick > 0
        && !(store.isExporting() && postponedTicks++ < POSTPONED_TICKS_MAX)) {
      continuePass();
    }
    verifySuspected();
  }

  private void continuePass() {
    if (pass.isEmpty()) {
      ticksUntilPass = pauseTicks;
      pass = valuesIn(any -> true);
    }
    credit = Math.min(credit, 0) + bytesPerTick;
    while (credit > 0 && !pass.isEmpty() && hasRoom()) {
      DiskValue value = pass.remove();
      String file = value.file();
      credit -= value.length();
      if (verify(value) != DiskValue.Check.NOTHING_NEW) {
        suspectedFiles.add(file);
      }
    }
  }

  private void verifySuspected() {
    suspectedFiles.addAll(store.takeSuspectedFiles());
    if (suspected.isEmpty() && !suspectedFiles.isEmpty()) {
      suspected = valuesIn(suspectedFiles::contains);
      suspectedFiles.clear();
    }
    for (long left = SUSPECTED_BYTES_PER_TICK; left > 0 && !suspected.isEmpty() && hasRoom(); ) {
      left -= suspected.element().length();
      verify(suspected.remove());
    }
  }

  private boolean hasRoom() {
    if (unwrittenBytes >= UNWRITTEN_BYTES_MAX && store.writeRepaired()) {
      unwrittenBytes = 0;
    }
    return unwrittenBytes < UNWRITTEN_BYTES_MAX;
  }

  private DiskValue.Check verify(DiskValue value) {
    String file = value.file();
    DiskValue.Check result = value.verify();
    if (result == DiskValue.Check.COPIED) {
      unwrittenBytes += value.length();
      if (!file.equals(lastCopiedFile)) {
        lastCopiedFile = file;
        onCopied.accept(new Copied(file, store.finding(file)));
      }
    }
    return result;
  }

  private Deque<DiskValue> valuesIn(Predicate<String> files) {
    Map<String, List<DiskValue>> byFile = new TreeMap<>();
    if (store.usage().diskBytes() > 0) {
      TreeCodec.forEachLarge(
          tree.get(),
          large -> {
            if (large instanceof DiskValue value && files.test(value.file())) {
              byFile.computeIfAbsent(value.file(), name -> new ArrayList<>()).add(value);
            }
          });
    }
    Deque<DiskValue> values = new ArrayDeque<>();
    byFile.values().forEach(values::addAll);
    return values;
  }
}
