package io.conclave.keyspace.key;

import io.conclave.base.Bytes;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The limit on the size of the keys that begin with a prefix.
 *
 * @param refusals the number of writes that were refused since the limit was set
 * @param refusedAt the cluster time of the last of these writes, in milliseconds
 * @param marginFrom the size at which the {@link GrowthMargin} began when a write last used it, or
 *     0
 */
public record PrefixQuota(
    Bytes prefix, long limitBytes, long refusals, long refusedAt, long marginFrom) {
  public static final int PREFIX_BYTES_MAX = 1024;

  /** Matches text without control characters, backslashes and the mark of invalid UTF-8. */
  private static final Pattern PRINTABLE = Pattern.compile("[^\\p{C}\\p{Zl}\\p{Zp}\\\\\\x{FFFD}]*");

  public PrefixQuota(Bytes prefix, long limitBytes, long refusals, long refusedAt) {
    this(prefix, limitBytes, refusals, refusedAt, 0);
  }

  /** Returns why a prefix cannot have a quota, or empty if it can. */
  public static Optional<String> problemOf(Bytes prefix) {
    if (prefix.length() > PREFIX_BYTES_MAX) {
      return Optional.of("the prefix of a quota may have at most " + PREFIX_BYTES_MAX + " bytes");
    }
    return !prefix.isEmpty() && prefix.at(prefix.length() - 1) == '/'
        ? Optional.empty()
        : Optional.of("the prefix of a quota must end with a slash, as in " + nameOf(prefix) + "/");
  }

  /** Returns the prefix for messages and metrics. Different prefixes have different names. */
  public String name() {
    return nameOf(prefix);
  }

  private static String nameOf(Bytes prefix) {
    if (PRINTABLE.matcher(prefix.utf8()).matches()) {
      return prefix.utf8();
    }
    var name = new StringBuilder();
    for (byte each : prefix.unsafeArray()) {
      boolean isPlain = each >= ' ' && each <= '~' && each != '\\';
      name.append(isPlain ? Character.toString(each) : "\\x" + HexFormat.of().toHexDigits(each));
    }
    return name.toString();
  }

  /** Returns the message for a client whose write does not fit. */
  public String refusalMessage() {
    return "the prefix %s would exceed its quota of %s bytes".formatted(name(), limitBytes)
        + ": delete keys in it, or raise the quota with 'conclavectl quota set'";
  }

  /** Counts one more refused write. */
  public PrefixQuota withRefusalAt(long clusterTime) {
    return new PrefixQuota(prefix, limitBytes, refusals + 1, clusterTime, marginFrom);
  }

  /**
   * Returns the size at which the margin begins. That is the limit, or the size of a prefix that
   * was already larger when it got its quota. It follows deletes, and never rises.
   */
  public long marginStart(long usedBytes) {
    return Math.max(limitBytes, marginFrom == 0 ? usedBytes : Math.min(marginFrom, usedBytes));
  }

  public PrefixQuota withMarginFrom(long bytes) {
    return new PrefixQuota(prefix, limitBytes, refusals, refusedAt, bytes);
  }
}
