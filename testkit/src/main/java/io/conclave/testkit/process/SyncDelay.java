package io.conclave.testkit.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Delays the syncs of one server, and none of its other system calls. The server must be started
 * {@linkplain LaunchCommand#under under} the {@link #runner}, which is {@code delay_syncs.c}.
 */
public final class SyncDelay {
  /** The delay of a hung disk. */
  public static final Duration FOREVER = Duration.ofMillis(Integer.MAX_VALUE);

  private static final String SOURCE = "testkit/src/main/native/delay_syncs.c";
  private static final VarHandle FIELD =
      MethodHandles.byteBufferViewVarHandle(int[].class, ByteOrder.nativeOrder());
  private static final int DELAY_OFFSET = 0;
  private static final int WAITING_OFFSET = 4;
  private static final int CONTROL_BYTES = 8;
  private static final int POLL_MILLIS = 5;

  private final List<String> runner;
  private final ByteBuffer control;

  /** This machine cannot delay syncs. */
  public static final class Unavailable extends IOException {
    private static final long serialVersionUID = 1L;

    private Unavailable(IOException cause) {
      super(
          "Syncs cannot be delayed here. That needs Linux 5.5 or newer with seccomp, and a C"
              + " compiler named cc. "
              + cause.getMessage(),
          cause);
    }
  }

  private SyncDelay(Path program, Path file) throws IOException {
    runner = List.of(program.toString(), file.toString());
    Files.write(file, new byte[CONTROL_BYTES]);
    try (var channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      control = channel.map(FileChannel.MapMode.READ_WRITE, 0, CONTROL_BYTES);
    }
  }

  /**
   * Compiles and tries the runner, and returns a delay of zero for each server.
   *
   * @throws Unavailable if the runner cannot be compiled or does not work
   */
  public static List<SyncDelay> prepare(int servers, Path home)
      throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(home.toAbsolutePath(), "sync-delays");
    Path program = directory.resolve("delay_syncs");
    List<SyncDelay> delays = new ArrayList<>();
    for (int server = 0; server < servers; server++) {
      delays.add(new SyncDelay(program, directory.resolve("control" + server)));
    }
    try {
      run(
          List.of("cc", "-o", program.toString()),
          LaunchCommand.projectRoot().resolve(SOURCE).toString());
      run(delays.getFirst().runner, "sync", program.toString());
    } catch (IOException e) {
      throw new Unavailable(e);
    }
    return List.copyOf(delays);
  }

  private static void run(List<String> command, String... arguments)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(Stream.concat(command.stream(), Stream.of(arguments)).toList())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException(command.getFirst() + " failed: " + output.strip());
    }
  }

  /** Returns the words that precede the server's command. The server keeps their process id. */
  public List<String> runner() {
    return runner;
  }

  /** Sets how long each sync waits before it begins, including those that wait already. */
  public void set(Duration delay) {
    FIELD.setVolatile(control, DELAY_OFFSET, Math.toIntExact(delay.toMillis()));
  }

  /** Waits until a sync is being delayed. Returns false if none was within the timeout. */
  public boolean awaitDelayedSync(Duration timeout) throws InterruptedException {
    long begun = System.nanoTime();
    while ((int) FIELD.getVolatile(control, WAITING_OFFSET) == 0) {
      if (System.nanoTime() - begun > timeout.toNanos()) {
        return false;
      }
      Thread.sleep(POLL_MILLIS);
    }
    return true;
  }
}
