package io.conclave.keyspace.history;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.Value;
import io.conclave.keyspace.history.RevisionChanges.Changed;
import io.conclave.keyspace.history.RevisionChanges.Part;
import io.conclave.keyspace.history.RevisionChanges.Removed;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.tree.FileNode;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Packs revisions into a {@link Page} and decodes them again. Equal changes give equal bytes, which
 * lets a member replace a damaged blob with that of a peer.
 *
 * <p>The blob is a stored format. It begins with a version byte. Each revision is its distance from
 * the previous one (from 0 for the first), the distance to its last index, its {@linkplain
 * OriginCodec origin} in version 2, and a list of parts. A part begins with a byte of flags. 0
 * stands for the page's next bulk removal. Otherwise the key follows, and then the arrays of the
 * {@link FileNode}s after and before the change, if they exist. A file that is flagged as large has
 * the page's next large value.
 */
final class PageCodec {
  private static final int VERSION = 2;

  /** The version of a page whose origins are all unknown, which earlier releases can read. */
  private static final int WITHOUT_ORIGINS = 1;

  private static final int REMOVAL = 0;
  private static final int HAS_FILE = 1;
  private static final int IS_LARGE = 2;

  /** The flags of the file before the change are shifted by this. */
  private static final int BEFORE_SHIFT = 2;

  private final BinaryWriter out;
  private final List<Value> large = new ArrayList<>();
  private final List<Removed> removals = new ArrayList<>();
  private final List<Long> removalRevisions = new ArrayList<>();
  private final TreeMap<Bytes, Long> createdByDeletedKey = new TreeMap<>();
  private long replacedLargeBytes;

  private PageCodec(int expectedBytes) {
    this.out = new BinaryWriter(expectedBytes);
  }

  /**
   * @param expectedBytes a guess of the size of the blob
   */
  static Page pack(List<RevisionChanges> revisions, int expectedBytes, ValueKeeper values) {
    return new PageCodec(expectedBytes).pack(revisions, values);
  }

  private Page pack(List<RevisionChanges> revisions, ValueKeeper values) {
    long first = revisions.getFirst().revision();
    BitSet numbers = new BitSet();
    boolean hasOrigins = revisions.stream().anyMatch(changes -> changes.origin().isKnown());
    OriginCodec origins = new OriginCodec();
    out.writeByte(hasOrigins ? VERSION : WITHOUT_ORIGINS);
    long previous = 0;
    for (RevisionChanges changes : revisions) {
      long revision = changes.revision();
      numbers.set(Math.toIntExact(revision - first));
      out.writeVarint(revision - previous).writeVarint(changes.lastIndex() - revision);
      if (hasOrigins) {
        origins.write(out, changes.origin());
      }
      write(changes);
      previous = revision;
    }
    StoredPage stored =
        new StoredPage(
            first,
            Bytes.adopt(numbers.toByteArray()),
            revisions.getLast().lastIndex(),
            values.keepIfLarge(out.finish()),
            replacedLargeBytes,
            DeletedKeys.of(createdByDeletedKey).bytes(),
            removalRevisions);
    return new Page(stored, large, removals);
  }

  private void write(RevisionChanges changes) {
    out.writeVarint(changes.parts().size());
    for (Part part : changes.parts()) {
      switch (part) {
        case Changed one -> write(one.key(), one.afterOrNull(), one.beforeOrNull());
        case Removed removed -> {
          out.writeByte(REMOVAL);
          removals.add(removed);
          removalRevisions.add(changes.revision());
        }
      }
    }
  }

  private void write(Bytes key, FileNode afterOrNull, FileNode beforeOrNull) {
    out.writeByte(flags(afterOrNull) | flags(beforeOrNull) << BEFORE_SHIFT).writeBytes(key);
    if (afterOrNull != null) {
      write(afterOrNull);
    } else {
      createdByDeletedKey.putIfAbsent(key, beforeOrNull.revisions().created());
    }
    if (beforeOrNull != null) {
      write(beforeOrNull);
      replacedLargeBytes += beforeOrNull.largeValueBytes();
    }
  }

  private static int flags(FileNode fileOrNull) {
    return fileOrNull == null ? 0 : HAS_FILE | (fileOrNull.largeValueBytes() > 0 ? IS_LARGE : 0);
  }

  private void write(FileNode file) {
    out.writeBytes(file.packed());
    if (file.largeValueBytes() > 0) {
      large.add(file.content());
    }
  }

  /** Returns the revisions of {@code page}, oldest first, given the bytes of its blob. */
  static List<RevisionChanges> decode(Page page, Bytes blob) {
    return decode(page, blob, key -> true);
  }

  /**
   * Decodes only the changes of {@code keys} and the bulk removals, which is several times faster.
   *
   * @param changed receives the key of every change in the blob
   */
  static List<RevisionChanges> decode(
      Page page, Bytes blob, KeyRange keys, Consumer<Bytes> changed) {
    return decode(
        page,
        blob,
        key -> {
          changed.accept(key);
          return keys.contains(key);
        });
  }

  private static List<RevisionChanges> decode(Page page, Bytes blob, Predicate<Bytes> isWanted) {
    List<Part> parts = new ArrayList<>();
    BinaryReader in = new BinaryReader(blob);
    int version = readVersion(in);
    Iterator<Value> large = page.large().iterator();
    Iterator<Page.Removal> removals = page.removals().iterator();
    List<RevisionChanges> revisions = new ArrayList<>();
    OriginCodec origins = new OriginCodec();
    long revision = 0;
    while (in.remaining() > 0) {
      revision += in.readNatural();
      long lastIndex = revision + in.readNatural();
      Origin origin = version == WITHOUT_ORIGINS ? Origin.UNKNOWN : origins.read(in);
      int count = in.readCount(1);
      parts.clear();
      for (int i = 0; i < count; i++) {
        readPart(in, large, removals, isWanted, parts);
      }
      if (count == 0 || !parts.isEmpty()) {
        revisions.add(new RevisionChanges(revision, lastIndex, parts, origin));
      }
    }
    return revisions;
  }

  /** Decodes only these changes, which must be in the order of the blob, without origins. */
  static List<RevisionChanges> decode(Page page, Bytes blob, List<PageRows.Row> rows) {
    List<RevisionChanges> revisions = new ArrayList<>();
    List<Part> parts = new ArrayList<>();
    for (int i = 0; i < rows.size(); i++) {
      PageRows.Row row = rows.get(i);
      var in = new BinaryReader(blob.borrow(row.offset(), blob.length()));
      readPart(
          in,
          page.large().listIterator(row.large()),
          Collections.emptyIterator(),
          key -> true,
          parts);
      if (i + 1 == rows.size() || rows.get(i + 1).revision() != row.revision()) {
        long revision = page.first() + row.revision();
        revisions.add(
            new RevisionChanges(revision, revision + row.lastIndex(), parts, Origin.UNKNOWN));
        parts.clear();
      }
    }
    return revisions;
  }

  /**
   * Returns the places of all changes of a page that has no bulk removal.
   *
   * @param changed receives the key of each change
   */
  static List<PageRows.Row> rowsOf(Page page, Bytes blob, List<Bytes> changed) {
    List<PageRows.Row> rows = new ArrayList<>();
    BinaryReader in = new BinaryReader(blob);
    int version = readVersion(in);
    ListIterator<Value> large = page.large().listIterator();
    OriginCodec origins = new OriginCodec();
    for (long revision = 0; in.remaining() > 0; ) {
      revision += in.readNatural();
      int lastIndex = Math.toIntExact(in.readNatural());
      if (version != WITHOUT_ORIGINS) {
        origins.read(in);
      }
      for (int parts = in.readCount(1); parts > 0; parts--) {
        int offset = blob.length() - in.remaining();
        rows.add(
            new PageRows.Row(
                offset, large.nextIndex(), (int) (revision - page.first()), lastIndex));
        int flags = in.readByte();
        changed.add(in.readBytes());
        skipFile(in, flags, large);
        skipFile(in, flags >> BEFORE_SHIFT, large);
      }
    }
    return rows;
  }

  private static int readVersion(BinaryReader in) {
    int version = in.readByte();
    if (version != VERSION && version != WITHOUT_ORIGINS) {
      throw new LaterVersion("history pages", version, VERSION);
    }
    return version;
  }

  /**
   * Passes on the sizes of the changes from revision {@code first} on, without decoding their
   * files. The bytes that a revision has beside its parts count for its first part.
   */
  static void scan(Page page, Bytes blob, long first, ChangeSizes to) {
    BinaryReader in = new BinaryReader(blob);
    int uncounted = in.remaining();
    int version = readVersion(in);
    Iterator<Value> large = page.large().iterator();
    Iterator<Page.Removal> removals = page.removals().iterator();
    OriginCodec origins = new OriginCodec();
    long revision = 0;
    while (in.remaining() > 0) {
      revision += in.readNatural();
      in.readNatural();
      long time = (version == WITHOUT_ORIGINS ? Origin.UNKNOWN : origins.read(in)).time();
      for (int parts = in.readCount(1); parts > 0; parts--) {
        int flags = in.readByte();
        if (flags == REMOVAL) {
          Removed removed = removals.next().part();
          if (revision >= first) {
            to.removed(removed, time);
          }
        } else {
          Bytes key = in.readBytes();
          skipFile(in, flags, large);
          long replacedLarge = skipFile(in, flags >> BEFORE_SHIFT, large);
          if (revision >= first) {
            to.changed(key, uncounted - in.remaining() + replacedLarge, time);
          }
        }
        uncounted = in.remaining();
      }
    }
  }

  /** Returns the length of the file's large value, or 0 if it has none. */
  private static int skipFile(BinaryReader in, int flags, Iterator<Value> large) {
    if ((flags & HAS_FILE) != 0) {
      in.skipBytes();
    }
    return (flags & IS_LARGE) == 0 ? 0 : large.next().length();
  }

  private static void readPart(
      BinaryReader in,
      Iterator<Value> large,
      Iterator<Page.Removal> removals,
      Predicate<Bytes> isWanted,
      List<Part> to) {
    int flags = in.readByte();
    if (flags == REMOVAL) {
      to.add(removals.next().part());
      return;
    }
    Bytes key = in.readBytes();
    if (isWanted.test(key)) {
      to.add(
          new Changed(
              key,
              readFileOrNull(in, flags, large),
              readFileOrNull(in, flags >> BEFORE_SHIFT, large)));
    } else {
      skipFile(in, flags, large);
      skipFile(in, flags >> BEFORE_SHIFT, large);
    }
  }

  private static FileNode readFileOrNull(BinaryReader in, int flags, Iterator<Value> large) {
    return (flags & HAS_FILE) == 0
        ? null
        : FileNode.ofPacked(in.readBytes(), (flags & IS_LARGE) == 0 ? null : large.next());
  }
}
