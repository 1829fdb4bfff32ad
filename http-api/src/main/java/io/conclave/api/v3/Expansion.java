package io.conclave.api.v3;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.command.KeyBrowser.Entry;
import io.conclave.keyspace.command.KeyBrowser.Page;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Adds the contents of small directories to one page of a listing, so that a recursive listing does
 * not need a call for each directory. A directory is expanded whole or not at all. The page ends
 * once it has examined its limit of entries or bytes, so the work is at most twice that.
 */
final class Expansion {
  private final KeyBrowser browser;
  private final Predicate<Entry> isListed;
  private final int entriesMax;
  private final long keyBytesMax;
  private final Set<Bytes> expanded = new HashSet<>();
  private int examined;
  private long keyBytes;

  Expansion(KeyBrowser browser, Predicate<Entry> isListed, int entriesMax, long keyBytesMax) {
    this.browser = browser;
    this.isListed = isListed;
    this.entriesMax = entriesMax;
    this.keyBytesMax = keyBytesMax;
  }

  /** Returns the page with the contents after each directory. It may end at an earlier name. */
  Page of(Page page) {
    List<Entry> entries = new ArrayList<>();
    for (Entry entry : page.entries()) {
      // Only a directory adds work, and it comes after the key of its name, so no name is split.
      if (examined >= entriesMax || keyBytes >= keyBytesMax) {
        return new Page(entries, Optional.of(nameOf(entry)));
      }
      List<Entry> tree = entry.file().isPresent() ? List.of() : tree(entry);
      tree.stream().filter(one -> one.file().isEmpty()).map(Entry::key).forEach(expanded::add);
      entries.addAll(tree.isEmpty() ? List.of(entry) : tree);
    }
    return new Page(entries, page.next());
  }

  /** Returns whether an entry is a directory whose contents {@link #of} has added. */
  boolean covers(Entry entry) {
    return entry.file().isEmpty() && expanded.contains(entry.key());
  }

  /** Returns a directory and all below it, depth first, or nothing if that exceeds a limit. */
  private List<Entry> tree(Entry directory) {
    int examinedBefore = examined;
    long bytesBefore = keyBytes;
    List<Entry> tree = new ArrayList<>();
    Deque<Entry> pending = new ArrayDeque<>(List.of(directory));
    while (!pending.isEmpty()) {
      Entry entry = pending.pop();
      tree.add(entry);
      if (entry.file().isEmpty()) {
        int left = entriesMax - (examined - examinedBefore);
        Page below = browser.list(entry.key(), Bytes.EMPTY, left, isListed);
        examined += below.entries().size();
        keyBytes += below.entries().stream().mapToLong(one -> one.key().length()).sum();
        if (below.next().isPresent()
            || below.entries().size() > left
            || keyBytes - bytesBefore > keyBytesMax) {
          return List.of();
        }
        below.entries().reversed().forEach(pending::push);
      }
    }
    return List.copyOf(tree);
  }

  /** Returns the name without its directory, and without the final slash of a directory. */
  private static Bytes nameOf(Entry entry) {
    Bytes key = entry.key();
    int end = key.length() - (entry.file().isEmpty() ? 1 : 0);
    int start = end;
    while (start > 0 && key.unsafeArray()[start - 1] != '/') {
      start--;
    }
    return key.slice(start, end);
  }
}
