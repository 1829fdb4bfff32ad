package io.conclave.member.repair;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.key.ValueName;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.NamedValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Determines which keys and revisions of one tree use the damaged values. It reads no value. */
final class DamageSurvey {
  private static final int KEYS_SHOWN = 10;
  private static final int KEY_BYTES_SHOWN = 256;

  private final KeySpace tree;
  private final Set<Value> damaged;
  private final Set<Value> unused;
  private final Map<String, InFile> files = new TreeMap<>();
  private long fingerprint;
  private boolean hasKeys;

  /** Over all uses in the histories, the latest first revision and the latest last revision. */
  private long latestFirst;

  private long latestLast;

  /** The damage in one file. */
  static final class InFile {
    private final List<String> firstKeys = new ArrayList<>();
    private long values;
    private long keys;
    private long firstRevision = Long.MAX_VALUE;
    private long lastRevision;

    long values() {
      return values;
    }

    /** Lists the first of the keys whose current value is damaged. */
    String keys() {
      String more = keys > firstKeys.size() ? " and " + (keys - firstKeys.size()) + " more" : "";
      return keys == 0 ? "none" : String.join(", ", firstKeys) + more;
    }

    /** Returns the span of the histories that uses the damaged values. */
    String revisions() {
      return lastRevision == 0 ? "none" : firstRevision + " to " + lastRevision;
    }
  }

  /**
   * @param damaged values that were found damaged before {@code tree} was published
   */
  DamageSurvey(List<DiskValue> damaged, KeySpace tree) {
    this.tree = tree;
    this.damaged = ValueFetcher.identitySet(damaged);
    this.unused = ValueFetcher.identitySet(damaged);
    if (!damaged.isEmpty()) {
      NamedValues.forEach(tree, this.damaged::contains, this::add);
    }
  }

  private void add(ValueName name, Value value) {
    InFile file = files.computeIfAbsent(((DiskValue) value).file(), fileName -> new InFile());
    file.values += unused.remove(value) ? 1 : 0;
    int hash = name instanceof ValueName.OfKey current ? current.key().hashCode() : name.hashCode();
    fingerprint = 31 * fingerprint + hash + System.identityHashCode(value);
    switch (name) {
      case ValueName.OfKey current -> {
        hasKeys = true;
        if (file.keys++ < KEYS_SHOWN) {
          Bytes key = current.key();
          boolean isCut = key.length() > KEY_BYTES_SHOWN;
          file.firstKeys.add(isCut ? escaped(key.slice(0, KEY_BYTES_SHOWN)) + "..." : escaped(key));
        }
      }
      case ValueName.OfChange change -> addRevisions(file, change.revision(), change.revision());
      case ValueName.OfPage page -> addRevisions(file, page.first(), page.last());
      case ValueName.OfEvent event -> addRevisions(file, event.index(), event.index());
    }
  }

  private void addRevisions(InFile file, long first, long last) {
    file.firstRevision = Math.min(file.firstRevision, first);
    file.lastRevision = Math.max(file.lastRevision, last);
    latestFirst = Math.max(latestFirst, first);
    latestLast = Math.max(latestLast, last);
  }

  /**
   * If only remains of compacted revisions use the damaged values, returns the index at which they
   * end. These remains are the v2 events, and the page in which the compaction has stopped.
   */
  OptionalLong compactedUsesEnd() {
    long compacted = tree.changes().compacted();
    long compactedIndex = compacted == tree.revision() ? tree.index() : compacted;
    return files.isEmpty() || hasKeys || latestFirst > compactedIndex
        ? OptionalLong.empty()
        : OptionalLong.of(latestLast);
  }

  /** Returns the files with damaged values that the tree uses, by their names. */
  Map<String, InFile> files() {
    return files;
  }

  /** Returns the damaged values that neither a key nor a history uses. */
  List<DiskValue> unused() {
    return unused.stream().map(DiskValue.class::cast).toList();
  }

  /** Returns a hash of the lines of {@link #list}. */
  long fingerprint() {
    return fingerprint;
  }

  /** Passes on a line for each use of a damaged value: its kind, subject and file, between tabs. */
  void list(Consumer<String> lines) {
    String[] previous = {""};
    NamedValues.forEach(
        tree,
        damaged::contains,
        (name, value) -> {
          String use =
              switch (name) {
                case ValueName.OfKey current -> "key\t" + escaped(current.key());
                case ValueName.OfChange change -> "history\t" + change.revision();
                case ValueName.OfPage page -> "history\t" + page.first() + "-" + page.last();
                case ValueName.OfEvent event -> "event\t" + event.index();
              };
          String line = use + "\t" + ((DiskValue) value).file();
          if (!line.equals(previous[0])) {
            lines.accept(line);
          }
          previous[0] = line;
        });
  }

  /** Writes backslashes and all bytes but visible ASCII as {@code \xHH}, as printf reads them. */
  static String escaped(Bytes key) {
    StringBuilder text = new StringBuilder();
    for (byte each : key.unsafeArray()) {
      if (each > ' ' && each < 0x7f && each != '\\') {
        text.append((char) each);
      } else {
        text.append("\\x%02x".formatted(each));
      }
    }
    return text.toString();
  }
}
