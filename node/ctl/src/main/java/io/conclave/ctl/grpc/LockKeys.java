package io.conclave.ctl.grpc;

import java.util.regex.Pattern;

/** Tells the keys in the queue of a lock from other keys below its name. */
public final class LockKeys {
  /** The last part of a key of v2's {@code lock}: an index. */
  public static final Pattern INDEX_NAME = Pattern.compile("\\d{20}");

  /** The last part of a key of v3's {@code lock}, Go's Mutex or the Lock service: a lease id. */
  private static final Pattern LEASE_NAME = Pattern.compile("-?[0-9a-f]{1,16}");

  private LockKeys() {}

  /**
   * Whether a key belongs to a queue. Other data and locks with longer names don't.
   *
   * @param name the key without the name of the lock and the slash after it
   * @param expires whether the key has a TTL or a lease
   */
  public static boolean isEntry(String name, boolean expires) {
    return INDEX_NAME.matcher(name).matches() || (expires && LEASE_NAME.matcher(name).matches());
  }
}
