package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.GrowthMargin;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.key.PrefixQuotas;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.tree.Directory;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.keyspace.tree.PrefixChildren;
import io.conclave.keyspace.tree.TreeEdit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether one write fits the quotas, by trying it on a scratch version of the tree. The
 * sizes come from the totals of directories, so the work depends on the write and not on the
 * prefix.
 *
 * <p>A write is refused if it leaves a prefix above its limit and grows it. Growth ignores the
 * <em>metadata</em> of keys, because revisions get longer by themselves, and a value of the same
 * length must always fit. A write that creates nothing in the prefix may also use the {@link
 * GrowthMargin}. Log entries are applied again at each start, so these rules and the sizes in
 * {@link HeapBytes} may change only with a new command version.
 */
final class QuotaCheck {
  private final PrefixQuotas quotas;
  private final Directory before;
  private final long revision;
  private final int version;
  private final TreeEdit tree;
  private final Set<Bytes> written = new HashSet<>();
  private final List<KeyRange> deleted = new ArrayList<>();

  /** Holds the quotas that the write touches, each with the bytes of metadata that it gains. */
  private final Map<PrefixQuota, Long> addedMetadata = new LinkedHashMap<>();

  /** The quotas in whose prefixes the write creates a key or a directory. */
  private final Set<PrefixQuota> extended = new HashSet<>();

  private final List<PrefixQuota> inMargin = new ArrayList<>();

  QuotaCheck(PrefixQuotas quotas, Directory before, long revision, int version) {
    this.version = version;
    this.quotas = quotas;
    this.before = before;
    this.revision = revision;
    this.tree = new TreeEdit(before);
  }

  /** Returns the size that counts against a quota, which is the live size that {@code du} shows. */
  static long usedBytes(Directory root, PrefixQuota quota) {
    return new PrefixChildren(quota.prefix(), KeyRanges.ALL).total(root).bytes();
  }

  /** Adds a v3 operation. Of a transaction, it adds the branches that {@code decisions} select. */
  void add(KeyOperation operation, Iterator<Boolean> decisions) {
    switch (operation) {
      case KeyOperation.Range range -> {}
      case KeyOperation.DeleteRange delete -> deleted.add(delete.keys());
      case KeyOperation.Put put -> {
        FileNode kept = put.keepsValue() ? tree.root().keyOrNull(put.key()) : null;
        addKey(put.key(), kept == null ? put.value() : kept.content(), Deadline.NEVER, put.lease());
      }
      case KeyOperation.Txn txn ->
          (decisions.next() ? txn.success() : txn.failure()).forEach(each -> add(each, decisions));
    }
  }

  /** Adds the write of a key. An existing key keeps its deadline, so that a TTL is no growth. */
  void addKey(Bytes key, Value value, long deadline, long lease) {
    List<PrefixQuota> covering = quotas.covering(key);
    if (covering.isEmpty()) {
      return;
    }
    FileNode old = tree.root().keyOrNull(key);
    byte[] name = FlatKey.name(key);
    FileNode file =
        old == null
            ? FileNode.of(
                name, value, revision, revision, deadline, Revisions.first(revision), lease)
            : FileNode.of(
                name,
                value,
                old.createdIndex(),
                revision,
                old.deadline(),
                old.revisions().next(revision),
                lease);
    tree.putKey(key, file, revision);
    written.add(key);
    if (old == null) {
      extended.addAll(covering);
    }
    long added = metadataBytes(key, file) - (old == null ? 0 : metadataBytes(key, old));
    covering.forEach(quota -> addedMetadata.merge(quota, added, Long::sum));
  }

  /** Adds the creation of a v2 directory. */
  void addDirectory(KeyPath path, long deadline) {
    tree.put(path, Directory.empty(path.name().unsafeArray(), revision, deadline), revision);
    quotas.covering(path.bytes()).forEach(quota -> addedMetadata.putIfAbsent(quota, 0L));
    extended.addAll(quotas.covering(path.bytes()));
  }

  /** Returns the first quota that the write does not fit. */
  Optional<PrefixQuota> exceeded() {
    return addedMetadata.keySet().stream()
        .filter(quota -> !fits(quota) && !takeMargin(quota))
        .findFirst();
  }

  /** Returns the new states of the quotas whose margins the write uses, if none is exceeded. */
  List<PrefixQuota> usedMargins() {
    return inMargin;
  }

  private boolean takeMargin(PrefixQuota quota) {
    long used = usedBytes(before, quota);
    long result = usedBytes(tree.root(), quota);
    long start = quota.marginStart(used);
    GrowthMargin margin =
        version >= CommandVersion.POD_MARGIN.number
            ? GrowthMargin.of(written.stream())
            : GrowthMargin.SMALL;
    boolean fits =
        version >= CommandVersion.QUOTA_MARGIN.number
            && !extended.contains(quota)
            && margin.admits(start, result - used, result);
    if (fits) {
      inMargin.add(quota.withMarginFrom(start));
    }
    return fits;
  }

  /** Tries only as many of the deletes as are needed to make room for the puts. */
  private boolean fits(PrefixQuota quota) {
    if (usedBytes(tree.root(), quota) <= quota.limitBytes()) {
      return true;
    }
    long sameSize = usedBytes(before, quota) + addedMetadata.getOrDefault(quota, 0L);
    var rest = new TreeEdit(tree.root());
    for (KeyRange range : KeyRanges.of(deleted).within(KeyRange.withPrefix(quota.prefix()))) {
      var walk = new FlatWalk(tree.root(), range);
      while (!isWithin(rest.root(), quota, sameSize) && walk.next()) {
        if (!written.contains(walk.key())) {
          rest.removeKey(walk.key());
          sameSize -= metadataBytes(walk.key(), walk.file());
        }
      }
    }
    return isWithin(rest.root(), quota, sameSize);
  }

  private static boolean isWithin(Directory root, PrefixQuota quota, long sameSize) {
    return usedBytes(root, quota) <= Math.max(quota.limitBytes(), sameSize);
  }

  /** Returns what a key takes beyond its name, its value and the size of an empty file. */
  private static long metadataBytes(Bytes key, FileNode file) {
    return file.dataBytes() - FlatKey.name(key).length - file.valueLength() - HeapBytes.ofFile(0);
  }
}
