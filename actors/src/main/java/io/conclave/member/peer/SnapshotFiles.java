package io.conclave.member.peer;

import io.conclave.base.Bytes;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.SnapshotMeta;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Access to snapshot files for transfers: the saved ones that peers fetch, and the one that this
 * member is fetching. Methods that throw {@code IOException} may block. Thread-safe.
 */
public interface SnapshotFiles {
  /** Returns the offer for a saved snapshot; empty if its file is gone. */
  Optional<SnapshotOffer> offer(SnapshotMeta saved) throws IOException;

  /**
   * Reads from the transferable part of a snapshot's file.
   *
   * @param length number of bytes to read; fewer are returned at the end
   * @return empty if the snapshot does not exist, or {@code offset} is outside it
   */
  Optional<Bytes> read(LogPosition snapshot, long offset, int length) throws IOException;

  /**
   * Returns the size of a snapshot that peers are reading, if it is known. Only displays use it.
   */
  OptionalLong servedBytes(LogPosition snapshot);

  /**
   * Whether this member may need the offered snapshot: it has none that is as new, and no snapshot
   * received earlier is waiting to be installed, with its tree in memory.
   */
  boolean wants(SnapshotOffer offer) throws IOException;

  /**
   * Resumes the unfinished file of exactly this offer (position, size and checksum), or starts a
   * new one and deletes any other unfinished file.
   */
  Incoming open(SnapshotOffer offer) throws IOException;

  /**
   * Returns the tree of a snapshot that was received and verified. It stays in memory until {@link
   * #discard}. Never blocks.
   *
   * @throws TreeNotLoaded if there was no room for it
   */
  KeySpace receivedTree(SnapshotMeta meta);

  /**
   * Frees the tree of a received snapshot, and deletes its file unless the journal refers to it. In
   * that case it deletes the data that the snapshot has replaced.
   */
  void discard(SnapshotMeta arrived) throws IOException;

  /** Returns the store of the entries that follow the snapshots that peers fetch. */
  BacklogStore backlog();

  /** The file of a snapshot that is being received. */
  interface Incoming {
    /** Number of bytes received so far. A resumed file may have lost the last ones. */
    long length();

    void append(Bytes chunk) throws IOException;

    /**
     * Makes the file durable and checks its size and checksum and that it can be loaded. A file
     * that fails the check is deleted.
     *
     * @return whether it passed the check
     */
    boolean finish() throws IOException;

    /** Closes the file but keeps it, so that the transfer can be resumed. */
    void close() throws IOException;
  }
}
