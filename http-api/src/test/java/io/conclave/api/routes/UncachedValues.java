package io.conclave.api.routes;

import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.fake.FakeDiskValue;
import io.conclave.keyspace.key.ValueKeeper;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Keeps values that are never cached, and records the reads on threads that must not block. */
final class UncachedValues implements ValueKeeper {
  final Queue<Throwable> forbiddenReads = new ConcurrentLinkedQueue<>();
  final AtomicInteger reads = new AtomicInteger();

  /** The values with these bytes are damaged. */
  final Set<Bytes> damaged = ConcurrentHashMap.newKeySet();

  /** Whether all values have been released. */
  volatile boolean released;

  /** The values with these bytes have been released. */
  final Set<Bytes> releasedOnes = ConcurrentHashMap.newKeySet();

  @Override
  public Value keep(Bytes bytes) {
    return new FakeDiskValue(bytes, () -> onRead(bytes)) {
      /** As on disk, the comparison with an operand never fails. */
      @Override
      protected boolean matches(Bytes operand) {
        return bytes.equals(operand);
      }
    };
  }

  private void onRead(Bytes bytes) {
    Thread thread = Thread.currentThread();
    if (!thread.getName().matches("read-(?!keys).*")) {
      forbiddenReads.add(new AssertionError("a value was read on " + thread));
    }
    reads.incrementAndGet();
    if (released || releasedOnes.contains(bytes)) {
      throw new UnreadableValue(UnreadableValue.Reason.RELEASED, "file 7 is deleted");
    }
    if (damaged.contains(bytes)) {
      throw new UnreadableValue(UnreadableValue.Reason.DAMAGED, "file 7 is damaged");
    }
  }
}
