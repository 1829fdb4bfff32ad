package io.conclave.keyspace.key;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import java.util.Comparator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The room above a limit into which existing keys may grow. Kubernetes needs it to clean up: it
 * adds a timestamp to an object, and the kubelet reports a last status, before either deletes it.
 *
 * <p>Members apply these rules to log entries, so they may change only with a new command version.
 */
public enum GrowthMargin {
  /** Is the margin of other keys, and of all keys in command version 12. */
  SMALL(2 << 10, 4 << 10, 8 << 10),
  /** Lets Kubernetes mark its other objects, even if pods have used their share. */
  OBJECT(2 << 10, 4 << 10, 256 << 10),
  /**
   * Holds the last status of a pod. That has up to 24 KiB of termination messages, for the present
   * and the previous run, and about 1 KiB for each container.
   */
  POD(64 << 10, 128 << 10, 256 << 10);

  /** Half of the margin is kept for writes up to this size, so that an object can be marked. */
  private static final long MARK_BYTES_MAX = 128;

  private static final long LIMIT_PER_MARGIN = 20;

  /** The API server's {@code --etcd-prefix} is free, and the value may be encrypted. */
  private static final Pattern POD_KEY = Pattern.compile("/pods/[^/]++/[^/]++\\z");

  /** A write that adds more than this gets no margin. */
  private final long growthBytesMax;

  /** The least sizes of the part for all writes, and of the whole margin. */
  private final long halfBytesMin;

  private final long marginBytesMin;

  GrowthMargin(long growthBytesMax, long halfBytesMin, long marginBytesMin) {
    this.halfBytesMin = halfBytesMin;
    this.growthBytesMax = growthBytesMax;
    this.marginBytesMin = marginBytesMin;
  }

  /** Returns the margin of a write of these keys, which is the least of their margins. */
  public static GrowthMargin of(Stream<Bytes> keys) {
    return keys.map(GrowthMargin::of).min(Comparator.naturalOrder()).orElse(SMALL);
  }

  private static GrowthMargin of(Bytes key) {
    String name = ISO_8859_1.decode(key.asBuffer()).toString();
    return POD_KEY.matcher(name).find() ? POD : name.startsWith("/registry/") ? OBJECT : SMALL;
  }

  /**
   * Returns whether a write that creates no key fits.
   *
   * @param baseBytes the size at which the margin begins
   * @param resultBytes the size after the write
   */
  public boolean admits(long baseBytes, long growthBytes, long resultBytes) {
    long share = baseBytes / LIMIT_PER_MARGIN;
    long room =
        growthBytes <= MARK_BYTES_MAX
            ? Math.max(marginBytesMin, share)
            : Math.max(halfBytesMin, share / 2);
    return growthBytes <= growthBytesMax && resultBytes - baseBytes <= room;
  }
}
