package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.process.Console;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.RealEtcd;
import io.conclave.waiting.Deadline;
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

/** Runs conclavectl in this JVM, or the machine's etcdctl. */
public final class Etcdctl {
  /** The exit status, standard output and standard error of a command. */
  public record Outcome(int status, String out, String err) {}

  /** The exit status of a command, and both of its streams as a terminal shows them. */
  public record Printed(int status, String output) {}

  /** A command of ours that runs on a thread. Interrupting the thread acts like a signal. */
  public static final class Running implements AutoCloseable {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final FutureTask<Integer> status;
    private final Thread thread;

    public Running(Map<String, String> variables, InputStream in, List<String> words) {
      this(Console.Name.CONCLAVECTL, variables, in, words);
    }

    public Running(
        Console.Name name, Map<String, String> variables, InputStream in, List<String> words) {
      var console =
          new Console(
              in, new PrintStream(out, false, UTF_8), new PrintStream(err, true, UTF_8), variables);
      status = new FutureTask<>(() -> Conclavectl.run(words, console.named(name)));
      thread = Thread.ofPlatform().daemon().start(status);
    }

    public String out() {
      return out.toString(ISO_8859_1);
    }

    /** Waits until the output contains the text. */
    public void awaitOutput(String text) throws InterruptedException {
      var deadline = Deadline.after(ProcessCluster.PATIENCE);
      for (boolean ended = false; !out().contains(text); Thread.sleep(5)) {
        assertFalse(ended, () -> "ended without printing " + text + ": " + out + err);
        deadline.check(() -> "did not print " + text + ": " + out + err);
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

  /** Runs conclavectl on this thread, without input. */
  public static Printed printed(Map<String, String> variables, List<String> words) {
    var both = new ByteArrayOutputStream();
    var stream = new PrintStream(both, true, UTF_8);
    var console = new Console(InputStream.nullInputStream(), stream, stream, variables);
    return new Printed(Conclavectl.run(words, console), both.toString(UTF_8));
  }

  /** Returns all that conclavectl prints. It must exit with the status. */
  public static String expect(int status, String... words) {
    Printed printed = printed(Map.of(), List.of(words));
    assertEquals(status, printed.status(), printed::output);
    return printed.output();
  }

  /** Runs conclavectl on this thread. Input and output are in UTF-8. */
  public static Outcome withText(Map<String, String> variables, String input, List<String> words) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var console =
        new Console(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, true, UTF_8),
            variables);
    return new Outcome(Conclavectl.run(words, console), out.toString(UTF_8), err.toString(UTF_8));
  }

  /** Runs conclavectl. Input and output have one character per byte. */
  public static Outcome ours(Map<String, String> variables, String input, List<String> words)
      throws Exception {
    return ours(Console.Name.CONCLAVECTL, variables, input, words);
  }

  /** Runs our program under one of its names. */
  public static Outcome ours(
      Console.Name name, Map<String, String> variables, String input, List<String> words)
      throws Exception {
    try (var running =
        new Running(name, variables, new ByteArrayInputStream(input.getBytes(ISO_8859_1)), words)) {
      return running.awaitEnd();
    }
  }

  /** Runs etcdctl. Input and output have one character per byte. */
  public static Outcome real(Map<String, String> variables, String input, List<String> words)
      throws Exception {
    return real(RealEtcd.V3_4, variables, input, words);
  }

  public static Outcome real(
      RealEtcd release, Map<String, String> variables, String input, List<String> words)
      throws Exception {
    List<String> command = new ArrayList<>(List.of(release.etcdctl()));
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
        .start(() -> {
          try (in) {
            text.complete(new String(in.readAllBytes(), ISO_8859_1));
          } catch (IOException failed) {
            text.completeExceptionally(failed);
          }
        });
    return text;
  }
}
