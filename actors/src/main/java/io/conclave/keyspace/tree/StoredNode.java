package io.conclave.keyspace.tree;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.Revisions;

/**
 * A node as it is written to or read from a snapshot. Nodes are listed depth first, with children
 * ordered by name, so depth and name suffice to place them. The root is not listed.
 *
 * @param depth number of components of the path, at least 1
 * @param name the last component
 * @param content the value; empty for a directory
 * @param deadline milliseconds of cluster time; 0 unless {@code expires}
 * @param revisions the v3 revisions; meaningless for a directory
 * @param lease the id of the key's lease, or 0 for none
 */
public record StoredNode(
    int depth,
    Bytes name,
    Kind kind,
    Value content,
    long createdIndex,
    long modifiedIndex,
    boolean expires,
    long deadline,
    Revisions revisions,
    long lease) {
  /** The type of a stored node. */
  public enum Kind {
    FILE,
    DIRECTORY,

    /** A directory that v3 created implicitly, and that is removed with its last key. */
    LOOSE_DIRECTORY,

    /**
     * The v3 key with the same path as the preceding directory. It is stored as that directory's
     * first child, under the directory's name.
     */
    OWN_KEY
  }

  public StoredNode {
    require(depth >= 1, "invalid depth %d of a stored node", depth);
    require(
        createdIndex >= 0 && createdIndex <= modifiedIndex,
        "invalid node indexes: created at %d, modified at %d",
        createdIndex,
        modifiedIndex);
    require(!expires || deadline != Deadline.NEVER, "an expiring node has no deadline");
  }

  /** Creates a plain v2 node, without a lease or separate revisions. */
  public StoredNode(
      int depth,
      Bytes name,
      boolean directory,
      Value value,
      long createdIndex,
      long modifiedIndex,
      boolean expires,
      long deadline) {
    this(
        depth,
        name,
        directory ? Kind.DIRECTORY : Kind.FILE,
        value,
        createdIndex,
        modifiedIndex,
        expires,
        deadline,
        new Revisions(createdIndex, modifiedIndex, 1),
        0);
  }

  public static StoredNode of(int depth, Node node) {
    Kind kind =
        switch (node) {
          case FileNode file -> Kind.FILE;
          case Directory directory when directory.isLoose() -> Kind.LOOSE_DIRECTORY;
          case Directory directory -> Kind.DIRECTORY;
        };
    return of(depth, node, kind);
  }

  static StoredNode of(int depth, Node node, Kind kind) {
    return new StoredNode(
        depth,
        Bytes.adopt(node.name()),
        kind,
        node.content(),
        node.createdIndex(),
        node.modifiedIndex(),
        node.expires(),
        node.expires() ? node.deadline() : 0,
        node instanceof FileNode file
            ? file.revisions()
            : new Revisions(node.createdIndex(), node.modifiedIndex(), 1),
        node instanceof FileNode file ? file.lease() : 0);
  }

  public StoredNode withLease(long given) {
    return new StoredNode(
        depth,
        name,
        kind,
        content,
        createdIndex,
        modifiedIndex,
        expires,
        deadline,
        revisions,
        given);
  }

  /** Returns the bytes of {@link #content}, which may read the disk. */
  public Bytes value() {
    return content.read();
  }

  public boolean directory() {
    return kind == Kind.DIRECTORY || kind == Kind.LOOSE_DIRECTORY;
  }

  /** Whether v2 can address this node, provided that it can address its parent. */
  public boolean hasV2Name() {
    return kind != Kind.OWN_KEY && FlatKey.isV2Name(name.unsafeArray());
  }

  /** Whether the revisions can be derived from the indexes. */
  public boolean isPlain() {
    return revisions.areIndexes(createdIndex, modifiedIndex);
  }

  public long deadlineOrNever() {
    return expires ? deadline : Deadline.NEVER;
  }

  /** Returns this node for a cluster whose time begins at {@code clusterTime} of this one. */
  public StoredNode withTimeFrom(long clusterTime) {
    return with(content, expires, expires ? deadline - clusterTime : 0);
  }

  public StoredNode withoutTtl() {
    return with(content, false, 0);
  }

  public StoredNode withoutValue() {
    return with(Bytes.EMPTY, expires, deadline);
  }

  /** Returns this node with a TTL that has run out. */
  public StoredNode expired() {
    return with(content, true, 0);
  }

  private StoredNode with(Value value, boolean hasTtl, long expiry) {
    return new StoredNode(
        depth, name, kind, value, createdIndex, modifiedIndex, hasTtl, expiry, revisions, lease);
  }

  /** Returns a file with the indexes and the TTL of this node, and all else of {@code v3Key}. */
  public FileNode fileLike(FileNode v3Key) {
    return FileNode.of(
        name.unsafeArray(),
        v3Key.content(),
        createdIndex,
        modifiedIndex,
        v3Key.hasLease() ? Deadline.NEVER : deadlineOrNever(),
        v3Key.revisions(),
        v3Key.lease());
  }

  public FileNode file() {
    return FileNode.of(
        name.unsafeArray(),
        content,
        createdIndex,
        modifiedIndex,
        deadlineOrNever(),
        revisions,
        lease);
  }
}
