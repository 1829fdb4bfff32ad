package io.conclave.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.process.Console;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/** Runs conclavectl in this JVM, and checks what it prints. */
public final class CtlOutput {
  private CtlOutput() {}

  public static String run(int status, String... words) {
    return run(status, List.of(words));
  }

  public static String run(int status, List<String> words) {
    return run(status, Map.of(), words);
  }

  /** Returns both streams of a command, which must exit with the status. */
  public static String run(int status, Map<String, String> variables, List<String> words) {
    var output = new ByteArrayOutputStream();
    var out = new PrintStream(output, true, UTF_8);
    var console = new Console(InputStream.nullInputStream(), out, out, variables);
    assertEquals(status, Conclavectl.run(words, console), () -> output.toString(UTF_8));
    return output.toString(UTF_8);
  }

  public static void assertContains(String output, String... parts) {
    for (String part : parts) {
      assertTrue(output.contains(part), output);
    }
  }
}
