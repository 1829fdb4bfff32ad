package io.conclave.keyspace.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.lease.Lease;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Browses one version of the tree. A page costs only the children that it examines. */
public final class TreeBrowser implements KeyBrowser {
  private static final Bytes SLASH = Bytes.utf8("/");

  /** A page ends with the entry whose key reaches this total. */
  private static final int KEY_BYTES_MAX = 1 << 20;

  /** A page of a search ends once the names that it has examined reach this total. */
  private static final int SEARCHED_BYTES_MAX = 16 << 20;

  private final Directory root;
  private final Leases leases;

  public TreeBrowser(Directory root, Leases leases) {
    this.root = root;
    this.leases = leases;
  }

  @Override
  public Page list(Bytes prefix, Bytes from, int limit, Predicate<Entry> visible) {
    Bytes stem = Bytes.adopt(FlatKey.name(prefix));
    Bytes parent = prefix.slice(0, prefix.length() - stem.length());
    List<Entry> entries = new ArrayList<>();
    if (prefix.isEmpty() && from.isEmpty()) {
      rooted().filter(visible).ifPresent(entries::add);
    }
    Bytes first = from.compareTo(stem) > 0 ? from : stem;
    Iterator<Node> children =
        PrefixChildren.directory(root, parent).childrenFrom(first.unsafeArray());
    long bytes = 0;
    while (children.hasNext()) {
      Node child = children.next();
      Bytes name = Bytes.adopt(child.name());
      if (!name.startsWith(stem)) {
        break;
      }
      boolean isFull = entries.size() >= limit || bytes >= KEY_BYTES_MAX;
      for (Entry entry : entries(parent, child)) {
        if (visible.test(entry)) {
          // An empty name can't begin a page, because it also stands for the first page.
          if (isFull && !name.isEmpty()) {
            return new Page(entries, Optional.of(name));
          }
          entries.add(entry);
          bytes += entry.key().length();
        }
      }
    }
    return new Page(entries, Optional.empty());
  }

  @Override
  public Page search(Bytes part, KeyRanges readable, Bytes from, int limit) {
    boolean isText = Bytes.utf8(part.utf8()).equals(part);
    String wanted = folded(part, isText);
    List<Entry> entries = new ArrayList<>();
    long searched = 0;
    long bytes = 0;
    for (KeyRange range : readable.within(from.isEmpty() ? KeyRange.ALL : KeyRange.from(from))) {
      for (var walk = new FlatWalk(root, range); walk.next(); ) {
        Bytes key = walk.key();
        if (searched >= SEARCHED_BYTES_MAX) {
          return new Page(entries, Optional.of(key));
        }
        searched += key.length();
        if (folded(key, isText).contains(wanted)) {
          if (entries.size() >= limit || bytes >= KEY_BYTES_MAX) {
            return new Page(entries, Optional.of(key));
          }
          entries.add(entry(key, walk.file()));
          bytes += key.length();
        }
      }
    }
    return new Page(entries, Optional.empty());
  }

  /** Returns a name in lower case. Unless it is text, each byte stands for itself. */
  private static String folded(Bytes name, boolean isText) {
    String text = isText ? name.utf8() : new String(name.unsafeArray(), ISO_8859_1);
    if (isText && text.length() < name.length()) {
      text = Normalizer.normalize(text, Normalizer.Form.NFC);
    }
    var folded = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); ) {
      int each = text.codePointAt(i);
      i += Character.charCount(each);
      int lower = isText || each < 0x80 ? Character.toLowerCase(Character.toUpperCase(each)) : each;
      if (isText && lower == 'ß') {
        folded.append("ss");
      } else {
        folded.appendCodePoint(lower);
      }
    }
    return folded.toString();
  }

  /** Returns the entry of one key, if the key exists. */
  Optional<Entry> find(Bytes key) {
    return Optional.ofNullable(root.keyOrNull(key)).map(file -> entry(key, file));
  }

  @Override
  public int count(KeyRange keys) {
    return KeyCount.of(root, keys);
  }

  @Override
  public boolean hasTtl(Bytes key) {
    FileNode file = root.keyOrNull(key);
    return (file != null && file.expires())
        || InheritedTtl.deadlineAbove(root, key) != Deadline.NEVER;
  }

  @Override
  public Locks locks() {
    return new LockSearch(this).run(root, leases);
  }

  private Entry entry(Bytes key, FileNode file) {
    Lease lease = file.hasLease() ? leases.findOrNull(file.lease()) : null;
    long deadline = lease == null ? file.deadline() : leases.clock().deadline(lease);
    return new Entry(
        key, Optional.of(file.toKeyValue(key)), 0, deadline, file.deadline() != Deadline.NEVER);
  }

  /** Returns the directory {@code /}, unless it is empty. */
  private Optional<Entry> rooted() {
    int bare = root.childOrNull(FlatKey.BARE) instanceof Directory keys ? keys.keys() : 0;
    for (Iterator<Node> children = root.children(); children.hasNext(); ) {
      if (!isBare(children.next())) {
        return Optional.of(
            new Entry(SLASH, Optional.empty(), root.keys() - bare, Deadline.NEVER, holdsTtl(root)));
      }
    }
    return Optional.empty();
  }

  private List<Entry> entries(Bytes parent, Node child) {
    List<Entry> entries = new ArrayList<>(2);
    Bytes key = parent.concat(Bytes.adopt(child.name()));
    if (child.fileOrNull() != null) {
      entries.add(entry(key, child.fileOrNull()));
    }
    if (child instanceof Directory below && !isBare(below)) {
      entries.add(
          new Entry(
              key.concat(SLASH),
              Optional.empty(),
              below.keys(),
              below.deadline(),
              holdsTtl(below)));
    }
    return entries;
  }

  private static boolean holdsTtl(Directory directory) {
    return directory.earliestDeadline() != Deadline.NEVER;
  }

  static boolean isBare(Node child) {
    return Arrays.equals(child.name(), FlatKey.BARE);
  }
}
