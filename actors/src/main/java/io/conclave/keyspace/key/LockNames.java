package io.conclave.keyspace.key;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Recognizes locks and elections by the names of their keys.
 *
 * <ul>
 *   <li>A v3 queue has a key {@code NAME/LEASE} for each client, with the id of its lease in hex.
 *   <li>A v2 queue has in-order keys with a TTL.
 *   <li>A single key is named like a lock, or is in a directory {@code locks}.
 * </ul>
 */
public final class LockNames {
  private static final Pattern IN_ORDER = Pattern.compile("[0-9]+");
  private static final Pattern LOCK_NAME = Pattern.compile("(?i)_?(leader|lock)");
  private static final Pattern HOLDER_NAME = Pattern.compile("(?i)_?(master|owner)");
  private static final Pattern LOCKS_DIRECTORY = Pattern.compile("(?i)_?locks");

  private LockNames() {}

  /**
   * Returns the lock to which an expiring key belongs: the prefix of its queue, or the key itself.
   *
   * @param lease the key's lease, or 0 if it has a v2 TTL
   */
  public static Optional<Bytes> lockOf(Bytes key, long lease) {
    String name = name(key);
    int parentLength = key.length() - name.length();
    if (lease == 0 ? IN_ORDER.matcher(name).matches() : isOfSession(key, lease)) {
      return Optional.of(key.slice(0, parentLength));
    }
    boolean isLock = isNamedAsLock(key) || HOLDER_NAME.matcher(name).matches();
    return isLock ? Optional.of(key) : Optional.empty();
  }

  /** Whether a key is {@code NAME/LEASE}. Jumps act on this rule, so it must never change. */
  public static boolean isOfSession(Bytes key, long lease) {
    String name = name(key);
    return key.length() > name.length() && name.equals(Long.toString(lease, 16));
  }

  /** Whether the name alone marks a lock. Numbers, masters and owners are also common as data. */
  public static boolean isNamedAsLock(Bytes key) {
    String name = name(key);
    int parentLength = key.length() - name.length();
    return LOCK_NAME.matcher(name).matches()
        || (parentLength > 0
            && LOCKS_DIRECTORY.matcher(name(key.slice(0, parentLength - 1))).matches());
  }

  private static String name(Bytes key) {
    return new String(FlatKey.name(key), ISO_8859_1);
  }
}
