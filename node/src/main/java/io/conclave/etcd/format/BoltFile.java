package io.conclave.etcd.format;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.file.StandardOpenOption.READ;

import io.conclave.base.Bytes;
import io.conclave.base.HeapTooSmall;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a bbolt database, in which etcd 3 stores its v3 data. The file is neither changed nor
 * locked. An instance is for one thread.
 *
 * <p>The file consists of pages of equal size, with little-endian numbers. Each bucket is a B+
 * tree, and the root bucket lists the others.
 *
 * <pre>
 * page            id:8 type:2 count:2 overflow:4, then a meta record or count elements;
 *                 it continues through the next overflow pages
 * meta record     magic:4 version:4 pageBytes:4 flags:4 root bucket:16 freelist:8 pageCount:8
 *                 transaction:8 checksum:8; on pages 0 and 1, the newer valid one counts
 * branch element  offset:4 keyBytes:4 child page:8
 * leaf element    flags:4 offset:4 keyBytes:4 valueBytes:4; offsets start at the element
 * bucket          root page:8 sequence:8; if the root page is 0, a leaf page follows inline
 * </pre>
 *
 * <p>Only meta records have a checksum. Damage elsewhere is detected if it breaks the structure. A
 * scan takes time linear in the size of the file and holds only the pages from the root to one
 * leaf.
 */
public final class BoltFile implements Buckets {
  public static final int MAGIC = 0xED0CDAED;
  public static final int VERSION = 2;

  private static final int PAGE_BYTES_MIN = 1 << 10;
  private static final int PAGE_BYTES_MAX = 64 << 10;
  static final int HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;
  static final int BUCKET_BYTES = 16;
  private static final int CHECKED_META_BYTES = 56;
  static final int BRANCH = 1;
  static final int LEAF = 2;
  static final int BUCKET_FLAG = 1;

  /** Stands for the id of a page that is stored in the header of its bucket. */
  private static final long INLINE = -1;

  /** Every branch has at least two children, so no real tree comes near this depth. */
  private static final int DEPTH_MAX = 64;

  /** Limit on the pages from a root to a leaf. A leaf holds up to four values of any size. */
  private static final long PATH_BYTES_MAX =
      Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 4);

  private final Path path;
  private final FileChannel file;
  private final Meta meta;

  /** Receives the entries of a bucket, each with the offset of its value in the file. */
  public interface PlacedVisitor {
    void visit(Bytes key, Bytes value, long offset) throws IOException;
  }

  private record Header(Bytes bytes, long offset) {}

  private record Meta(int pageBytes, long rootPage, long pageCount, long transaction) {}

  private BoltFile(Path path, FileChannel file) throws IOException {
    this.path = path;
    this.file = file;
    this.meta = newestMeta();
    if (meta.pageCount < 0 || meta.pageCount > file.size() / meta.pageBytes) {
      throw damage("it is truncated, and ends before the last of its " + meta.pageCount + " pages");
    }
  }

  /** Whether {@code path} is a file that begins like a bbolt database. It may still be damaged. */
  public static boolean hasMagic(Path path) throws IOException {
    if (!Files.isRegularFile(path)) {
      return false;
    }
    try (FileChannel file = FileChannel.open(path, READ)) {
      return file.size() >= HEADER_BYTES + Integer.BYTES
          && read(file, HEADER_BYTES, Integer.BYTES).getInt(0) == MAGIC;
    }
  }

  /**
   * Opens the newest committed state. Bytes after the last page are ignored, such as the hash that
   * {@code etcdctl snapshot save} appends.
   *
   * @throws IOException if the file is truncated or has no valid meta page
   */
  public static BoltFile open(Path path) throws IOException {
    FileChannel file = FileChannel.open(path, READ);
    try {
      return new BoltFile(path, file);
    } catch (IOException | RuntimeException failed) {
      file.close();
      throw failed;
    }
  }

  @Override
  public void forEach(String bucket, Visitor visitor) throws IOException {
    forEachPlaced(bucket, (key, value, place) -> visitor.visit(key, value));
  }

  /** Like {@link #forEach}, for a visitor that reads values from the file again later. */
  public void forEachPlaced(String bucket, PlacedVisitor visitor) throws IOException {
    for (Header header : find(bucket)) {
      ByteBuffer bytes = header.bytes.asBuffer().order(LITTLE_ENDIAN);
      if (bytes.limit() < BUCKET_BYTES) {
        throw damage("the header of bucket " + bucket + " is incomplete");
      }
      Scan scan = new Scan(false, visitor);
      long root = bytes.getLong(0);
      if (root == 0) {
        ByteBuffer inline = bytes.slice(BUCKET_BYTES, bytes.limit() - BUCKET_BYTES);
        long offset = header.offset + BUCKET_BYTES;
        scan.elements(inline.order(LITTLE_ENDIAN), INLINE, offset, 0, PATH_BYTES_MAX);
      } else {
        scan.storedPage(root, 0, PATH_BYTES_MAX);
      }
    }
  }

  /** Reads a value again that {@link #forEachPlaced} has visited. */
  public Bytes bytesAt(long offset, int length) throws IOException {
    return Bytes.adopt(read(file, offset, length).array());
  }

  @Override
  public List<Bytes> bucketNames() throws IOException {
    List<Bytes> names = new ArrayList<>();
    new Scan(true, (name, value, place) -> names.add(name))
        .storedPage(meta.rootPage, 0, PATH_BYTES_MAX);
    return names;
  }

  @Override
  public long sizeBytes() {
    return meta.pageCount * meta.pageBytes;
  }

  /** Returns the header of a top-level bucket, or nothing if it does not exist. */
  private List<Header> find(String bucket) throws IOException {
    Bytes name = Bytes.utf8(bucket);
    List<Header> found = new ArrayList<>();
    PlacedVisitor search =
        (key, value, offset) -> {
          if (key.equals(name)) {
            found.add(new Header(value, offset));
          }
        };
    new Scan(true, search).storedPage(meta.rootPage, 0, PATH_BYTES_MAX);
    return found;
  }

  @Override
  public Path path() {
    return path;
  }

  /** Returns the open file, which stays readable even if it is renamed or deleted. */
  public FileChannel channel() {
    return file;
  }

  /**
   * Whether another process has committed since the file was opened. It may then have reused pages,
   * so that neither the results nor the errors of earlier scans are reliable.
   */
  public boolean hasChanged() throws IOException {
    return !newestMeta().equals(meta);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  /** The checksum of a meta record: 64-bit FNV-1a of the fields before it. */
  public static long checksum(ByteBuffer bytes, int metaOffset) {
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < CHECKED_META_BYTES; i++) {
      hash = (hash ^ bytes.get(metaOffset + i) & 0xFF) * 0x100000001b3L;
    }
    return hash;
  }

  /**
   * Returns the newer valid meta record. If the first meta page is torn, the page size is unknown,
   * so all sizes are tried.
   */
  private Meta newestMeta() throws IOException {
    Optional<Meta> first = metaAt(0);
    for (int size = PAGE_BYTES_MIN; size <= PAGE_BYTES_MAX; size *= 2) {
      if (first.isEmpty() || first.get().pageBytes == size) {
        Optional<Meta> second = metaAt(size);
        if (second.isPresent()
            && second.get().pageBytes == size
            && (first.isEmpty() || second.get().transaction > first.get().transaction)) {
          return second.get();
        }
      }
    }
    return first.orElseThrow(() -> damage("it has no valid meta page of bbolt format 2"));
  }

  private Optional<Meta> metaAt(long offset) throws IOException {
    int length = CHECKED_META_BYTES + Long.BYTES;
    if (file.size() < offset + HEADER_BYTES + length) {
      return Optional.empty();
    }
    ByteBuffer bytes = read(file, offset + HEADER_BYTES, length);
    int pageBytes = bytes.getInt(8);
    boolean valid =
        bytes.getInt(0) == MAGIC
            && bytes.getInt(4) == VERSION
            && bytes.getLong(CHECKED_META_BYTES) == checksum(bytes, 0)
            && Integer.bitCount(pageBytes) == 1
            && pageBytes >= PAGE_BYTES_MIN
            && pageBytes <= PAGE_BYTES_MAX;
    return valid
        ? Optional.of(new Meta(pageBytes, bytes.getLong(16), bytes.getLong(40), bytes.getLong(48)))
        : Optional.empty();
  }

  private static ByteBuffer read(FileChannel file, long offset, int length) throws IOException {
    return fill(file, offset, ByteBuffer.allocate(length));
  }

  /** Reads what {@code bytes} still lack. Their beginning corresponds to {@code offset}. */
  private static ByteBuffer fill(FileChannel file, long offset, ByteBuffer bytes)
      throws IOException {
    while (bytes.hasRemaining()) {
      if (file.read(bytes, offset + bytes.position()) < 0) {
        throw new IOException("the database became shorter while it was read");
      }
    }
    return bytes.flip().order(LITTLE_ENDIAN);
  }

  /** One depth-first traversal of a bucket. */
  private final class Scan {
    /** Whether the visitor receives the entries that are buckets, or the others. */
    private final boolean visitsBuckets;

    private final PlacedVisitor visitor;

    /** A tree contains each page at most once, so a cycle exhausts this budget. */
    private long pagesLeft = meta.pageCount;

    private Bytes previousKey = Bytes.EMPTY;

    Scan(boolean visitsBuckets, PlacedVisitor visitor) {
      this.visitsBuckets = visitsBuckets;
      this.visitor = visitor;
    }

    void storedPage(long id, int depth, long bytesLeft) throws IOException {
      if (id < 2 || id >= meta.pageCount) {
        throw damage(name(id) + " is referenced but is not a data page");
      }
      ByteBuffer page = read(file, id * meta.pageBytes, meta.pageBytes);
      long pages = 1 + unsigned(page, 12);
      if (page.getLong(0) != id || pages > meta.pageCount - id) {
        throw damage(name(id) + " has a wrong header");
      }
      pagesLeft -= pages;
      if (pagesLeft < 0 || depth > DEPTH_MAX) {
        throw damage("its pages do not form a tree at " + name(id));
      }
      long length = pages * meta.pageBytes;
      if (length > bytesLeft) {
        throw new IOException(
            "%s of %s is larger than %d MiB: %s"
                .formatted(name(id), path, PATH_BYTES_MAX >> 20, HeapTooSmall.REMEDY));
      }
      if (pages > 1) {
        page = fill(file, id * meta.pageBytes, ByteBuffer.allocate((int) length).put(page));
      }
      elements(page, id, id * meta.pageBytes, depth, bytesLeft - length);
    }

    void elements(ByteBuffer page, long id, long offset, int depth, long bytesLeft)
        throws IOException {
      int type = page.limit() < HEADER_BYTES ? 0 : page.getShort(8);
      if (type != BRANCH && type != LEAF) {
        throw damage(name(id) + " is neither a branch nor a leaf");
      }
      int count = Short.toUnsignedInt(page.getShort(10));
      int elementsEnd = HEADER_BYTES + count * ELEMENT_BYTES;
      if (elementsEnd > page.limit() || type == BRANCH && count == 0) {
        throw damage(name(id) + " has a wrong number of elements");
      }
      long dataEnd = elementsEnd;
      for (int at = HEADER_BYTES; at < elementsEnd; at += ELEMENT_BYTES) {
        if (type == BRANCH) {
          storedPage(page.getLong(at + 8), depth + 1, bytesLeft);
          continue;
        }
        long keyStart = at + unsigned(page, at + 4);
        long valueStart = keyStart + unsigned(page, at + 8);
        long valueEnd = valueStart + unsigned(page, at + 12);
        if (keyStart < dataEnd || valueEnd > page.limit()) {
          throw damage(name(id) + " has an entry outside its bounds");
        }
        dataEnd = valueEnd;
        Bytes key = copy(page, keyStart, valueStart);
        if (key.compareTo(previousKey) <= 0) {
          throw damage(name(id) + " has keys that are out of order");
        }
        previousKey = key;
        if (visitsBuckets == ((page.getInt(at) & BUCKET_FLAG) != 0)) {
          visitor.visit(key, copy(page, valueStart, valueEnd), offset + valueStart);
        }
      }
    }
  }

  private static String name(long page) {
    return page == INLINE ? "an inline page" : "page " + Long.toUnsignedString(page);
  }

  private static long unsigned(ByteBuffer page, int offset) {
    return Integer.toUnsignedLong(page.getInt(offset));
  }

  private static Bytes copy(ByteBuffer page, long from, long to) {
    return Bytes.copyOf(page.slice((int) from, (int) (to - from)));
  }
}
