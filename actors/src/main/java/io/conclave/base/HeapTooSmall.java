package io.conclave.base;

/** Thrown instead of loading data that would exhaust the heap. It names a heap that suffices. */
public final class HeapTooSmall extends MemberUnfit {
  /** How an operator enlarges the heap, which by default follows the memory and the quota. */
  public static final String REMEDY =
      "give the members a larger heap (more memory, or -Xmx in JAVA_OPTS)";

  private static final long serialVersionUID = 1;
  private static final long MIB = 1 << 20;

  /** The default share of the heap that the keys may fill before writes are refused. */
  private static final int KEYS_PERCENT = 30;

  /** The advised heap leaves the keys this much room, and is a multiple of it. */
  private static final long STEP_BYTES = 32 * MIB;

  private final long keyBytes;
  private final long heapBytes;

  /**
   * @param keyBytes the heap that the keys and their history take
   * @param journalBytes the size of the journal, all of which may be further keys; 0 for none
   * @param heapBytes the maximum heap of this process
   */
  public HeapTooSmall(long keyBytes, long journalBytes, long heapBytes) {
    super(
        ("The data does not fit the heap of %d MiB: its keys take about %d MiB%s. The data is"
                + " intact. Start with JAVA_OPTS=-Xmx%dm, on a machine or in a container with"
                + " enough memory for that.")
            .formatted(
                heapBytes / MIB,
                Math.ceilDiv(keyBytes, MIB),
                journalBytes == 0
                    ? ""
                    : ", and its journal has %d MiB".formatted(Math.ceilDiv(journalBytes, MIB)),
                advisedBytes(keyBytes + journalBytes, heapBytes) / MIB));
    this.keyBytes = keyBytes;
    this.heapBytes = heapBytes;
  }

  private static long advisedBytes(long dataBytes, long heapBytes) {
    long needed = Math.max((dataBytes + STEP_BYTES) * 100 / KEYS_PERCENT, 2 * heapBytes);
    return Math.ceilDiv(needed, STEP_BYTES) * STEP_BYTES;
  }

  /** Returns this refusal with advice that also covers a journal of the given size. */
  public HeapTooSmall withJournal(long journalBytes) {
    return new HeapTooSmall(keyBytes, journalBytes, heapBytes);
  }
}
