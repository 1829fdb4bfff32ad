package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.process.Console;
import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.commands.Etcdctl.Printed;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code member switch} between two sites that have one member each. */
@Tag("gate")
final class MemberSwitchTest {
  private Map<String, String> variables = Map.of();

  @Test
  void aSwitchExchangesTheRolesUnlessAnotherUndoesItsStep() throws Exception {
    try (var cluster = ConclaveCluster.start(2)) {
      String endpoints =
          cluster.clientEndpoints().stream().map(URI::toString).collect(Collectors.joining(","));
      variables =
          Map.of(
              "ETCDCTL_API", "3", "ETCDCTL_ENDPOINTS", endpoints, "ETCDCTL_COMMAND_TIMEOUT", "60s");
      succeed("put key before");
      succeed("member switch etcd0 --yes");
      assertEquals(List.of("etcd0"), voters());

      Printed opposed = whenFit(this::switchAgainstAnother);
      assertEquals(1, opposed.status(), opposed::output);
      assertTrue(
          opposed.output().contains("the step \"make etcd1 a voter\" was undone"), opposed::output);
      assertEquals(List.of("etcd0"), voters());

      succeed("member switch etcd1 --yes");
      assertEquals(List.of("etcd1"), voters());
      assertEquals("key\nbefore\n", succeed("get key"));
      succeed("put key after");
    }
  }

  /** Runs the opposite switch to its end while the first one prints its first step. */
  private Printed switchAgainstAnother() {
    var output =
        new ByteArrayOutputStream() {
          private boolean hasOpposed;

          @Override
          public void flush() {
            if (!hasOpposed && toString(UTF_8).contains("Member etcd1 is a voter")) {
              hasOpposed = true;
              // A member's report may be too old to show that step, so that nothing seems to be
              // due.
              do {
                succeed("member switch etcd0 --yes");
              } while (voters().size() > 1);
            }
          }
        };
    var stream = new PrintStream(output, false, UTF_8);
    var console = new Console(InputStream.nullInputStream(), stream, stream, variables);
    int status = Conclavectl.run(words("member switch etcd1 --yes"), console);
    return new Printed(status, output.toString(UTF_8));
  }

  private List<String> voters() {
    return succeed("member list --consistency l")
        .lines()
        .filter(line -> line.endsWith("false"))
        .map(line -> line.split(", ", -1)[2])
        .toList();
  }

  private String succeed(String command) {
    Printed printed = whenFit(() -> Etcdctl.printed(variables, words(command)));
    assertEquals(0, printed.status(), printed::output);
    return printed.output();
  }

  /** On a busy machine, a member may be behind for a while, so that a switch is refused. */
  private static Printed whenFit(Supplier<Printed> command) {
    var deadline = Deadline.after(ProcessCluster.PATIENCE);
    while (true) {
      Printed printed = command.get();
      if (!printed.output().contains("nothing was changed")) {
        return printed;
      }
      deadline.check(printed::output);
    }
  }

  private static List<String> words(String command) {
    return List.of(command.split(" ", -1));
  }
}
