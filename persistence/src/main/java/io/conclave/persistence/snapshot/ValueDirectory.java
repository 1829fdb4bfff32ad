package io.conclave.persistence.snapshot;

import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DiskReserve;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.persistence.values.ValueDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The directory {@code values} of a data directory. It is created with its first file. */
public class ValueDirectory implements ValueDisk {
  private static final Pattern NAME = Pattern.compile("([0-9a-f]{16})\\.values");

  private final Path directory;
  private final DiskReserve reserve;

  ValueDirectory(Path directory, DiskReserve reserve) {
    this.directory = directory;
    this.reserve = reserve;
  }

  /** Returns the directory that belongs to a directory of snapshots. */
  public static ValueDirectory beside(Path snapshots, DiskReserve reserve) {
    return new ValueDirectory(snapshots.resolveSibling(DataFile.VALUES.fileName), reserve);
  }

  /** Returns a disk whose only file, with the number 0, is {@code file}. */
  static ValueDirectory ofOneFile(Path file) {
    return new ValueDirectory(file, new DiskReserve(List.of(), 0)) {
      @Override
      public List<Long> numbers() {
        return List.of(0L);
      }

      @Override
      Path path(long number) {
        return file;
      }
    };
  }

  Path path(long number) {
    return directory.resolve("%016x.values".formatted(number));
  }

  @Override
  public List<Long> numbers() throws IOException {
    return DurableFiles.list(directory).stream()
        .map(file -> NAME.matcher(file.getFileName().toString()))
        .filter(Matcher::matches)
        .map(name -> Long.parseLong(name.group(1), 16))
        .toList();
  }

  @Override
  public File open(long number) throws IOException {
    return SharedFile.forReading(path(number));
  }

  @Override
  public File create(long number) throws IOException {
    DurableFiles.createDirectories(directory);
    return SharedFile.create(path(number));
  }

  @Override
  public void delete(long number) throws IOException {
    Files.deleteIfExists(path(number));
  }

  @Override
  public void syncDirectory() throws IOException {
    DurableFiles.forceDirectory(directory);
  }

  @Override
  public String name(long number) {
    return path(number).toString();
  }

  @Override
  public long spareBytes() {
    return reserve.usableBytes() - reserve.reserveBytes();
  }
}
