package io.conclave.persistence.disk;

import io.conclave.keyspace.DiskLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Checks the free space of the file systems that hold the member's data. LevelDB writes through a
 * memory map, where a full disk raises a fatal signal (SIGBUS) instead of an error, so the space is
 * checked before each write. Thread-safe; one check costs a microsecond or two.
 */
public final class DiskReserve {
  /**
   * The free bytes or inodes of a file system that does not report them. The number is more than
   * any member needs, and far from an overflow.
   */
  public static final long UNKNOWN = 1L << 50;

  /** The inodes that a start needs, or a new segment of the journal beside a snapshot. */
  private static final int WORK_INODES = DiskLimit.RESERVED_INODES / 4;

  private final List<Disk> disks;
  private final long reserveBytes;

  interface Disk {
    long usableBytes() throws IOException;

    default long freeInodes() {
      return UNKNOWN;
    }
  }

  public DiskReserve(List<FileStore> stores, long reserveBytes) {
    this(reserveBytes, stores.stream().<Disk>map(store -> store::getUsableSpace).toList());
  }

  private DiskReserve(long reserveBytes, List<Disk> disks) {
    this.disks = disks;
    this.reserveBytes = reserveBytes;
  }

  /** Creates a reserve for the file system of {@code directory}, which must exist. */
  public static DiskReserve of(Path directory, long reserveBytes) throws IOException {
    return new DiskReserve(reserveBytes, disksOf(List.of(directory)));
  }

  /**
   * Creates a reserve for the data directory and for {@code other}, which may be on another disk
   * and is created if it is missing.
   */
  public static DiskReserve of(Path directory, Path other, long reserveBytes) {
    try {
      DurableFiles.createDirectories(other);
      return new DiskReserve(reserveBytes, disksOf(List.of(directory, other)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Disk> disksOf(List<Path> directories) throws IOException {
    Map<Long, Disk> byDevice = new LinkedHashMap<>();
    for (Path directory : directories) {
      var volume = new Volume(directory);
      byDevice.putIfAbsent(volume.device(), volume);
    }
    return List.copyOf(byDevice.values());
  }

  /**
   * Returns the usable bytes of the file system that holds a file, or {@link #UNKNOWN}.
   *
   * @throws NoSuchFileException if the file does not exist
   */
  public static long usableBytes(Path file) throws IOException {
    return new Volume(file).usableBytes();
  }

  /**
   * Returns the last quarter of this reserve, below which the journal takes no commands. The rest
   * is for emptying a full store. Snapshots and the values of accepted writes may use half of the
   * floor too, because only they let the journal shrink.
   */
  public DiskReserve floor() {
    return new DiskReserve(reserveBytes / 4, disks);
  }

  public long reserveBytes() {
    return reserveBytes;
  }

  /** Returns the usable bytes of the fullest file system, or 0 if one cannot be queried. */
  public long usableBytes() {
    long least = Long.MAX_VALUE;
    try {
      for (Disk disk : disks) {
        least = Math.min(least, disk.usableBytes());
      }
      return least;
    } catch (IOException e) {
      return 0;
    }
  }

  /** Returns the least free inodes of the file systems, or {@link #UNKNOWN}. */
  public long freeInodes() {
    return disks.stream().mapToLong(Disk::freeInodes).min().orElse(UNKNOWN);
  }

  /** Returns whether this many inodes suffice for the files of a start or of a new segment. */
  public static boolean allowWork(long freeInodes) {
    return freeInodes >= WORK_INODES;
  }

  /** Returns a directory that was deleted while in use, so that its disk cannot be queried. */
  public Optional<String> missingDirectory() {
    for (Disk disk : disks) {
      try {
        disk.usableBytes();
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
