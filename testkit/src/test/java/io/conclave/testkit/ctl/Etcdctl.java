package io.conclave.testkit.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.process.Console;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Runs conclavectl in this JVM, or the machine's etcdctl. Output has one character per byte. */
public final class Etcdctl {
  /** The exit status, standard output and standard error of a command. */
  public record Outcome(int status, String out, String err) {}

  /** A command of ours that runs on a thread. Interrupting the thread acts like a signal. */
  public static final class Running implements AutoCloseable {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final FutureTask<Integer> status;
    private final Thread thread;

    public Running(Map<String, String> variables, InputStream in, List<String> words) {
      var console =
          new Console(
              in, new PrintStream(out, false, UTF_8), new PrintStream(err, true, UTF_8), variables);
      status = new FutureTask<>(() -> Conclavectl.run(words, console));
      thread = Thread.ofPlatform().daemon().start(status);
    }

    public String out() {
      return out.toString(ISO_8859_1);
    }

    /** Waits until the output contains the text. */
    public void awaitOutput(String text) throws InterruptedException {
      long deadline = System.nanoTime() + ProcessCluster.PATIENCE.toNanos();
      for (boolean ended = false; !out().contains(text); Thread.sleep(5)) {
        assertFalse(ended, () -> "ended without printing " + text + ": " + out + err);
        assertTrue(System.nanoTime() < deadline, () -> "did not print " + text + ": " + out + err);
        ended = status.isDone();
      }
    }

    public Outcome awaitEnd() throws Exception {
      int exit = status.get(ProcessCluster.PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
      return new Outcome(exit, out(), err.toString(ISO_8859_1));
    }

    /** Interrupts the command and waits for its end. */
    public Outcome signal() throws Exception {
      thread.interrupt();
      return awaitEnd();
    }

    @Override
    public void close() {
      thread.interrupt();
    }
  }

  private Etcdctl() {}

  public static Outcome ours(Map<String, String> variables, String input, List<String> words)
      throws Exception {
    try (var running =
        new Running(variables, new ByteArrayInputStream(input.getBytes(ISO_8859_1)), words)) {
      return running.awaitEnd();
    }
  }

  public static Outcome real(Map<String, String> variables, String input, List<String> words)
      throws Exception {
    List<String> command = new ArrayList<>(List.of(Program.ETCDCTL.command()));
    command.addAll(words);
    var builder = TestProcess.builder(command);
    builder.environment().putAll(variables);
    Process process = builder.start();
    try {
      CompletableFuture<String> out = read(process.getInputStream());
      CompletableFuture<String> err = read(process.getErrorStream());
      try (OutputStream in = process.getOutputStream()) {
        in.write(input.getBytes(ISO_8859_1));
      } catch (IOException endedEarly) {
        // The command did not read its input. Its outcome shows why.
      }
      assertTrue(
          process.waitFor(ProcessCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS),
          "etcdctl did not end: " + words);
      return new Outcome(process.exitValue(), out.get(), err.get());
    } finally {
      process.destroyForcibly();
    }
  }

  private static CompletableFuture<String> read(InputStream in) {
    var text = new CompletableFuture<String>();
    Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try (in) {
                text.complete(new String(in.readAllBytes(), ISO_8859_1));
              } catch (IOException failed) {
                text.completeExceptionally(failed);
              }
            });
    return text;
  }
}
