package io.conclave.persistence;

import static io.conclave.base.Require.require;
import static java.nio.file.StandardOpenOption.WRITE;

import io.conclave.base.Bytes;
import io.conclave.raft.codec.EntryCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/** Writes one snapshot file from front to back, holding one block of the tree in memory. */
final class SnapshotWriter {
  /**
   * Checks for disk space before each piece of the tree is written. An exception aborts the save.
   */
  interface SpaceCheck {
    void require(long bytes) throws IOException;
  }

  private final FileChannel channel;
  private final SpaceCheck spaceCheck;
  private final CRC32C transferred = new CRC32C();
  private long ordinal;
  private long treeBytes;

  private SnapshotWriter(FileChannel channel, SpaceCheck spaceCheck) {
    this.channel = channel;
    this.spaceCheck = spaceCheck;
  }

  /**
   * Writes {@code handle} to a temporary file, syncs and verifies it, and renames it to {@code
   * target}. If the temporary file is deleted meanwhile, the save fails at the next piece, which
   * releases the tree.
   */
  static void save(Path target, SnapshotHandle handle, SpaceCheck spaceCheck) throws IOException {
    Path temporary = target.resolveSibling(target.getFileName() + SnapshotName.TEMPORARY);
    SpaceCheck checkNotDeleted =
        bytes -> {
          if (Files.notExists(temporary)) {
            throw new NoSuchFileException(temporary.toString());
          }
          spaceCheck.require(bytes);
        };
    try {
      write(temporary, handle, checkNotDeleted, true);
      SnapshotReader.verify(temporary);
      DurableFiles.replace(temporary, target);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /**
   * Writes {@code handle} to {@code file}.
   *
   * @param durable whether to sync; false for a file that is useless after a crash, because syncing
   *     it would delay the journal's own syncs
   */
  static void write(Path file, SnapshotHandle handle, SpaceCheck spaceCheck, boolean durable)
      throws IOException {
    try (FileChannel channel = DurableFiles.rewrite(file)) {
      new SnapshotWriter(channel, spaceCheck).write(handle);
      if (durable) {
        channel.force(true);
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private void write(SnapshotHandle handle) throws IOException {
    DurableFiles.writeFully(channel, SnapshotFile.magic());
    piece(SnapshotFile.META, EntryCodec.encode(handle.meta()).asBuffer());
    handle.tree().writeTo(this::add);
    piece(
        SnapshotFile.TREE_END,
        ByteBuffer.allocate(2 * Long.BYTES).putLong(ordinal).putLong(treeBytes).flip());
    long length = channel.position() - SnapshotFile.BEGIN;
    end(length, (int) transferred.getValue(), handle.owner());
  }

  /**
   * Completes a snapshot received from another member: appends the owner section and the manifest,
   * and syncs the file. Safe to repeat after an interrupted attempt.
   */
  static void finish(SnapshotReader.TransferablePart sent, SnapshotOwner owner) throws IOException {
    long end = SnapshotFile.BEGIN + sent.offer().sizeBytes();
    try (FileChannel channel = FileChannel.open(sent.path(), WRITE)) {
      channel.truncate(end).position(end);
      var writer = new SnapshotWriter(channel, bytes -> {});
      writer.ordinal = sent.pieces();
      writer.end(sent.offer().sizeBytes(), sent.offer().crc32c(), owner);
      channel.force(true);
    }
  }

  private void end(long length, int crc, SnapshotOwner owner) throws IOException {
    piece(SnapshotFile.OWNER, owner(owner));
    piece(
        SnapshotFile.MANIFEST,
        ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES)
            .putLong(SnapshotFile.BEGIN)
            .putLong(length)
            .putInt(crc)
            .flip());
  }

  private static ByteBuffer owner(SnapshotOwner owner) {
    Bytes hardState = EntryCodec.encode(owner.hardState());
    ByteBuffer buffer = ByteBuffer.allocate(Long.BYTES + 1 + hardState.length());
    buffer.putLong(owner.cut()).put((byte) (owner.installed() ? 1 : 0));
    hardState.writeTo(buffer);
    return buffer.flip();
  }

  /** Writes a block of the tree or a long value. Only a long value can need several pieces. */
  private void add(Bytes part) {
    treeBytes += part.length();
    try {
      for (int from = 0; from < part.length(); from += SnapshotFile.CONTENT_BYTES_MAX) {
        int to = Math.min(part.length(), from + SnapshotFile.CONTENT_BYTES_MAX);
        spaceCheck.require(to - from);
        piece(SnapshotFile.TREE, part.slice(from, to).asBuffer());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void piece(byte kind, ByteBuffer content) throws IOException {
    require(
        content.remaining() <= SnapshotFile.CONTENT_BYTES_MAX,
        "a snapshot piece of %d bytes is too large",
        content.remaining());
    ByteBuffer header =
        ByteBuffer.allocate(SnapshotFile.HEADER_BYTES)
            .put(kind)
            .putInt(content.remaining())
            .putInt(SnapshotFile.crc(ordinal++, kind, content))
            .flip();
    transferred.update(header.duplicate());
    transferred.update(content.duplicate());
    DurableFiles.writeFully(channel, header);
    DurableFiles.writeFully(channel, content);
  }
}
