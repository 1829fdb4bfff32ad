package io.conclave.keyspace.key;

import io.conclave.base.Bytes;
import java.util.List;

/**
 * A short description of the v2 paths that a bulk delete removed. It covers all of them, and may
 * also cover keys that lie between them.
 */
public record DeletedPaths(List<Span> spans) {
  private static final int NAME_BYTES_MAX = 64;
  private static final Bytes SLASH = Bytes.utf8("/");

  public DeletedPaths {
    spans = List.copyOf(spans);
  }

  /**
   * The children of one directory from {@code first} to {@code last}, with all below them.
   *
   * @param prefix the path of the directory, ending with a slash
   */
  public record Span(Bytes prefix, Bytes first, Bytes last) {
    public Span {
      first = shortened(first);
      last = shortened(last);
    }

    /** The path must end with a slash. */
    private boolean covers(Bytes path) {
      if (path.length() == prefix.length() || !path.startsWith(prefix)) {
        return false;
      }
      int end = prefix.length();
      while (path.at(end) != '/') {
        end++;
      }
      Bytes name = shortened(path.slice(prefix.length(), end));
      return first.compareTo(name) <= 0 && name.compareTo(last) <= 0;
    }
  }

  private static Bytes shortened(Bytes name) {
    return name.slice(0, Math.min(name.length(), NAME_BYTES_MAX));
  }

  /** Whether the key may be deleted, or if {@code recursive}, a key below it. */
  public boolean mayInclude(KeyPath key, boolean recursive) {
    Bytes path = key.isRoot() ? SLASH : key.bytes().concat(SLASH);
    return spans.stream()
        .anyMatch(span -> span.covers(path) || (recursive && span.prefix.startsWith(path)));
  }
}
