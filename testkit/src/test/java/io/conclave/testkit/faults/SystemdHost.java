package io.conclave.testkit.faults;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.metrics.RepairTrace;
import io.conclave.programs.Program;
import io.conclave.repairs.RepairCheck;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.waiting.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * One of the {@link SystemdHosts}. Its scripts run as root under {@code sh -e}, in {@code /root}.
 */
public final class SystemdHost {
  private static final Duration PATIENCE = Duration.ofMinutes(4);

  private final Shell router;
  private final Host host;
  private CompletableFuture<?> shutDown = CompletableFuture.completedFuture(true);

  /** The exit code of a script, and its stdout and stderr without the surrounding white space. */
  public record Result(int exitCode, String output) {}

  SystemdHost(Shell router, Host host) {
    this.router = router;
    this.host = host;
  }

  void boot() throws IOException, InterruptedException {
    Path log = router.directory().resolve(name() + ".log");
    shutDown =
        router
            .start(
                "exec sh \"$1\" boot \"$2\" \"$3\" \"${4%/usr/bin/*}\" \"$5\" </dev/null >$2.log"
                    + " 2>&1",
                SystemdHosts.SCRIPT,
                name(),
                host.namespace().toString(),
                Program.HOST_TREE.command(),
                Objects.requireNonNull(RepairCheck.variables().get(RepairTrace.VARIABLE)))
            .onExit();
    Deadline.after(PATIENCE)
        .await(
            "the boot of " + name(),
            () -> shutDown.isDone() || attempt("systemctl is-active basic.target").exitCode() == 0);
    if (shutDown.isDone()) {
      throw new IOException(name() + " did not boot: " + Files.readString(log));
    }
  }

  /** Lets systemd stop all services, and boots again with the same files. */
  public void reboot() throws IOException, InterruptedException {
    attempt("systemctl poweroff"); // The shutdown may kill this command.
    Deadline.after(PATIENCE).await("the shutdown of " + name(), shutDown::isDone);
    boot();
  }

  /** Makes the JVMs of all later services take less processor time, as other test members do. */
  public void useQuickJava() throws IOException, InterruptedException {
    write(
        "/etc/systemd/system/service.d/java.conf",
        "[Service]\nEnvironment=\"JAVA_OPTS=" + LaunchCommand.quickJavaOpts() + "\"\n");
    run("systemctl daemon-reload");
  }

  public String address() {
    return host.manualAddress();
  }

  /** Returns the output of a script, or fails the test with it and the end of the journal. */
  public String run(String script) throws IOException, InterruptedException {
    Result result = attempt(script);
    if (result.exitCode() != 0) {
      throw failure(script, result);
    }
    return result.output();
  }

  /** Repeats a script until it succeeds, and returns its last output. */
  public String await(String script) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(PATIENCE);
    Result result = attempt(script);
    while (result.exitCode() != 0) {
      if (deadline.hasPassed()) {
        throw failure(script, result);
      }
      Thread.sleep(500);
      result = attempt(script);
    }
    return result.output();
  }

  /** Runs a script that may fail. It is stopped after 30 minutes. */
  public Result attempt(String script) throws IOException, InterruptedException {
    Process process =
        router.start("exec sh \"$1\" run \"$2\" \"$3\"", SystemdHosts.SCRIPT, name(), script);
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output.strip());
  }

  /** Writes a file, and creates its directory. */
  public void write(String file, String text) throws IOException, InterruptedException {
    run(
        "install -D -m 644 /dev/null %1$s; printf %%s '%2$s' >%1$s"
            .formatted(file, text.replace("'", "'\\''")));
  }

  private AssertionError failure(String script, Result result)
      throws IOException, InterruptedException {
    return new AssertionError(
        "On %s, this script ended with %d:\n%s\n\n%s\n\nThe journal ends with:\n%s"
            .formatted(
                address(),
                result.exitCode(),
                script,
                result.output(),
                attempt("journalctl -n 40").output()));
  }

  private String name() {
    return "debian" + host.number();
  }
}
