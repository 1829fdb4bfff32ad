package io.conclave.persistence.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Checks the free space of the file systems that hold the member's data. LevelDB writes through a
 * memory map, where a full disk raises a fatal signal (SIGBUS) instead of an error, so the space is
 * checked before each write. Thread-safe; one check costs a microsecond or two.
 */
public final class DiskReserve {
  private final List<FileStore> stores;
  private final long reserveBytes;

  public DiskReserve(List<FileStore> stores, long reserveBytes) {
    this.stores = stores.stream().distinct().toList();
    this.reserveBytes = reserveBytes;
  }

  /** Creates a reserve for the file system of {@code directory}, which must exist. */
  public static DiskReserve of(Path directory, long reserveBytes) throws IOException {
    return new DiskReserve(List.of(Files.getFileStore(directory)), reserveBytes);
  }

  /**
   * Creates a reserve for the data directory and for {@code other}, which may be on another disk
   * and is created if it is missing.
   */
  public static DiskReserve of(Path directory, Path other, long reserveBytes) {
    try {
      DurableFiles.createDirectories(other);
      return new DiskReserve(
          List.of(Files.getFileStore(directory), Files.getFileStore(other)), reserveBytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the last quarter of this reserve, below which the journal takes no commands. The rest
   * is for emptying a full store. Snapshots and the values of accepted writes may use half of the
   * floor too, because only they let the journal shrink.
   */
  public DiskReserve floor() {
    return new DiskReserve(stores, reserveBytes / 4);
  }

  public long reserveBytes() {
    return reserveBytes;
  }

  /** Returns the usable bytes of the fullest file system, or 0 if one cannot be queried. */
  public long usableBytes() {
    long least = Long.MAX_VALUE;
    try {
      for (FileStore store : stores) {
        least = Math.min(least, store.getUsableSpace());
      }
      return least;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns a directory that was deleted while in use, so that its disk cannot be queried. */
  public Optional<String> missingDirectory() {
    for (FileStore store : stores) {
      try {
        store.getUsableSpace();
      } catch (NoSuchFileException gone) {
        return Optional.of(gone.getFile());
      } catch (IOException unknown) {
        // Other errors may be temporary.
      }
    }
    return Optional.empty();
  }

  /** Returns true while free space is below the reserve, so that new writes must be refused. */
  public boolean isLow() {
    return usableBytes() < reserveBytes;
  }

  /** Returns true if {@code bytes} can be written now, even if that uses part of the reserve. */
  public boolean fits(long bytes) {
    return usableBytes() >= bytes;
  }
}
