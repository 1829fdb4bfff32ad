package io.conclave.keyspace.tree;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Counts the v3 keys of a range without visiting them. The count is the difference of two ranks,
 * where the rank of a key is the number of smaller keys. A rank takes logarithmic time in each
 * directory on the key's path.
 *
 * <p>A directory knows how many keys its children before a name hold, but the order of names is not
 * that of keys. For the key {@code a-b/c}, the children before {@code a-b/} are summed. That
 * includes {@code a} and {@code a-b} with all keys below them. The keys below {@code a} are
 * subtracted, because {@code a/} sorts after {@code a-b}. Those below {@code a-b} are replaced by
 * the rank of {@code c} among them.
 */
public final class KeyCount {
  private static final byte SLASH = '/';

  /** {@link #skip} finds at most this many bytes of a key, because each costs eight ranks. */
  private static final int SOUGHT_BYTES_MAX = 256;

  private KeyCount() {}

  /** Returns the number of keys of {@code keys} that exist below {@code root}. */
  public static int of(Directory root, KeyRange keys) {
    if (keys.isOneKey()) {
      return root.keyOrNull(keys.key()) == null ? 0 : 1;
    }
    int end = keys.hasEnd() ? rank(root, keys.end().unsafeArray()) : root.keys();
    return Math.max(0, end - rank(root, keys.key().unsafeArray()));
  }

  /**
   * Returns the rest of a range after at most {@code count} of its keys, without visiting them. It
   * finds the first remaining key byte by byte, each by a binary search. It skips fewer keys if
   * none would remain, or if they share a very long prefix.
   */
  public static KeyRange skip(Directory root, KeyRange keys, long count) {
    long skipped = Math.min(count, of(root, keys) - 1);
    if (skipped <= 0) {
      return keys;
    }
    long target = rank(root, keys.key().unsafeArray()) + skipped;
    byte[] start = {};
    while (start.length < SOUGHT_BYTES_MAX && rank(root, start) < target) {
      int at = start.length;
      start = Arrays.copyOf(start, at + 1);
      for (int bit = 0x80; bit > 0; bit >>= 1) {
        start[at] ^= (byte) bit;
        if (rank(root, start) > target) {
          start[at] ^= (byte) bit;
        }
      }
    }
    Bytes first = Bytes.adopt(start);
    return keys.contains(first) ? new KeyRange(first, keys.end()) : keys;
  }

  private static int rank(Directory root, byte[] key) {
    Directory bare =
        root.childOrNull(FlatKey.BARE) instanceof Directory there ? there : Directory.EMPTY_ROOT;
    int bareKeys = rank(bare, key, 0);
    if (key.length == 0 || Byte.toUnsignedInt(key[0]) < SLASH) {
      return bareKeys;
    }
    if (key[0] != SLASH) {
      return bareKeys + root.keys() - bare.keys();
    }
    // The directory of bare keys is a child of the root, so the root's sum may include it.
    boolean summedBare = key.length > 1 && Byte.toUnsignedInt(key[1]) > SLASH;
    return bareKeys + rank(root, key, 1) - (summedBare ? bare.keys() : 0);
  }

  /** Returns the rank among the keys below {@code top} of the bytes from {@code start} on. */
  private static int rank(Directory top, byte[] key, int start) {
    int rank = 0;
    Directory directory = top;
    List<Directory> late = new ArrayList<>();
    for (int from = start; ; ) {
      int to = from;
      while (to < key.length && key[to] != SLASH) {
        to++;
      }
      byte[] name = Arrays.copyOfRange(key, from, to);
      boolean last = to == key.length;
      rank += directory.keysOfChildrenBefore(last ? name : FlatWalk.slashed(name));
      FlatWalk.forEachLateDirectory(directory, name, late::add);
      if (last || !(directory.childOrNull(name) instanceof Directory below)) {
        return rank - late.stream().mapToInt(Directory::keys).sum();
      }
      rank -= below.keys();
      directory = below;
      from = to + 1;
    }
  }
}
