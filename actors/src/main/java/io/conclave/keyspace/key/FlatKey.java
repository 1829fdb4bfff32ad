package io.conclave.keyspace.key;

import io.conclave.base.Bytes;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/**
 * Maps v3 keys to paths in the tree. A v3 key may be any bytes. Splitting it at its slashes, with
 * empty names allowed, gives each key exactly one path. So a key that v2 can address is the same
 * key in both APIs.
 */
public final class FlatKey {
  /**
   * Name of the top-level directory for keys without a leading slash. No other name has a slash.
   */
  public static final byte[] BARE = {'/'};

  /** A special slash position, which makes {@link Names} return {@link #BARE} first. */
  private static final int BEFORE_BARE = -2;

  private static final byte SLASH = '/';

  private FlatKey() {}

  /** Returns the names of the nodes on the path from the root, ending with the key's own node. */
  public static Iterator<byte[]> names(Bytes key) {
    return new Names(key.unsafeArray(), key.at(0) == SLASH ? 0 : BEFORE_BARE);
  }

  /** Returns the key with these names; the inverse of {@link #names}. */
  public static Bytes of(List<byte[]> names) {
    boolean bare = Arrays.equals(names.getFirst(), BARE);
    List<byte[]> written = bare ? names.subList(1, names.size()) : names;
    int length = written.stream().mapToInt(name -> 1 + name.length).sum() - (bare ? 1 : 0);
    byte[] key = new byte[length];
    int end = bare ? -1 : 0;
    for (byte[] name : written) {
      if (end >= 0) {
        key[end] = SLASH;
      }
      System.arraycopy(name, 0, key, end + 1, name.length);
      end += 1 + name.length;
    }
    return Bytes.adopt(key);
  }

  /** Returns the name of the key's node: the bytes after the last slash. */
  public static byte[] name(Bytes key) {
    int from = key.length();
    while (from > 0 && key.at(from - 1) != SLASH) {
      from--;
    }
    return key.slice(from, key.length()).unsafeArray();
  }

  /** Returns the v2 path of a key, or null if v2 cannot address the key. */
  public static KeyPath pathOrNull(Bytes key) {
    if (key.at(0) != SLASH) {
      return null;
    }
    for (Iterator<byte[]> names = names(key); names.hasNext(); ) {
      if (!isV2Name(names.next())) {
        return null;
      }
    }
    return KeyPath.of(key);
  }

  /**
   * Whether v2 can address this name. v2 paths are cleaned, so no name in them is empty, a dot, two
   * dots or a slash.
   */
  public static boolean isV2Name(byte[] name) {
    return switch (name.length) {
      case 0 -> false;
      case 1 -> name[0] != '.' && name[0] != SLASH;
      case 2 -> name[0] != '.' || name[1] != '.';
      default -> true;
    };
  }

  /**
   * Iterates over the names of a key in one pass, so the total cost is linear in the key's length.
   * Each name is copied when it is returned.
   */
  static final class Names implements Iterator<byte[]> {
    private final byte[] key;
    private int slash;

    /**
     * @param slash the position of the slash in front of the first name
     */
    Names(byte[] key, int slash) {
      this.key = key;
      this.slash = slash;
    }

    @Override
    public boolean hasNext() {
      return slash < key.length;
    }

    @Override
    public byte[] next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      if (slash == BEFORE_BARE) {
        slash = -1;
        return BARE;
      }
      int from = slash + 1;
      slash = from;
      while (slash < key.length && key[slash] != SLASH) {
        slash++;
      }
      return Arrays.copyOfRange(key, from, slash);
    }
  }
}
