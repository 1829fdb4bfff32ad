package io.conclave.keyspace;

import static io.conclave.base.Require.require;

import io.conclave.auth.TokenSecret;
import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.OriginCodec;
import io.conclave.keyspace.history.StoredChanges;
import io.conclave.keyspace.history.StoredPage;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceRestore;
import io.conclave.keyspace.state.RevisionGap;
import io.conclave.keyspace.state.StorageState;
import io.conclave.keyspace.state.StoredHeader;
import io.conclave.keyspace.state.StoredKeySpace;
import io.conclave.keyspace.tree.StoredNode;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Serializes a whole {@link KeySpace} for a snapshot and reads it back. It streams, so at most one
 * block is encoded at a time.
 *
 * <p>The stream is a sequence of blocks. A block is a four-byte length followed by records, and a
 * record is a kind byte followed by its fields. The first record is a header that begins with the
 * format version. Then come users and roles, leases, the nodes depth first, the v2 event history
 * oldest first, the v3 change history, and an end record with the counts of nodes and events. Kinds
 * are never renumbered, only added. There is no checksum, because files and transfers have their
 * own.
 *
 * <p>Unreadable or inconsistent input throws {@link MalformedData}.
 */
public final class TreeCodec {
  /**
   * The newest format version. Snapshots are sent to other members, so a format may be written only
   * when {@link KeySpace#commandVersion} shows that all members can read it.
   */
  public static final int VERSION = 3;

  /** The format that has all values inside its records. */
  static final int INLINE_VERSION = 2;

  /** The first release's format, which has no command versions. It must stay readable. */
  static final int FIRST_VERSION = 1;

  /** Size at which a block is closed. A block exceeds it only by its last record. */
  static final int BLOCK_BYTES = 128 << 10;

  /** Maximum size of one block, in bytes. A large value can make a block long. */
  static final int BLOCK_BYTES_MAX = 1 << 28;

  private static final int HEADER = 1;
  private static final int FILE = 2;
  private static final int DIRECTORY = 3;
  private static final int EVENT = 4;
  private static final int SILENT_EVENT = 5;
  private static final int END = 6;

  /**
   * Users and roles. The record is written only if auth has been used, so members that can't read
   * it never receive it.
   */
  private static final int AUTH = 7;

  /** This kind and the next two occur only once the cluster supports {@link Command.Operate}. */
  private static final int REVISED_FILE = 8;

  private static final int LOOSE_DIRECTORY = 9;
  private static final int OWN_KEY = 10;

  /** A lease. This kind and the next occur only if there are leases. */
  private static final int LEASE = 11;

  /** The lease of the key whose record follows. */
  private static final int KEY_LEASE = 12;

  /**
   * This kind and the next three hold the v3 change history. They occur only once the cluster
   * supports {@link Command.Compact}.
   */
  private static final int CHANGES_FROM = 13;

  private static final int CHANGED = 14;
  private static final int REMOVED = 15;
  private static final int REVISION = 16;

  /** This kind and the next occur only after a {@link Command.ExpireLeases}. */
  private static final int LEASE_CLOCK = 17;

  private static final int LEASE_SCHEDULE = 18;

  /** This kind and the next two hold the pages of the change history, from command version 7 on. */
  private static final int PAGED = 19;

  private static final int PAGE_VALUE = 20;
  private static final int PAGE = 21;

  /** Occurs only from {@link CommandVersion#VALUE_FILES} on. */
  private static final int STORAGE = 24;

  /** Occurs only from {@link CommandVersion#ORIGIN} on. */
  private static final int ORIGIN = 25;

  /** This kind and the next occur only from {@link CommandVersion#LARGE_DELETE} on. */
  private static final int PACKED_KEYS = 30;

  private static final int OMITTED_EVENTS = 31;

  /** Occurs only from {@link CommandVersion#PREFIX_QUOTA} on, after {@link #STORAGE}. */
  private static final int QUOTA = 32;

  /**
   * Takes the place of {@link #QUOTA} once the margin of {@link CommandVersion#QUOTA_MARGIN} is in
   * use.
   */
  private static final int QUOTA_WITH_MARGIN = 33;

  /** Follows a {@link #LEASE}, and occurs only from {@link CommandVersion#RENEWED_LEASE} on. */
  private static final int LEASE_KEPT_ALIVE = 34;

  /** Follows {@link #STORAGE}, and occurs only after a {@link Command.SkipIndexes}. */
  private static final int REVISION_GAP = 35;

  /** Occurs only from {@link CommandVersion#TOKEN_SECRET} on, and never in a backup. */
  private static final int TOKEN_SECRET = 36;

  private static final int LENGTH_BYTES = 4;

  private TreeCodec() {}

  /**
   * Writes {@code tree} with all values inside its records, on the calling thread. The tree is
   * immutable, so commands may be applied meanwhile.
   *
   * @param chunks receives the bytes in pieces of any length; long values are passed without
   *     copying. An exception from it aborts the writing
   */
  public static void write(KeySpace tree, Consumer<Bytes> chunks) {
    writePartly(tree, tree.storedNodes(), true, ValueWriter.INLINE, chunks);
  }

  /**
   * Like {@link #write(KeySpace, Consumer)}, but without reading the large values, provided that
   * all members can read that format.
   *
   * @param first large values of the tree, which are passed on before all others, in this order
   * @param large receives each large value once, before the chunks that refer to it. The {@link
   *     Reader} needs the same values in the same order
   */
  public static void write(
      KeySpace tree, List<Value> first, Consumer<Bytes> chunks, Consumer<Value> large) {
    if (separatesValues(tree)) {
      var numbering = new ValueWriter.Numbering(large);
      var blocks = new Blocks(chunks, numbering);
      writeHeader(tree, true, blocks, VERSION);
      blocks.close(); // an older program must see the version before the first large value
      first.forEach(numbering::numberOf);
      writeRecords(tree, tree.storedNodes(), true, blocks);
    } else {
      write(tree, chunks);
    }
  }

  /** Passes each large value of {@code tree} and its histories on once, without reading it. */
  public static void forEachLarge(KeySpace tree, Consumer<Value> large) {
    var blocks = new Blocks(piece -> {}, new ValueWriter.Numbering(large));
    writeRecords(tree, tree.storedNodes(), true, blocks);
  }

  /**
   * Whether {@link #write(KeySpace, List, Consumer, Consumer)} passes the large values on
   * separately.
   */
  public static boolean separatesValues(KeySpace tree) {
    return tree.supports(CommandVersion.VALUE_FILES);
  }

  /**
   * Writes format 2 with a choice of the nodes.
   *
   * @param isWhole whether users, quotas, leases and the v3 history are included. Without them, the
   *     result is a {@link TreeOutline}, which earlier releases must be able to read
   */
  static void writePartly(
      KeySpace tree,
      Iterator<StoredNode> nodes,
      boolean isWhole,
      ValueWriter values,
      Consumer<Bytes> chunks) {
    var blocks = new Blocks(chunks, values);
    writeHeader(tree, isWhole, blocks, INLINE_VERSION);
    writeRecords(tree, nodes, isWhole, blocks);
  }

  private static void writeHeader(KeySpace tree, boolean isWhole, Blocks blocks, int version) {
    blocks.records.writeByte(HEADER).writeByte(version);
    int versionMax = isWhole ? Integer.MAX_VALUE : CommandCodec.OUTLINE_VERSION;
    StoredParts.write(blocks.records, tree.storedHeader().limitedTo(versionMax));
  }

  private static void writeRecords(
      KeySpace tree, Iterator<StoredNode> nodes, boolean isWhole, Blocks blocks) {
    if (isWhole && tree.auth().hasBegun()) {
      blocks.records.writeByte(AUTH);
      AuthCodec.write(blocks.records, tree.auth());
      blocks.closeIfFull();
    }
    TokenSecret secret = tree.storedHeader().cluster().tokenSecret();
    if (!secret.equals(TokenSecret.NONE)) {
      blocks.records.writeByte(TOKEN_SECRET);
      blocks.records.writeBytes(secret.key()).writeVarint(secret.keylessUntil());
    }
    if (!tree.leaseClock().equals(LeaseClock.ZERO)) {
      StoredParts.write(blocks.records.writeByte(LEASE_CLOCK), tree.leaseClock());
    }
    if (!tree.storage().equals(StorageState.NONE)) {
      StoredParts.write(blocks.records.writeByte(STORAGE), tree.storage());
    }
    if (isWhole) {
      for (RevisionGap gap : tree.storage().gaps()) {
        blocks.records.writeByte(REVISION_GAP).writeVarint(gap.before()).writeVarint(gap.after());
      }
      tree.quotas().list().forEach(blocks::quota);
      boolean marksRenewals = tree.supports(CommandVersion.RENEWED_LEASE);
      tree.allLeases().forEach(lease -> blocks.lease(lease, marksRenewals));
    }
    nodes.forEachRemaining(blocks::node);
    long newest = tree.history().newestIndex();
    for (long index = tree.history().oldestIndex(); index <= newest; index++) {
      Optional<KeyEvent> event = tree.history().eventAt(index);
      Optional<DeletedPaths> omitted = tree.history().omittedAt(index);
      blocks.records.writeByte(
          event.isPresent() ? EVENT : omitted.isPresent() ? OMITTED_EVENTS : SILENT_EVENT);
      omitted.ifPresent(paths -> StoredParts.write(blocks.records, paths));
      event.ifPresent(visible -> StoredParts.write(blocks.records, visible, blocks.values));
      blocks.closeIfFull();
    }
    if (isWhole && tree.supports(CommandVersion.LEASE)) {
      tree.changes().writeTo(blocks);
    }
    blocks.records.writeByte(END).writeVarint(blocks.nodes).writeVarint(tree.history().size());
    blocks.close();
  }

  private static int kind(StoredNode node) {
    return switch (node.kind()) {
      case FILE -> node.isPlain() ? FILE : REVISED_FILE;
      case DIRECTORY -> DIRECTORY;
      case LOOSE_DIRECTORY -> LOOSE_DIRECTORY;
      case OWN_KEY -> OWN_KEY;
    };
  }

  /** Collects records until a block is full. */
  private static final class Blocks implements StoredChanges {
    private final Consumer<Bytes> chunks;
    private final ValueWriter values;
    private BinaryWriter records = next();
    private long nodes;

    private Blocks(Consumer<Bytes> chunks, ValueWriter values) {
      this.values = values;
      this.chunks = chunks;
    }

    private void quota(PrefixQuota quota) {
      if (quota.marginFrom() == 0) {
        StoredParts.write(records.writeByte(QUOTA), quota);
      } else {
        StoredParts.write(records.writeByte(QUOTA_WITH_MARGIN), quota);
        records.writeVarint(quota.marginFrom());
      }
      closeIfFull();
    }

    private void lease(Lease lease, boolean marksRenewals) {
      StoredParts.write(records.writeByte(LEASE), lease);
      if (lease.pausedBefore() != 0 || lease.checkAt() != lease.renewedAt() + lease.millis()) {
        records.writeByte(LEASE_SCHEDULE).writeLong(lease.id());
        records.writeVarint(lease.pausedBefore()).writeVarint(lease.checkAt());
      }
      if (marksRenewals && lease.wasKeptAlive()) {
        records.writeByte(LEASE_KEPT_ALIVE).writeLong(lease.id());
      }
      closeIfFull();
    }

    @Override
    public void node(StoredNode node) {
      int kind = kind(node);
      if (node.lease() != 0) {
        records.writeByte(KEY_LEASE).writeLong(node.lease());
      }
      records.writeByte(kind);
      StoredParts.write(records, node, values);
      if (kind == REVISED_FILE || kind == OWN_KEY) {
        StoredParts.write(records, node.revisions());
      }
      nodes++;
      closeIfFull();
    }

    @Override
    public void changesFrom(long first, long compacted) {
      records.writeByte(CHANGES_FROM).writeVarint(first).writeVarint(compacted);
    }

    @Override
    public void paged() {
      records.writeByte(PAGED);
    }

    @Override
    public void pageValue(Value large) {
      values.write(records.writeByte(PAGE_VALUE), large);
      closeIfFull();
    }

    @Override
    public void page(StoredPage page) {
      StoredParts.write(records.writeByte(PAGE), page, values);
      closeIfFull();
    }

    @Override
    public void changed(Bytes key, Optional<StoredNode> after, Optional<StoredNode> before) {
      records.writeByte(CHANGED).writeBytes(key);
      StoredParts.write(records, after, values);
      StoredParts.write(records, before, values);
      closeIfFull();
    }

    @Override
    public void removed() {
      records.writeByte(REMOVED);
    }

    @Override
    public void packedKeys(Bytes table, long valueCount) {
      records.writeByte(PACKED_KEYS).writeBytes(table).writeVarint(valueCount);
      closeIfFull();
    }

    @Override
    public void origin(Origin origin) {
      new OriginCodec().write(records.writeByte(ORIGIN), origin);
    }

    @Override
    public void revision(long revision) {
      records.writeByte(REVISION).writeVarint(revision);
    }

    private void closeIfFull() {
      if (records.length() >= BLOCK_BYTES) {
        close();
      }
    }

    private void close() {
      int length = records.length();
      require(length <= BLOCK_BYTES_MAX, "a block of %d bytes is too large", length);
      chunks.accept(Bytes.adopt(ByteBuffer.allocate(LENGTH_BYTES).putInt(length).array()));
      records.finishParts().forEach(chunks);
      records = next();
    }

    private static BinaryWriter next() {
      return new BinaryWriter(BLOCK_BYTES + BLOCK_BYTES / 8);
    }
  }

  /** Rebuilds a key space from a stream, which may be cut into chunks anywhere. Not thread-safe. */
  public static final class Reader {
    private final ValueReader values;
    private final Function<StoredHeader, StoredKeySpace> receiver;
    private byte[] buffer = new byte[LENGTH_BYTES];
    private int filled;

    /** Length of the block that is being read; 0 while the length prefix itself is being read. */
    private int blockLength;

    private boolean ended;
    private StoredKeySpace restore;
    private long nodes;

    /** The lease of the next key, or 0 for none. */
    private long keyLease;

    private long index;
    private long events;

    /** Creates a reader that keeps all values in the heap. */
    public Reader() {
      this(ValueKeeper.IN_HEAP);
    }

    /**
     * @param keeper takes over the large values that arrive as {@link Bytes}
     */
    public Reader(ValueKeeper keeper) {
      this(keeper, KeySpaceRestore::new);
    }

    /**
     * Creates a reader that passes the records to the receiver made for the header. Only a {@link
     * KeySpaceRestore} lets it {@link #finish}.
     */
    public Reader(ValueKeeper keeper, Function<StoredHeader, StoredKeySpace> receiver) {
      this.values = new ValueReader(keeper);
      this.receiver = receiver;
    }

    /** See {@link KeySpaceRestore#unbuiltBytes}. */
    public long unbuiltBytes() {
      return restore instanceof KeySpaceRestore building ? building.unbuiltBytes() : 0;
    }

    /** Consumes the next large value. */
    public void acceptLarge(Value large) {
      values.add(large);
    }

    /** Consumes the next bytes of the stream. */
    public void accept(Bytes chunk) {
      byte[] from = chunk.unsafeArray();
      int at = 0;
      while (at < from.length) {
        if (ended) {
          throw new MalformedData("unexpected bytes follow the end of the tree");
        }
        int wanted = blockLength == 0 ? LENGTH_BYTES : blockLength;
        int part = Math.min(wanted - filled, from.length - at);
        ensureCapacity(filled + part, wanted);
        System.arraycopy(from, at, buffer, filled, part);
        filled += part;
        at += part;
        if (filled == wanted) {
          onFilled();
        }
      }
    }

    /** Returns the key space, or throws {@link MalformedData} if the stream ended too early. */
    public KeySpace finish() {
      if (!ended) {
        throw new MalformedData("the end record of the tree is missing");
      }
      try {
        return ((KeySpaceRestore) restore).finish();
      } catch (IllegalStateException contradiction) {
        throw new MalformedData(contradiction.getMessage());
      }
    }

    /** Grows the buffer only as bytes arrive, so a corrupt length causes no large allocation. */
    private void ensureCapacity(int needed, int wanted) {
      if (needed > buffer.length) {
        buffer = Arrays.copyOf(buffer, (int) Math.min(wanted, 2L * needed));
      }
    }

    private void onFilled() {
      Bytes complete =
          Bytes.adopt(buffer.length == filled ? buffer : Arrays.copyOf(buffer, filled));
      buffer = new byte[LENGTH_BYTES];
      filled = 0;
      if (blockLength == 0) {
        blockLength = complete.asBuffer().getInt();
        if (blockLength < 1 || blockLength > BLOCK_BYTES_MAX) {
          throw new MalformedData(
              "invalid block length of " + Integer.toUnsignedString(blockLength) + " bytes");
        }
      } else {
        blockLength = 0;
        try {
          readBlock(new BinaryReader(complete));
        } catch (IllegalStateException contradiction) {
          throw new MalformedData(contradiction.getMessage());
        }
      }
    }

    private void readBlock(BinaryReader in) {
      while (in.remaining() > 0 && !ended) {
        int kind = in.readByte();
        if ((kind == HEADER) == (restore != null)) {
          throw new MalformedData("the header of the tree is missing or misplaced");
        }
        switch (kind) {
          case HEADER -> readHeader(in);
          case FILE -> readNode(in, StoredNode.Kind.FILE, false);
          case DIRECTORY -> readNode(in, StoredNode.Kind.DIRECTORY, false);
          case REVISED_FILE -> readNode(in, StoredNode.Kind.FILE, true);
          case LOOSE_DIRECTORY -> readNode(in, StoredNode.Kind.LOOSE_DIRECTORY, false);
          case OWN_KEY -> readNode(in, StoredNode.Kind.OWN_KEY, true);
          case EVENT -> readEvent(Optional.of(StoredParts.readEvent(in, index + events, values)));
          case SILENT_EVENT -> readEvent(Optional.empty());
          case OMITTED_EVENTS -> {
            restore.omittedEvents(StoredParts.readDeletedPaths(in));
            events++;
          }
          case CHANGES_FROM -> restore.changesFrom(in.readNatural(), in.readNatural());
          case PAGED -> restore.paged();
          case PAGE_VALUE -> restore.pageValue(values.read(in));
          case PAGE -> restore.page(StoredParts.readPage(in, values));
          case CHANGED ->
              restore.changed(
                  in.readBytes(),
                  StoredParts.readFile(in, values),
                  StoredParts.readFile(in, values));
          case PACKED_KEYS -> restore.packedKeys(in.readBytes(), in.readNatural());
          case REMOVED -> restore.removed();
          case ORIGIN -> restore.origin(new OriginCodec().read(in));
          case REVISION -> restore.revision(in.readNatural());
          case END -> readEnd(in);
          case LEASE -> restore.lease(in.readLong(), in.readNatural(), in.readNatural());
          case LEASE_SCHEDULE ->
              restore.leaseSchedule(in.readLong(), in.readNatural(), in.readNatural());
          case LEASE_CLOCK -> restore.leaseClock(StoredParts.readLeaseClock(in));
          case STORAGE -> restore.storage(StoredParts.readStorage(in));
          case REVISION_GAP -> restore.gap(new RevisionGap(in.readNatural(), in.readNatural()));
          case QUOTA -> restore.quota(StoredParts.readQuota(in));
          case QUOTA_WITH_MARGIN ->
              restore.quota(StoredParts.readQuota(in).withMarginFrom(in.readNatural()));
          case LEASE_KEPT_ALIVE -> restore.leaseKeptAlive(in.readLong());
          case KEY_LEASE -> keyLease = in.readLong();
          case TOKEN_SECRET ->
              restore.tokenSecret(new TokenSecret(in.readBytes(), in.readNatural()));
          case AUTH -> restore.auth(AuthCodec.readState(in));
          default -> throw new MalformedData("unknown kind of record " + kind);
        }
      }
      in.requireEnd();
    }

    /**
     * Reads the header. A command version that is too new is rejected, because the records after
     * the header may then be of unknown kinds.
     */
    private void readHeader(BinaryReader in) {
      int version = in.readByte();
      if (version > VERSION) {
        throw new LaterVersion("snapshots", version, VERSION);
      }
      if (version < FIRST_VERSION) {
        throw new MalformedData("unknown tree format " + version);
      }
      if (version > INLINE_VERSION) {
        values.expectReferences();
      }
      StoredHeader header = StoredParts.readHeader(in, version > FIRST_VERSION);
      CommandCodec.requireReadable(header.cluster().commandVersion());
      restore = receiver.apply(header);
      index = header.index() - header.historySize() + 1;
    }

    private void readNode(BinaryReader in, StoredNode.Kind kind, boolean hasRevisions) {
      StoredNode node = StoredParts.readNode(in, kind, hasRevisions, values);
      restore.node(keyLease == 0 ? node : node.withLease(keyLease));
      keyLease = 0;
      nodes++;
    }

    private void readEvent(Optional<KeyEvent> event) {
      restore.event(event);
      events++;
    }

    private void readEnd(BinaryReader in) {
      if (in.readVarint() != nodes || in.readVarint() != events) {
        throw new MalformedData("parts of the tree are missing");
      }
      ended = true;
    }
  }
}
