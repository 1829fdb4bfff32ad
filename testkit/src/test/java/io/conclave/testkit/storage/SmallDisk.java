package io.conclave.testkit.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.opentest4j.TestAbortedException;

/**
 * A file system in memory, small enough to be filled, or one in a file, which can fail. Only root
 * may have one.
 */
final class SmallDisk {
  private static final int PIECE_BYTES = 256 << 10;
  private static final int COMMAND_SECONDS = 60;

  private final Path directory;

  private SmallDisk(Path directory) {
    this.directory = directory;
  }

  /**
   * Mounts it.
   *
   * @param directory made here
   * @throws TestAbortedException where this is not allowed, with the reason
   */
  static SmallDisk mount(Path directory, int mebibytes) throws IOException, InterruptedException {
    Files.createDirectories(directory);
    String refusal =
        run("mount", "-t", "tmpfs", "-o", "size=" + mebibytes + "m", "tmpfs", directory.toString());
    if (!refusal.isEmpty()) {
      throw new TestAbortedException(
          "needs the right to mount a file system; run it as root: " + refusal);
    }
    return new SmallDisk(directory);
  }

  /**
   * Mounts an ext4 file system in a file.
   *
   * @param image made here if it is not there
   * @param directory made here
   * @throws TestAbortedException where this is not allowed, with the reason
   */
  static SmallDisk mountImage(Path image, Path directory, int mebibytes)
      throws IOException, InterruptedException {
    Files.createDirectories(directory);
    String refusal =
        Files.exists(image) ? "" : run("mkfs.ext4", "-q", image.toString(), mebibytes + "m");
    if (refusal.isEmpty()) {
      refusal = run("mount", "-o", "loop", image.toString(), directory.toString());
    }
    if (!refusal.isEmpty()) {
      throw new TestAbortedException(
          "needs the right to mount a file system; run it as root: " + refusal);
    }
    return new SmallDisk(directory);
  }

  /**
   * Aborts the file system, as the kernel does after an ext4 error: open files can't be written any
   * more.
   */
  void fail() throws IOException, InterruptedException {
    require("mount", "-o", "remount,abort", directory.toString());
  }

  /** Takes all space but about {@code leaveBytes}, as another process would. */
  void fill(long leaveBytes) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocate(PIECE_BYTES);
    try (FileChannel file =
        FileChannel.open(fill(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (usableBytes() > leaveBytes) {
        zeros.clear().limit((int) Math.min(PIECE_BYTES, usableBytes() - leaveBytes));
        while (zeros.hasRemaining()) {
          file.write(zeros);
        }
      }
    } catch (IOException e) {
      if (leaveBytes > 0 || usableBytes() > 0) {
        throw e; // otherwise another writer took the last bytes
      }
    }
  }

  /** Gives back what {@link #fill} took. */
  void free() throws IOException {
    Files.deleteIfExists(fill());
  }

  /** Possible while no file is open for writing. */
  void makeReadOnly() throws IOException, InterruptedException {
    require("mount", "-o", "remount,ro", directory.toString());
  }

  long usableBytes() throws IOException {
    return Files.getFileStore(directory).getUsableSpace();
  }

  /** Unmounts the file system. Its content is lost, unless it is in an image. */
  void unmount() throws IOException, InterruptedException {
    require("umount", directory.toString());
  }

  private Path fill() {
    return directory.resolve("fill");
  }

  private static void require(String... command) throws IOException, InterruptedException {
    String refusal = run(command);
    if (!refusal.isEmpty()) {
      throw new IOException(refusal);
    }
  }

  /** Runs a command and returns its error output; empty if it succeeded. */
  private static String run(String... command) throws IOException, InterruptedException {
    List<String> words = Arrays.asList(command);
    Process process;
    try {
      process = new ProcessBuilder(words).redirectErrorStream(true).start();
    } catch (IOException e) {
      return e.getMessage();
    }
    String output = new String(process.getInputStream().readAllBytes());
    if (!process.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      return words + " does not end";
    }
    return process.exitValue() == 0 ? "" : words + " failed: " + output.strip();
  }
}
