package io.conclave.leaks;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.util.ResourceLeakDetector;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Fails a test run in which a Netty buffer became unreachable without being released. Test classes
 * run concurrently, so the failure names the allocation and not a test. JUnit loads this extension
 * as a service.
 */
public final class LeakCheck implements BeforeAllCallback {
  @Override
  public void beforeAll(ExtensionContext context) {
    context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).getOrComputeIfAbsent(Leaks.class);
  }

  /** Collects Netty's reports. JUnit closes it after the last test. */
  static final class Leaks implements AutoCloseable {
    private final Queue<String> reports = new ConcurrentLinkedQueue<>();

    Leaks() {
      ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
      ByteBufUtil.setLeakListener((type, records) -> reports.add(records));
    }

    @Override
    public void close() {
      // The references of the first collection are all queued before those of the second.
      collectGarbage();
      collectGarbage();
      ByteBufAllocator.DEFAULT.directBuffer(1).release(); // Netty reports when it allocates
      if (!reports.isEmpty()) {
        throw new AssertionError(
            "Netty buffers were not released. Run with -Dio.netty.leakDetection.targetRecords=20"
                + " to see their last uses."
                + String.join("\n", reports));
      }
    }

    private static void collectGarbage() {
      var queue = new ReferenceQueue<Object>();
      var marker = new PhantomReference<>(new Object(), queue);
      System.gc();
      try {
        queue.remove(10_000);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      } finally {
        Reference.reachabilityFence(marker);
      }
    }
  }
}
