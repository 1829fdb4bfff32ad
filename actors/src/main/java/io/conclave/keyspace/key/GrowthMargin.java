package io.conclave.keyspace.key;

/**
 * The room above a limit into which existing keys may grow. Kubernetes needs it to clean up: it
 * adds a timestamp to an object, and the kubelet reports a last status, before either deletes it.
 *
 * <p>Members apply this rule to log entries, so it may change only with a new command version.
 */
public final class GrowthMargin {
  /** A write that adds more than this gets no margin. */
  private static final long GROWTH_BYTES_MAX = 2048;

  /** Half of the margin is kept for writes up to this size, so that an object can be marked. */
  private static final long MARK_BYTES_MAX = 128;

  private static final long MARGIN_BYTES_MIN = 8192;
  private static final long LIMIT_PER_MARGIN = 20;

  private GrowthMargin() {}

  /**
   * Returns whether a write that creates no key fits.
   *
   * @param baseBytes the size at which the margin begins
   * @param resultBytes the size after the write
   */
  public static boolean admits(long baseBytes, long growthBytes, long resultBytes) {
    long margin = Math.max(MARGIN_BYTES_MIN, baseBytes / LIMIT_PER_MARGIN);
    return growthBytes <= GROWTH_BYTES_MAX
        && resultBytes - baseBytes <= (growthBytes <= MARK_BYTES_MAX ? margin : margin / 2);
  }
}
