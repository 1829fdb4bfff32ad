package io.conclave.ctl.process;

/**
 * Keeps the heap of a streaming command as small as its live data.
 *
 * <p>Messages that are in flight during a collection move to the old generation. The serial
 * collector of Java 25 enlarges that generation up to its maximum before it collects it, so the
 * process would grow with all the data that it has ever streamed. A low maximum is no remedy,
 * because the same command may have to hold a large response.
 *
 * <p>This class therefore requests a collection whenever the heap has grown by a quarter, and
 * {@code deploy/ctl.options} lets the heap shrink at once. A command that keeps its data pays for a
 * number of collections that is logarithmic in the size of that data.
 */
public final class HeapGrowth {
  /** Nothing is collected in a JVM that only hosts a command, such as that of a test. */
  private static volatile long collectAtBytes = Long.MAX_VALUE;

  private HeapGrowth() {}

  /** Makes the present size of the heap the one that growth is measured from. */
  public static void watch() {
    long heapBytes = Runtime.getRuntime().totalMemory();
    collectAtBytes = heapBytes + heapBytes / 4;
  }

  /** Collects garbage if the heap has grown. It is cheap enough to call for each message. */
  public static void check() {
    if (Runtime.getRuntime().totalMemory() >= collectAtBytes) {
      System.gc();
      watch();
    }
  }
}
