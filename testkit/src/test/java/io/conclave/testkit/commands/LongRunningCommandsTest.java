package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.Conclavectl;
import io.conclave.junit.ConclaveCluster;
import io.conclave.junit.Member;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import io.conclave.testkit.commands.Etcdctl.Running;
import io.conclave.waiting.Deadline;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands that keep running survive their member, and do not survive their own threads. */
@Tag("slow")
@Tag("gate")
class LongRunningCommandsTest {
  @ParameterizedTest(name = "failover: {0}")
  @ValueSource(booleans = {false, true})
  void commandsWithDefaultFlagsSurviveTheirMember(boolean failover) throws Exception {
    try (var cluster = ConclaveCluster.start(failover ? 3 : 1)) {
      Member leader = cluster.leader();
      String at =
          Stream.concat(Stream.of(leader), cluster.followers().stream())
              .map(member -> member.clientEndpoint().toString())
              .collect(Collectors.joining(","));
      String lease = run(at, "lease grant 15").split(" ", -1)[1];
      Pipe pipe = Pipe.open();
      try (var typed = Channels.newOutputStream(pipe.sink());
          Running interactive = start(at, "watch -i", Channels.newInputStream(pipe.source()));
          Running watch = start(at, "watch key");
          Running renewal = start(at, "lease keep-alive " + lease);
          Running holder = start(at, "lock mutex");
          Running elected = start(at, "elect board one");
          Running observer = start(at, "elect -l board")) {
        typed.write("watch key\n".getBytes(UTF_8));
        holder.awaitOutput("mutex/");
        elected.awaitOutput("one\n");
        observer.awaitOutput("one\n");
        renewal.awaitOutput("keepalived");
        try (Running waiter = start(at, "lock mutex");
            Running candidate = start(at, "elect board two")) {
          var deadline = Deadline.after(Duration.ofMinutes(1));
          while (watch.out().isEmpty()
              || interactive.out().isEmpty()
              || !run(at, "get mutex/ --prefix -w json").contains("\"count\":2")
              || !run(at, "get board/ --prefix").contains("two")) {
            deadline.check(() -> "the commands did not start");
            run(at, "put key early");
          }
          run(at, "put key before");
          if (failover) {
            leader.kill();
          } else {
            leader.stop();
            leader.restart();
          }
          String renewed = renewal.out();
          run(cluster.awaitLeader().clientEndpoint().toString(), "put key after");

          for (Running each : List.of(watch, interactive)) {
            each.awaitOutput("after\n");
            assertEquals(
                "PUT\nkey\nbefore\nPUT\nkey\nafter\n", each.out().replace("PUT\nkey\nearly\n", ""));
          }
          renewal.awaitOutput(renewed + "lease " + lease + " keepalived");
          assertEquals("", waiter.out() + candidate.out());
          assertEquals(0, holder.signal().status());
          assertEquals(0, elected.signal().status());
          waiter.awaitOutput("mutex/");
          candidate.awaitOutput("two\n");
          observer.awaitOutput("two\n");
          assertEquals(0, waiter.signal().status());
          assertEquals(0, candidate.signal().status());
        }
      }
    }
  }

  /** Runs a command whose standard input throws in the thread that reads it. */
  public static final class BrokenInput extends InputStream {
    public static void main(String[] words) {
      System.setIn(new BrokenInput());
      Conclavectl.main(words);
    }

    @Override
    public int read() {
      throw new IllegalStateException("planted");
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      return read();
    }
  }

  @Test
  void aCommandWhoseWorkerDiesExitsWithAnError() throws Exception {
    Process process =
        TestProcess.builder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                BrokenInput.class.getName(),
                "watch",
                "-i")
            .start();
    try {
      assertTrue(process.waitFor(2, TimeUnit.MINUTES));
      String err = new String(process.getErrorStream().readAllBytes(), UTF_8);
      assertTrue(err.contains("planted"), err);
      assertEquals(1, process.exitValue());
    } finally {
      process.destroyForcibly();
    }
  }

  private static Running start(String endpoints, String command) {
    return start(endpoints, command, InputStream.nullInputStream());
  }

  private static Running start(String endpoints, String command, InputStream in) {
    return new Running(
        Map.of("ETCDCTL_API", "3", "ETCDCTL_ENDPOINTS", endpoints), in, SideBySide.words(command));
  }

  private static String run(String endpoints, String command) throws Exception {
    try (Running running = start(endpoints, "--command-timeout 60s " + command)) {
      Outcome outcome = running.awaitEnd();
      assertEquals(0, outcome.status(), outcome::err);
      return outcome.out();
    }
  }
}
