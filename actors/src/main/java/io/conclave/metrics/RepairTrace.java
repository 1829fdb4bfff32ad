package io.conclave.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import org.slf4j.LoggerFactory;

/**
 * Reports repairs to the test that runs a member. Neither the metrics nor the log would do, because
 * tests kill members, delete their directories and redirect their logs.
 *
 * <p>A line consists of a {@link Repair#label}, a colon and the cause. It goes to the JDK's logger
 * of this class at the lowest level, which a test in the same JVM can read from any class loader.
 * It is also appended to the file that {@link #VARIABLE} names, if that is set.
 */
public final class RepairTrace {
  public static final String VARIABLE = "CONCLAVE_TEST_REPAIR_TRACE";

  private RepairTrace() {}

  /** Reports a repair, or damage that needs one: a test may end the member before it heals. */
  public static void write(Repair kind, String cause) {
    write(kind.label() + ": " + cause.lines().findFirst().orElse(""));
  }

  /** Reports a whole line, which may come from the trace of a child process. */
  public static void write(String line) {
    System.getLogger(RepairTrace.class.getName()).log(Level.TRACE, line);
    String file = System.getenv(VARIABLE);
    if (file != null) {
      try (var out = new FileOutputStream(file, true)) {
        out.write((line + "\n").getBytes(UTF_8));
      } catch (IOException failed) {
        LoggerFactory.getLogger(RepairTrace.class).warn("cannot write to ${}", VARIABLE, failed);
      }
    }
  }
}
