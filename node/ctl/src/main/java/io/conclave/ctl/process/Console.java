package io.conclave.ctl.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The standard streams and the environment of a command.
 *
 * @param out standard output; it is buffered, so a command that prints results over time must flush
 * @param variables the environment variables
 * @param name the name under which the program was started
 */
public record Console(
    InputStream in, PrintStream out, PrintStream err, Map<String, String> variables, Name name) {
  /** Maximum size of a value read from standard input. No key can hold that much. */
  private static final int INPUT_BYTES_MAX = 64 << 20;

  private static final int ANSWER_BYTES_MAX = 100;

  /** The names of the program, which select its defaults. */
  public enum Name {
    /** {@code conclavectl}, which uses v3 for a line that both APIs accept. */
    CONCLAVECTL,
    /** {@code bin/etcdctl}, which uses v2 for such a line. */
    ETCDCTL,
    /** The programs in {@code bin/etcd3}, which have the output of etcdctl 3.7. */
    ETCD_3
  }

  public Console(InputStream in, PrintStream out, PrintStream err, Map<String, String> variables) {
    this(in, out, err, variables, Name.CONCLAVECTL);
  }

  /** Returns this console under another name. {@link Name#ETCD_3} implies {@code ETCDCTL_API=3}. */
  public Console named(Name other) {
    Map<String, String> all = new HashMap<>(variables);
    if (other == Name.ETCD_3 && variable("ETCDCTL_API").isEmpty()) {
      all.put("ETCDCTL_API", "3");
    }
    return new Console(in, out, err, all, other);
  }

  /** Returns whether the program was started under its own name, and not under one of etcd's. */
  public boolean isOwnName() {
    return name == Name.CONCLAVECTL;
  }

  /** Returns whether the output is that of etcdctl 3.7. */
  public boolean isEtcd37() {
    return name == Name.ETCD_3;
  }

  /** Returns whether the variable, or else the name, asks for the behaviour of etcdctl 2. */
  public boolean prefersV2() {
    String version = variable("ETCDCTL_API");
    return version.isEmpty() ? name == Name.ETCDCTL : version.equals("2");
  }

  /** Returns an environment variable, or an empty string if it is not set. */
  public String variable(String variable) {
    return variables.getOrDefault(variable, "");
  }

  /** Writes raw bytes and a newline. Values are not always text. */
  public void line(Bytes bytes) {
    out.write(bytes.unsafeArray(), 0, bytes.length());
    out.write('\n');
  }

  /**
   * Reads the rest of standard input.
   *
   * @throws Failure if it cannot be read, or is longer than any value may be
   */
  public Bytes rest() throws Failure {
    try {
      Bytes bytes = Bytes.adopt(in.readNBytes(INPUT_BYTES_MAX + 1));
      if (bytes.length() > INPUT_BYTES_MAX) {
        throw Failure.error(Failure.REFUSED, "the value is longer than " + INPUT_BYTES_MAX);
      }
      return bytes;
    } catch (IOException broken) {
      throw Failure.error(Failure.REFUSED, "cannot read the value: " + broken.getMessage());
    }
  }

  /**
   * Reads a line of standard input, with its bytes as {@link Words} represents them.
   *
   * @return empty if the input ends before a newline
   */
  public Optional<String> nextLine() throws Failure {
    var line = new ByteArrayOutputStream();
    try {
      for (int next = in.read(); next != '\n'; next = in.read()) {
        if (next < 0) {
          return Optional.empty();
        }
        if (line.size() == INPUT_BYTES_MAX) {
          throw Failure.error(Failure.REFUSED, "a line is longer than " + INPUT_BYTES_MAX);
        }
        line.write(next);
      }
    } catch (IOException broken) {
      throw Failure.error(Failure.REFUSED, "cannot read the input: " + broken.getMessage());
    }
    return Optional.of(Words.of(Bytes.adopt(line.toByteArray())));
  }

  /**
   * Returns this console for a command whose standard output is a file, which no text may spoil.
   */
  public Console printingToStderr() {
    return new Console(in, err, err, variables, name);
  }

  /** Returns this console with an empty standard input. */
  public Console withoutInput() {
    return new Console(InputStream.nullInputStream(), out, err, variables, name);
  }

  /** Asks a question, and returns whether the answer is yes. */
  public boolean confirms(String question) throws IOException {
    out.print(question + " [y/N] ");
    out.flush();
    StringBuilder answer = new StringBuilder();
    int next = in.read();
    while (next >= 0 && next != '\n' && answer.length() < ANSWER_BYTES_MAX) {
      answer.append((char) next);
      next = in.read();
    }
    if (next != '\n' || System.console() == null) {
      out.println();
    }
    return List.of("y", "yes").contains(answer.toString().strip().toLowerCase(Locale.ROOT));
  }

  /** Prompts for one line of input without echoing it, and returns it stripped of whitespace. */
  public String secret(String prompt) throws Failure {
    out.print(prompt);
    out.flush();
    // Not java.io.Console, which echoes the input when the output is redirected to a file.
    boolean hidden = terminal("-echo");
    Thread restoring = new Thread(() -> terminal("echo"));
    if (hidden) {
      Runtime.getRuntime().addShutdownHook(restoring); // for a Ctrl-C at the prompt
    }
    try {
      var line = new ByteArrayOutputStream();
      for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
        line.write(next);
      }
      return line.toString(UTF_8).strip();
    } catch (IOException broken) {
      throw new Failure(Failure.REFUSED, "cannot read the password: " + broken.getMessage());
    } finally {
      if (hidden) {
        terminal("echo");
        Runtime.getRuntime().removeShutdownHook(restoring);
      }
      out.println();
    }
  }

  /** Sleeps. If interrupted, returns early with the interrupt flag set. */
  public static void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Sets terminal modes with {@code stty}. Returns false, without a message, if the input is not a
   * terminal.
   */
  public static boolean terminal(String... modes) {
    return succeeds(Stream.concat(Stream.of("stty"), Stream.of(modes)).toArray(String[]::new));
  }

  /** Runs a program, discards its output, and returns whether it exists and exits with 0. */
  public static boolean succeeds(String... words) {
    try {
      return new ProcessBuilder(words)
              .redirectInput(Redirect.INHERIT)
              .redirectOutput(Redirect.DISCARD)
              .redirectError(Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException none) {
      return false;
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
