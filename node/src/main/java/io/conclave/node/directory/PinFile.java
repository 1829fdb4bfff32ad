package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.Pins;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Stores the {@link Pins}, the identities of the peers that this member has seen, in a file of the
 * data directory: four bytes of CRC32C, then the encoded pins.
 */
public record PinFile(DataDirectory directory) {
  static final String FILE = "pins";

  /** Upper bound on the file's size, in bytes. It is enough for 256 pins. */
  private static final int BYTES_MAX = 1 << 16;

  /**
   * Loads the saved pins, of which there are none if the member has never met a peer.
   *
   * @throws StartRefused if the file is damaged, because a wiped peer would then go undetected
   */
  public Pins load() throws StartRefused {
    Path file = directory.member().resolve(FILE);
    try {
      if (Files.size(file) <= BYTES_MAX) {
        return decode(ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    } catch (NoSuchFileException e) {
      return Pins.NONE;
    } catch (IOException e) {
      throw StartRefused.because("cannot read %s: %s", file, StartRefused.reason(e));
    } catch (MalformedData e) {
      throw StartRefused.damaged(file);
    }
    throw StartRefused.damaged(file);
  }

  /** Saves the pins. Synchronized, because a save by a failed Raft subtree may still be running. */
  public synchronized void save(Pins pins) throws IOException {
    ByteBuffer body = pins.encode().asBuffer();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + body.remaining());
    content.putInt(crc(body.duplicate())).put(body);
    directory.replace(FILE, Bytes.adopt(content.array()));
  }

  private static Pins decode(ByteBuffer content) {
    if (content.remaining() < Integer.BYTES || content.getInt() != crc(content.duplicate())) {
      throw new MalformedData("the CRC does not match");
    }
    return Pins.decode(Bytes.copyOf(content));
  }

  private static int crc(ByteBuffer body) {
    var crc = new CRC32C();
    crc.update(body);
    return (int) crc.getValue();
  }
}
