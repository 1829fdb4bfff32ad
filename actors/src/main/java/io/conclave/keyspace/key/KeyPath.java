package io.conclave.keyspace.key;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * A clean absolute v2 path. Its components are raw bytes, and none of them is empty, {@code .} or
 * {@code ..}; a NUL, a newline or invalid UTF-8 is legal (spec v2-keys §18).
 *
 * <p>A path is normally stored as its written form in one array, because one is created for each
 * request and its components are read one by one, seldom all of them. Only a tree walk creates
 * paths that refer to their parent path ({@link #below}), because a deep tree would otherwise need
 * a long array for each level.
 */
public final class KeyPath {
  public static final KeyPath ROOT = new KeyPath(new byte[0], 0, null);

  private static final byte SLASH = '/';
  private static final byte HIDDEN = '_';
  private static final Bytes WRITTEN_ROOT = Bytes.utf8("/");

  /**
   * The whole path with a slash before each component, or only the last component if {@link
   * #parentOrNull} is set.
   */
  private final byte[] path;

  private final KeyPath parentOrNull;
  private final int depth;
  private final int length;

  private KeyPath(byte[] path, int depth, KeyPath parentOrNull) {
    this.path = path;
    this.parentOrNull = parentOrNull;
    this.depth = depth;
    this.length = parentOrNull == null ? path.length : parentOrNull.length + 1 + path.length;
  }

  /** Splits an already decoded path at its slashes; empty components are dropped. */
  public static KeyPath of(Bytes path) {
    byte[] given = path.unsafeArray();
    byte[] clean = new byte[given.length + 1];
    int length = 0;
    int depth = 0;
    for (int i = 0; i < given.length; i++) {
      if (given[i] == SLASH) {
        continue;
      }
      if (i == 0 || given[i - 1] == SLASH) {
        clean[length++] = SLASH;
        depth++;
      }
      clean[length++] = given[i];
    }
    return depth == 0 ? ROOT : new KeyPath(Arrays.copyOf(clean, length), depth, null);
  }

  public static KeyPath of(String path) {
    return of(Bytes.utf8(path));
  }

  public boolean isRoot() {
    return depth == 0;
  }

  /** Number of components; 0 for the root. */
  public int depth() {
    return depth;
  }

  /** Bytes of the written form, the slashes included; 0 for the root. */
  public int length() {
    return length;
  }

  /** Returns the components from the root down; empty for the root itself. */
  public List<Bytes> components() {
    List<Bytes> components = new ArrayList<>(depth);
    names().forEachRemaining(name -> components.add(Bytes.adopt(name)));
    return List.copyOf(components);
  }

  /** Iterates over all components, copying each one when it is returned. */
  public Iterator<byte[]> names() {
    return namesBelow(ROOT);
  }

  /** Iterates over the components after {@code ancestor}. This path must be at or below it. */
  public Iterator<byte[]> namesBelow(KeyPath ancestor) {
    return new FlatKey.Names(array(), ancestor.length);
  }

  /** The last component; throws for the root. */
  public Bytes name() {
    require(!isRoot(), "the root has no name");
    return Bytes.adopt(parentOrNull != null ? path : FlatKey.name(bytes()));
  }

  /** Returns this path with one more component, which must neither be empty nor contain a slash. */
  public KeyPath child(Bytes name) {
    return new KeyPath(below(name.unsafeArray()).array(), depth + 1, null);
  }

  /** Like {@link #child}, but the result refers to this path instead of copying it. */
  public KeyPath below(byte[] name) {
    return new KeyPath(name, depth + 1, this);
  }

  /** True if this path is {@code ancestor} or lies below it, at component boundaries. */
  public boolean isAtOrBelow(KeyPath ancestor) {
    int common = ancestor.length;
    if (length < common) {
      return false;
    }
    byte[] whole = array();
    return Arrays.equals(whole, 0, common, ancestor.array(), 0, common)
        && (length == common || whole[common] == SLASH);
  }

  /**
   * True if some component after those of {@code ancestor} starts with an underscore. This path
   * must be at or below {@code ancestor}.
   */
  public boolean isHiddenBelow(KeyPath ancestor) {
    byte[] whole = array();
    for (int i = ancestor.length; i < length - 1; i++) {
      if (whole[i] == SLASH && whole[i + 1] == HIDDEN) {
        return true;
      }
    }
    return false;
  }

  /** The written form with a leading slash; {@code /} for the root. */
  public Bytes bytes() {
    return isRoot() ? WRITTEN_ROOT : Bytes.adopt(array());
  }

  /**
   * Returns the path with a slash before each component; empty for the root. The array must not be
   * modified. It is rebuilt on each call if this path refers to its parent.
   */
  byte[] array() {
    if (parentOrNull == null) {
      return path;
    }
    byte[] whole = new byte[length];
    int end = length;
    KeyPath at = this;
    for (; at.parentOrNull != null; at = at.parentOrNull) {
      end -= at.path.length;
      System.arraycopy(at.path, 0, whole, end, at.path.length);
      whole[--end] = SLASH;
    }
    System.arraycopy(at.path, 0, whole, 0, end);
    return whole;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyPath that
        && length == that.length
        && Arrays.equals(array(), that.array());
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array());
  }

  @Override
  public String toString() {
    return bytes().utf8();
  }
}
