package io.conclave.etcd.format;

import static io.conclave.base.Require.require;
import static io.conclave.etcd.format.BoltFile.BRANCH;
import static io.conclave.etcd.format.BoltFile.BUCKET_BYTES;
import static io.conclave.etcd.format.BoltFile.BUCKET_FLAG;
import static io.conclave.etcd.format.BoltFile.ELEMENT_BYTES;
import static io.conclave.etcd.format.BoltFile.HEADER_BYTES;
import static io.conclave.etcd.format.BoltFile.LEAF;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Writes a whole bbolt database to a stream, from entries that are already sorted. {@link BoltFile}
 * describes the format.
 *
 * <p>The meta pages come first and name the root page and the page count. So the entries are
 * visited twice: {@link #plan} lays out the pages from the lengths of the values, and {@link
 * #writeTo} repeats the layout and reads each value once. Every page is written after its children,
 * so the writer holds only one unfinished page for each level of a tree. For a file, {@link
 * #writeOnce} needs only one visit.
 *
 * <pre>
 * meta meta freelist | leaf leaf … branch leaf leaf … branch root | next bucket … | root bucket
 * </pre>
 */
public final class BoltWriter {
  /** bbolt's limit on the length of a key. */
  public static final int KEY_BYTES_MAX = 32 << 10;

  private static final int PAGE_BYTES = 4096;
  private static final int META = 4;
  private static final int FREELIST = 16;
  private static final long FREELIST_PAGE = 2;
  private static final int FIXED_BYTES = 3 * PAGE_BYTES;
  private static final int BUFFER_BYTES = 256 << 10;

  /** A leaf may end once at most this fraction of its pages is unused. */
  private static final int UNUSED_DIVISOR = 16;

  /** bbolt panics when it rebalances the only child of a branch. */
  private static final int CHILDREN_MIN = 2;

  private final SortedMap<Bytes, Bucket> buckets = new TreeMap<>();
  private final long rootPage;
  private final long pageCount;

  /** The content of a bucket. It must supply the same entries each time. */
  public interface Bucket {
    Bucket EMPTY = entries -> {};

    void writeTo(Entries entries) throws IOException;

    /** Returns a bucket with the entries of a map in any order. */
    static Bucket of(Map<Bytes, Bytes> content) {
      SortedMap<Bytes, Bytes> sorted = new TreeMap<>(content);
      return entries -> {
        for (Map.Entry<Bytes, Bytes> entry : sorted.entrySet()) {
          entries.put(entry.getKey(), entry.getValue());
        }
      };
    }
  }

  /** Receives the entries of a bucket in ascending order of their keys. */
  public interface Entries {
    /** Adds an entry whose value is the concatenation of {@code parts}. */
    void put(Bytes key, Value... parts) throws IOException;
  }

  private BoltWriter(Map<String, Bucket> named, Pages counted) throws IOException {
    named.forEach((name, bucket) -> buckets.put(Bytes.utf8(name), bucket));
    this.rootPage = writeBuckets(counted);
    this.pageCount = counted.next;
  }

  /**
   * Lays out a database with these top-level buckets, without reading a value.
   *
   * @throws IOException if a key is empty or longer than {@link #KEY_BYTES_MAX}
   */
  public static BoltWriter plan(Map<String, Bucket> buckets) throws IOException {
    return new BoltWriter(buckets, new Pages(null));
  }

  /**
   * Writes a database without a plan, and so with blank meta pages. It visits each bucket once, in
   * the order of their names, and neither flushes nor closes {@code out}.
   *
   * @return the bytes with which the caller must overwrite the beginning
   */
  public static ByteBuffer writeOnce(Map<String, Bucket> buckets, OutputStream out)
      throws IOException {
    out.write(new byte[FIXED_BYTES]);
    Output output = new Output(out);
    BoltWriter written = new BoltWriter(buckets, new Pages(output));
    output.drain();
    return ByteBuffer.wrap(written.fixedPages());
  }

  /** Returns the top-level buckets by name. */
  public SortedMap<Bytes, Bucket> buckets() {
    return Collections.unmodifiableSortedMap(buckets);
  }

  public long sizeBytes() {
    return pageCount * PAGE_BYTES;
  }

  /** Writes the database in large pieces. It neither flushes nor closes {@code out}. */
  public void writeTo(OutputStream out) throws IOException {
    out.write(fixedPages());
    Output output = new Output(out);
    Pages pages = new Pages(output);
    require(
        writeBuckets(pages) == rootPage && pages.next == pageCount,
        "the entries have changed since the database was planned");
    output.drain();
  }

  /** Returns the two meta pages and the empty freelist. */
  private byte[] fixedPages() {
    ByteBuffer pages = ByteBuffer.allocate(FIXED_BYTES).order(LITTLE_ENDIAN);
    for (int page = 0; page < 2; page++) {
      putHeader(pages.position(page * PAGE_BYTES), page, META, 0, 1);
      int meta = pages.position();
      pages.putInt(BoltFile.MAGIC).putInt(BoltFile.VERSION).putInt(PAGE_BYTES).putInt(0);
      pages.putLong(rootPage).putLong(0).putLong(FREELIST_PAGE).putLong(pageCount).putLong(page);
      pages.putLong(BoltFile.checksum(pages, meta));
    }
    putHeader(pages.position(2 * PAGE_BYTES), FREELIST_PAGE, FREELIST, 0, 1);
    return pages.array();
  }

  private static void putHeader(ByteBuffer to, long page, int type, int count, long pages) {
    to.putLong(page).putShort((short) type).putShort((short) count).putInt((int) pages - 1);
  }

  /** Returns the root page of the bucket that lists the others. */
  private long writeBuckets(Pages pages) throws IOException {
    Tree root = new Tree(pages, Bytes.utf8("root"), BUCKET_FLAG);
    for (Map.Entry<Bytes, Bucket> bucket : buckets.entrySet()) {
      Tree tree = new Tree(pages, bucket.getKey(), 0);
      bucket.getValue().writeTo(tree);
      ByteBuffer header = ByteBuffer.allocate(BUCKET_BYTES).order(LITTLE_ENDIAN);
      root.put(bucket.getKey(), Bytes.adopt(header.putLong(tree.finish()).array()));
    }
    return root.finish();
  }

  private static long paddingAfter(long bytes) {
    return Math.floorMod(-bytes, PAGE_BYTES);
  }

  /**
   * An element of a leaf or a branch.
   *
   * @param child the page that a branch element refers to
   */
  private record Element(Bytes key, Value[] parts, int valueBytes, long child) {
    private static final Value[] NO_VALUE = {};

    static Element ofLeaf(Bytes key, Value[] parts) {
      int bytes = 0;
      for (Value part : parts) {
        bytes = Math.addExact(bytes, part.length());
      }
      return new Element(key, parts, bytes, 0);
    }

    static Element ofBranch(Bytes key, long child) {
      return new Element(key, NO_VALUE, 0, child);
    }

    long bytes() {
      return ELEMENT_BYTES + key.length() + (long) valueBytes;
    }
  }

  /** The elements of one level of a tree that are not in a page yet. */
  private static final class Level {
    private final List<Element> elements = new ArrayList<>();
    private long bytes = HEADER_BYTES;

    void add(Element element) {
      elements.add(element);
      bytes += element.bytes();
    }

    List<Element> removeFirst(int count) {
      List<Element> removed = List.copyOf(elements.subList(0, count));
      elements.subList(0, count).clear();
      removed.forEach(element -> bytes -= element.bytes());
      return removed;
    }
  }

  /** Builds the B+ tree of one bucket from the leaves up. */
  private static final class Tree implements Entries {
    private final Pages pages;
    private final Bytes name;
    private final int leafFlags;

    /** The leaves are level 0. */
    private final List<Level> levels = new ArrayList<>(List.of(new Level()));

    private Bytes previousKey = Bytes.EMPTY;

    Tree(Pages pages, Bytes name, int leafFlags) {
      this.pages = pages;
      this.name = name;
      this.leafFlags = leafFlags;
    }

    /**
     * A leaf ends when the next entry needs a further page and little of its pages is unused. So
     * small entries get leaves of one page, and no leaf has more than 4,096 elements.
     */
    @Override
    public void put(Bytes key, Value... parts) throws IOException {
      if (key.isEmpty() || key.length() > KEY_BYTES_MAX) {
        throw new IOException(
            "bucket %s of an etcd database can't hold a name of %d bytes: the limit is 1 to %d"
                .formatted(name.utf8(), key.length(), KEY_BYTES_MAX));
      }
      require(key.compareTo(previousKey) > 0, "the keys of a bucket are out of order");
      previousKey = key;
      Element element = Element.ofLeaf(key, parts);
      Level leaf = levels.getFirst();
      long unused = paddingAfter(leaf.bytes);
      if (element.bytes() > unused && unused * UNUSED_DIVISOR <= leaf.bytes) {
        writePage(0, leaf.elements.size());
      }
      leaf.add(element);
    }

    /** Writes the first elements of a level as a page, and adds that page to the level above. */
    private void writePage(int height, int count) throws IOException {
      List<Element> elements = levels.get(height).removeFirst(count);
      long page = pages.write(height == 0 ? LEAF : BRANCH, leafFlags, elements);
      if (height + 1 == levels.size()) {
        levels.add(new Level());
      }
      Level parent = levels.get(height + 1);
      parent.add(Element.ofBranch(count == 0 ? Bytes.EMPTY : elements.getFirst().key, page));
      if (parent.bytes > PAGE_BYTES && parent.elements.size() >= 2 * CHILDREN_MIN) {
        writePage(height + 1, parent.elements.size() - CHILDREN_MIN);
      }
    }

    /** Writes the unfinished pages and returns the root page. */
    long finish() throws IOException {
      for (int height = 0; ; height++) {
        List<Element> rest = levels.get(height).elements;
        if (height > 0 && rest.size() == 1) {
          return rest.getFirst().child;
        }
        writePage(height, rest.size());
      }
    }
  }

  /** Numbers the pages and, unless the database is only being planned, writes them. */
  private static final class Pages {
    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final Output outOrNull;
    private long next = FREELIST_PAGE + 1;

    Pages(Output outOrNull) {
      this.outOrNull = outOrNull;
    }

    /** Returns the number of the new page. */
    long write(int type, int leafFlags, List<Element> elements) throws IOException {
      long bytes = HEADER_BYTES;
      for (Element element : elements) {
        bytes += element.bytes();
      }
      long page = next;
      next += Math.ceilDiv(bytes, PAGE_BYTES);
      if (outOrNull != null) {
        putHeader(outOrNull.withRoom(HEADER_BYTES), page, type, elements.size(), next - page);
        writeElements(type, leafFlags, elements);
        outOrNull.write(ZEROS, (int) paddingAfter(bytes));
      }
      return page;
    }

    private void writeElements(int type, int leafFlags, List<Element> elements) throws IOException {
      int offset = elements.size() * ELEMENT_BYTES;
      for (Element element : elements) {
        ByteBuffer to = outOrNull.withRoom(ELEMENT_BYTES);
        int keyBytes = element.key.length();
        if (type == LEAF) {
          to.putInt(leafFlags).putInt(offset).putInt(keyBytes).putInt(element.valueBytes);
        } else {
          to.putInt(offset).putInt(keyBytes).putLong(element.child);
        }
        offset += keyBytes + element.valueBytes - ELEMENT_BYTES;
      }
      for (Element element : elements) {
        outOrNull.write(element.key.unsafeArray(), element.key.length());
        for (Value part : element.parts) {
          outOrNull.write(part.read().unsafeArray(), part.length());
        }
      }
    }
  }

  /** A buffered stream of little-endian numbers and bytes. */
  private static final class Output {
    private final OutputStream out;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).order(LITTLE_ENDIAN);

    Output(OutputStream out) {
      this.out = out;
    }

    ByteBuffer withRoom(int bytes) throws IOException {
      if (buffer.remaining() < bytes) {
        drain();
      }
      return buffer;
    }

    void write(byte[] bytes, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int piece = Math.min(length - done, withRoom(1).remaining());
        buffer.put(bytes, done, piece);
        done += piece;
      }
    }

    void drain() throws IOException {
      out.write(buffer.array(), 0, buffer.position());
      buffer.clear();
    }
  }
}
