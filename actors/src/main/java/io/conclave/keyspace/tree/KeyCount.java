package io.conclave.keyspace.tree;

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

  private KeyCount() {}

  /** Returns the number of keys of {@code keys} that exist below {@code root}. */
  public static int of(Directory root, KeyRange keys) {
    if (keys.isOneKey()) {
      return root.keyOrNull(keys.key()) == null ? 0 : 1;
    }
    int end = keys.hasEnd() ? rank(root, keys.end().unsafeArray()) : root.keys();
    return Math.max(0, end - rank(root, keys.key().unsafeArray()));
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
