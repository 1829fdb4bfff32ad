package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.base.Crc32c;
import io.conclave.base.MalformedData;
import io.conclave.member.peer.Lineage;
import io.conclave.member.peer.Pins;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.Conflict;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Stores the {@link Pins}, the identities of the peers that this member has seen, in a file of the
 * data directory: four bytes of CRC32C, then the encoded pins. The lineage, the ancestry and the
 * conflicts each have a file of that form, which earlier releases ignore.
 */
public record PinFile(DataDirectory directory) {
  /** Upper bound on the file's size, in bytes. It is enough for 256 pins. */
  private static final int BYTES_MAX = 1 << 16;

  /**
   * Loads the saved pins, of which there are none if the member has never met a peer.
   *
   * @throws StartRefused if the file is damaged, because a wiped peer would then go undetected
   */
  public Pins load() throws StartRefused {
    Path file = DataFile.PINS.in(directory.member());
    try {
      if (Files.size(file) <= BYTES_MAX) {
        return Pins.decode(read(file))
            .withLineage(load(DataFile.STARTS, Lineage::decode).orElse(Lineage.NONE))
            .withAncestry(load(DataFile.ANCESTRY, Ancestry::decode).orElse(List.of()))
            .withConflicts(loadConflicts());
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

  private List<Conflict> loadConflicts() {
    return Files.notExists(DataFile.CONFLICTS.in(directory.member()))
        ? List.of()
        : load(DataFile.CONFLICTS, Conflict::decode).orElse(List.of(Conflict.UNREADABLE));
  }

  /** Returns empty for a missing or damaged file, which the next save replaces. */
  private <T> Optional<T> load(DataFile name, Function<Bytes, T> decoder) {
    Path file = name.in(directory.member());
    try {
      return Files.size(file) <= BYTES_MAX
          ? Optional.of(decoder.apply(read(file)))
          : Optional.empty();
    } catch (IOException | MalformedData unknown) {
      return Optional.empty();
    }
  }

  /** Saves the pins. Synchronized, because a save by a failed Raft subtree may still be running. */
  public synchronized void save(Pins pins) throws IOException {
    write(DataFile.PINS, pins.encode());
    update(DataFile.STARTS, pins.lineage().encode());
    if (!pins.ancestry().isEmpty()) {
      update(DataFile.ANCESTRY, Ancestry.encode(pins.ancestry()));
    }
    if (!pins.conflicts().isEmpty()) {
      update(DataFile.CONFLICTS, Conflict.encode(pins.conflicts()));
    }
  }

  private void update(DataFile file, Bytes encoded) throws IOException {
    if (!load(file, encoded::equals).orElse(false)) {
      write(file, encoded);
    }
  }

  private void write(DataFile file, Bytes encoded) throws IOException {
    ByteBuffer body = encoded.asBuffer();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + body.remaining());
    content.putInt(Crc32c.of(body)).put(body);
    DurableFiles.write(file.in(directory.member()), Bytes.adopt(content.array()));
  }

  private static Bytes read(Path file) throws IOException {
    ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
    if (content.remaining() < Integer.BYTES || content.getInt() != Crc32c.of(content)) {
      throw new MalformedData("the CRC does not match");
    }
    return Bytes.copyOf(content);
  }
}
