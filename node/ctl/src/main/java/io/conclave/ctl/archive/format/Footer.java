package io.conclave.ctl.archive.format;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * The end of each file in the archive's own format. Its frame is the same in all versions, so that
 * a release can tell a newer file from a damaged one.
 *
 * <pre>
 * content   the name of the file as a text, then fields that depend on the kind of file
 * frame     length of the content:4, version:4, "CNCLVARC", CRC-32C of the footer up to here:4
 * </pre>
 *
 * @param offset the number of bytes in the file before the footer
 */
public record Footer(long offset, BinaryReader fields) {
  private static final int VERSION = 1;
  private static final long MAGIC = 0x434e_434c_5641_5243L;
  private static final int FRAME_BYTES = 20;
  private static final int CONTENT_BYTES_MAX = 32 << 20;

  static Bytes encode(FileName name, Consumer<BinaryWriter> fields) {
    var content = new BinaryWriter(256).writeText(name.text());
    fields.accept(content);
    int length = content.length();
    ByteBuffer all = ByteBuffer.allocate(length + FRAME_BYTES);
    all.put(content.finish().asBuffer()).putInt(length).putInt(VERSION).putLong(MAGIC);
    return Bytes.adopt(all.putInt(Crc32c.of(all.slice(0, all.position()))).array());
  }

  static Footer read(Path file, FileChannel channel) throws IOException {
    long size = channel.size();
    ByteBuffer frame = bytesAt(file, channel, size - FRAME_BYTES, FRAME_BYTES).asBuffer();
    int length = frame.getInt();
    int version = frame.getInt();
    if (frame.getLong() != MAGIC || length < 0 || length > CONTENT_BYTES_MAX) {
      throw DamagedArchive.altered(file, "it does not end with a footer");
    }
    long offset = size - FRAME_BYTES - length;
    Bytes checked = bytesAt(file, channel, offset, length + FRAME_BYTES - Integer.BYTES);
    if (Crc32c.of(checked.asBuffer()) != frame.getInt()) {
      throw DamagedArchive.altered(file, "its footer does not match its checksum");
    }
    if (version != VERSION) {
      throw new IOException(
          "%s has format version %d, but this release reads version %d: use a newer conclavectl"
              .formatted(file, version, VERSION));
    }
    var fields = new BinaryReader(checked.slice(0, length));
    if (!file.getFileName().toString().equals(fields.readText())) {
      throw DamagedArchive.altered(file, "it was written under another name");
    }
    return new Footer(offset, fields);
  }

  static Bytes bytesAt(Path file, FileChannel channel, long offset, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (offset < 0 || channel.read(bytes, offset + bytes.position()) < 0) {
        throw DamagedArchive.altered(file, "it is truncated");
      }
    }
    return Bytes.adopt(bytes.array());
  }
}
