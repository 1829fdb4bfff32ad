package io.conclave.member.agreement;

import io.conclave.base.BinaryWriter;
import io.conclave.base.Sha256;
import io.conclave.base.Value;
import io.conclave.keyspace.AuthCodec;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.tree.StoredNode;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Iterator;

/**
 * Hashes the store index, the keys, the leases, the quotas, and the users and roles of a tree.
 *
 * <p>The histories, the statistics and all times are left out, because they may depend on a
 * member's settings or on the release that wrote its snapshot. A large value counts with its
 * recorded checksum, so no value file is read, and a damaged one does not change the hash.
 *
 * <p>Members of different releases compare this hash, so it may change only with a new command
 * version.
 */
public final class StateHash {
  private static final int LARGE_VALUE_BYTES_MIN = 1 << 10;
  private static final int BLOCK_BYTES = 16 << 10;

  private StateHash() {}

  /** Returns the first 64 bits of a SHA-256. It visits every key. */
  public static long of(KeySpace tree) {
    MessageDigest digest = Sha256.newDigest();
    BinaryWriter out = newBlock().writeVarint(tree.index());
    AuthCodec.write(out, tree.auth());
    for (PrefixQuota quota : tree.quotas().list()) {
      out = digestIfFull(out.writeBytes(quota.prefix()).writeVarint(quota.limitBytes()), digest);
    }
    out.writeVarint(tree.leaseCount());
    for (Lease lease : tree.allLeases()) {
      out = digestIfFull(out.writeLong(lease.id()).writeVarint(lease.seconds()), digest);
    }
    for (Iterator<StoredNode> nodes = tree.storedNodes(); nodes.hasNext(); ) {
      write(out, nodes.next());
      out = digestIfFull(out, digest);
    }
    return ByteBuffer.wrap(digest.digest(out.finish().unsafeArray())).getLong();
  }

  private static void write(BinaryWriter out, StoredNode node) {
    out.writeVarint(node.depth()).writeBytes(node.name());
    out.writeBoolean(node.directory()).writeBoolean(node.expires());
    if (node.directory()) {
      return;
    }
    out.writeVarint(node.createdIndex()).writeVarint(node.modifiedIndex());
    out.writeVarint(node.revisions().created()).writeVarint(node.revisions().modified());
    out.writeVarint(node.revisions().version()).writeLong(node.lease());
    Value value = node.content();
    if (value.length() < LARGE_VALUE_BYTES_MIN) {
      out.writeBytes(value.read());
    } else {
      out.writeVarint(value.length());
      out.writeLong(value.checksum());
    }
  }

  private static BinaryWriter digestIfFull(BinaryWriter block, MessageDigest digest) {
    if (block.length() < BLOCK_BYTES) {
      return block;
    }
    digest.update(block.finish().unsafeArray());
    return newBlock();
  }

  private static BinaryWriter newBlock() {
    return new BinaryWriter(BLOCK_BYTES + 2 * LARGE_VALUE_BYTES_MIN);
  }
}
