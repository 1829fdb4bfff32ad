package io.conclave.testkit.process;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The resources that a server process has used, as Linux reports them. A figure is NaN on a system
 * that does not report it.
 *
 * @param writtenBytes bytes that the process has caused to be written to storage
 */
public record ServerUsage(
    double processorSeconds,
    double writtenBytes,
    double residentBytes,
    double anonymousBytes,
    double peakBytes) {
  private static final int KIB = 1024;

  public static ServerUsage of(long pid) throws IOException {
    Path process = Path.of("/proc", Long.toString(pid));
    Path status = process.resolve("status");
    return new ServerUsage(
        ProcessHandle.of(pid)
            .flatMap(handle -> handle.info().totalCpuDuration())
            .map(time -> time.toNanos() / 1e9)
            .orElse(Double.NaN),
        field(process.resolve("io"), "write_bytes:"),
        field(status, "VmRSS:") * KIB,
        field(status, "RssAnon:") * KIB,
        field(status, "VmHWM:") * KIB);
  }

  private static double field(Path file, String name) throws IOException {
    List<String> lines = Files.isReadable(file) ? Files.readAllLines(file) : List.of();
    return lines.stream()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.split("\\s+")[1]))
        .findFirst()
        .orElse(Double.NaN);
  }

  /** Returns the size of all files below a directory, in which a server may be deleting some. */
  public static long diskBytes(Path directory) throws IOException {
    AtomicLong bytes = new AtomicLong();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            bytes.addAndGet(attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            if (failure instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }
        });
    return bytes.get();
  }
}
