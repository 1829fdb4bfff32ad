package io.conclave.keyspace;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.base.Value;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.KeyEvent.Action;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.history.StoredPage;
import io.conclave.keyspace.key.DeletedPaths;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.ClusterState;
import io.conclave.keyspace.state.RevisionTimes;
import io.conclave.keyspace.state.StorageState;
import io.conclave.keyspace.state.StoreStats;
import io.conclave.keyspace.state.StoredHeader;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.raft.codec.MembershipCodec;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/** Encodes and decodes the individual records inside the snapshot blocks of {@link TreeCodec}. */
final class StoredParts {
  /** Minimum size of a member's attributes: id, name length and URL count. A version may follow. */
  private static final int ATTRIBUTES_BYTES_MIN = 10;

  private static final int CREATED = 1;
  private static final int HAS_PREV_NODE = 1 << 1;

  private static final int HAS_VALUE = 1;
  private static final int DIR = 1 << 1;
  private static final int HAS_EXPIRATION = 1 << 2;

  private StoredParts() {}

  static void write(BinaryWriter out, StoredHeader header) {
    out.writeVarint(header.index())
        .writeVarint(header.stamp().clusterTime())
        .writeSignedVarint(header.stamp().wallOffset())
        .writeVarint(header.historyMax())
        .writeVarint(header.historySize());
    StoreStats.Counter[] counters = StoreStats.Counter.values();
    out.writeVarint(counters.length);
    for (StoreStats.Counter counter : counters) {
      out.writeVarint(header.stats().get(counter));
    }
    ClusterState cluster = header.cluster();
    MembershipCodec.write(out, cluster.membership());
    out.writeVarint(cluster.published().size());
    cluster
        .published()
        .forEach((id, attributes) ->
            out.writeLong(id.value())
                .writeText(attributes.name())
                .writeTexts(attributes.clientUrls())
                .writeByte(attributes.commandVersion()));
    out.writeText(cluster.version()).writeByte(cluster.commandVersion());
  }

  /**
   * @param withVersions false for the first release's format, which has no command versions
   */
  static StoredHeader readHeader(BinaryReader in, boolean withVersions) {
    long index = in.readNatural();
    Stamp stamp = new Stamp(in.readNatural(), in.readSignedVarint());
    int historyMax = readInt(in);
    int historySize = readInt(in);
    long[] counts = new long[in.readCount(1)];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = in.readVarint();
    }
    return new StoredHeader(
        index,
        stamp,
        historyMax,
        historySize,
        StoreStats.of(counts),
        readCluster(in, withVersions));
  }

  static void write(BinaryWriter out, Lease lease) {
    out.writeLong(lease.id())
        .writeVarint(lease.seconds())
        .writeVarint(lease.renewedAt() + lease.millis());
  }

  static void write(BinaryWriter out, LeaseClock clock) {
    out.writeVarint(clock.confirmedAt())
        .writeVarint(clock.pausedMillis())
        .writeVarint(clock.resumedAt())
        .writeVarint(clock.extendedAt())
        .writeVarint(clock.electionMillis());
  }

  static void write(BinaryWriter out, StorageState storage) {
    out.writeVarint(storage.inheritedBytes()).writeSignedVarint(storage.clientCompaction());
    out.writeVarint(storage.times().samples().size());
    for (RevisionTimes.Sample sample : storage.times().samples()) {
      out.writeVarint(sample.clusterTime()).writeVarint(sample.revision());
    }
  }

  static StorageState readStorage(BinaryReader in) {
    return new StorageState(
        in.readNatural(),
        in.readSignedVarint(),
        new RevisionTimes(
            in.readList(
                2, each -> new RevisionTimes.Sample(each.readNatural(), each.readNatural()))),
        PrefixQuotas.NONE,
        List.of());
  }

  static void write(BinaryWriter out, PrefixQuota quota) {
    out.writeBytes(quota.prefix()).writeVarint(quota.limitBytes());
    out.writeVarint(quota.refusals()).writeVarint(quota.refusedAt());
  }

  static PrefixQuota readQuota(BinaryReader in) {
    return new PrefixQuota(in.readBytes(), in.readNatural(), in.readNatural(), in.readNatural());
  }

  static LeaseClock readLeaseClock(BinaryReader in) {
    return new LeaseClock(
        in.readNatural(), in.readNatural(), in.readNatural(), in.readNatural(), in.readNatural());
  }

  static void write(BinaryWriter out, StoredNode node, ValueWriter values) {
    out.writeVarint(node.depth())
        .writeBytes(node.name())
        .writeVarint(node.modifiedIndex())
        .writeBoolean(node.expires());
    if (node.expires()) {
      out.writeSignedVarint(node.deadline());
    }
    if (!node.directory()) {
      values.write(out.writeVarint(node.modifiedIndex() - node.createdIndex()), node.content());
    }
  }

  static void write(BinaryWriter out, Revisions revisions) {
    out.writeVarint(revisions.version())
        .writeVarint(revisions.created())
        .writeVarint(revisions.modified());
  }

  /** Reads a node. Its revisions follow it only if they are not those of its indexes. */
  static StoredNode readNode(
      BinaryReader in, StoredNode.Kind kind, boolean hasRevisions, ValueReader values) {
    boolean directory =
        kind == StoredNode.Kind.DIRECTORY || kind == StoredNode.Kind.LOOSE_DIRECTORY;
    int depth = readInt(in);
    Bytes name = in.readBytes();
    long modified = in.readNatural();
    boolean expires = in.readBoolean();
    long deadline = expires ? in.readSignedVarint() : 0;
    long created = directory ? modified : modified - in.readNatural();
    Value value = directory ? Bytes.EMPTY : values.read(in);
    long version = hasRevisions ? in.readNatural() : 1;
    Revisions revisions =
        hasRevisions
            ? new Revisions(in.readNatural(), in.readNatural(), version)
            : new Revisions(created, modified, version);
    return new StoredNode(
        depth, name, kind, value, created, modified, expires, deadline, revisions, 0);
  }

  /** Writes the state of a key before or after a change; empty if the key did not exist. */
  static void write(BinaryWriter out, Optional<StoredNode> file, ValueWriter values) {
    out.writeBoolean(file.isPresent());
    if (file.isPresent()) {
      write(out, file.get(), values);
      write(out, file.get().revisions());
      out.writeLong(file.get().lease());
    }
  }

  static Optional<StoredNode> readFile(BinaryReader in, ValueReader values) {
    return in.readBoolean()
        ? Optional.of(readNode(in, StoredNode.Kind.FILE, true, values).withLease(in.readLong()))
        : Optional.empty();
  }

  static void write(BinaryWriter out, StoredPage page, ValueWriter values) {
    out.writeVarint(page.first()).writeBytes(page.revisions()).writeVarint(page.lastIndex());
    values.write(out, page.blob());
    out.writeVarint(page.replacedLargeBytes()).writeBytes(page.deleted());
    out.writeVarint(page.removalRevisions().size());
    page.removalRevisions().forEach(out::writeVarint);
  }

  static StoredPage readPage(BinaryReader in, ValueReader values) {
    return new StoredPage(
        in.readNatural(),
        in.readBytes(),
        in.readNatural(),
        values.read(in),
        in.readNatural(),
        in.readBytes(),
        in.readList(1, BinaryReader::readNatural));
  }

  static void write(BinaryWriter out, DeletedPaths paths) {
    out.writeVarint(paths.spans().size());
    paths
        .spans()
        .forEach(
            span -> out.writeBytes(span.prefix()).writeBytes(span.first()).writeBytes(span.last()));
  }

  static DeletedPaths readDeletedPaths(BinaryReader in) {
    return new DeletedPaths(
        in.readList(
            3,
            each -> new DeletedPaths.Span(each.readBytes(), each.readBytes(), each.readBytes())));
  }

  /** Writes an event without its index, which the reader derives because events have no gaps. */
  static void write(BinaryWriter out, KeyEvent event, ValueWriter values) {
    NodeView before = event.prevNodeOrNull();
    out.writeByte(code(event.action()))
        .writeByte((event.created() ? CREATED : 0) | (before != null ? HAS_PREV_NODE : 0))
        .writeBytes(event.key().bytes());
    write(out, event.node(), values);
    if (before != null) {
      write(out, before, values);
    }
  }

  static KeyEvent readEvent(BinaryReader in, long index, ValueReader values) {
    Action action = action(in.readByte());
    int flags = in.readByte();
    KeyPath key = KeyPath.of(in.readBytes());
    NodeView node = readView(in, key, values);
    NodeView before = (flags & HAS_PREV_NODE) != 0 ? readView(in, key, values) : null;
    return new KeyEvent(action, node, before, index, false, (flags & CREATED) != 0);
  }

  private static void write(BinaryWriter out, NodeView view, ValueWriter values) {
    out.writeByte(
            (view.hasValue() ? HAS_VALUE : 0)
                | (view.dir() ? DIR : 0)
                | (view.hasExpiration() ? HAS_EXPIRATION : 0))
        .writeVarint(view.modifiedIndex())
        .writeVarint(view.createdIndex());
    if (view.hasExpiration()) {
      out.writeSignedVarint(view.expiration()).writeSignedVarint(view.ttl());
    }
    if (view.hasValue()) {
      values.write(out, view.content());
    }
  }

  private static NodeView readView(BinaryReader in, KeyPath key, ValueReader values) {
    int flags = in.readByte();
    long modified = in.readNatural();
    long created = in.readNatural();
    boolean hasExpiration = (flags & HAS_EXPIRATION) != 0;
    long expiration = hasExpiration ? in.readSignedVarint() : 0;
    long ttl = hasExpiration ? in.readSignedVarint() : 0;
    boolean hasValue = (flags & HAS_VALUE) != 0;
    Value value = hasValue ? values.read(in) : Bytes.EMPTY;
    return new NodeView(
        key,
        hasValue,
        value,
        (flags & DIR) != 0,
        hasExpiration,
        expiration,
        ttl,
        List.of(),
        modified,
        created);
  }

  private static ClusterState readCluster(BinaryReader in, boolean withVersions) {
    Membership membership = MembershipCodec.read(in);
    TreeMap<MemberId, ClusterState.Attributes> published = new TreeMap<>();
    for (int left = in.readCount(ATTRIBUTES_BYTES_MIN); left > 0; left--) {
      MemberId id = new MemberId(in.readLong());
      String name = in.readText();
      List<String> clientUrls = in.readTexts();
      int version = withVersions ? in.readByte() : ClusterState.FIRST_RELEASE;
      published.put(id, new ClusterState.Attributes(name, clientUrls, version));
    }
    String version = in.readText();
    return new ClusterState(membership, published, version, withVersions ? in.readByte() : 1);
  }

  private static int readInt(BinaryReader in) {
    long number = in.readVarint();
    if (number < 0 || number > Integer.MAX_VALUE) {
      throw new MalformedData("a number is out of range: " + Long.toUnsignedString(number));
    }
    return (int) number;
  }

  private static int code(Action action) {
    return switch (action) {
      case GET -> throw new IllegalStateException("a read can't be stored as an event");
      case SET -> 1;
      case CREATE -> 2;
      case UPDATE -> 3;
      case COMPARE_AND_SWAP -> 4;
      case DELETE -> 5;
      case COMPARE_AND_DELETE -> 6;
      case EXPIRE -> 7;
      case COMPACTED -> 8;
      case COMPACTED_REMOVAL -> 9;
    };
  }

  private static Action action(int code) {
    return switch (code) {
      case 1 -> Action.SET;
      case 2 -> Action.CREATE;
      case 3 -> Action.UPDATE;
      case 4 -> Action.COMPARE_AND_SWAP;
      case 5 -> Action.DELETE;
      case 6 -> Action.COMPARE_AND_DELETE;
      case 7 -> Action.EXPIRE;
      case 8 -> Action.COMPACTED;
      case 9 -> Action.COMPACTED_REMOVAL;
      default -> throw new MalformedData("unknown action " + code);
    };
  }
}
