package io.conclave.testkit.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks in the system calls of a real member that a success response is sent only after the sync
 * that covers it. Killing a process can't show this, because the page cache survives. The calls are
 * traced in two ways, from outside and from within the process, because either may be unavailable.
 */
@Tag("campaign")
@Tag("gate")
@Tag("portable")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs strace or LD_PRELOAD")
class SyncBeforeSuccessTest {
  private static final int WRITES = 200;
  private static final Duration ANSWER = Duration.ofMinutes(3);
  private static final String KEY = "/v2/keys/synced";
  private static final Path SHIM = Path.of("src/test/native/syscall_log.c");

  @TempDir private Path home;

  @Test
  @Needs(Program.STRACE)
  void noSuccessLeavesBeforeItsSyncAsTheKernelSeesIt() throws Exception {
    Path trace = home.resolve("trace");
    List<String> strace =
        List.of(
            "strace",
            "-D",
            "-f",
            "-qq",
            "-ttt",
            "-y",
            "-s",
            "256",
            "--seccomp-bpf",
            "-o",
            trace.toString(),
            "-e",
            "trace=read,readv,recvfrom,fdatasync,fsync,msync,write,sendto,sendmsg,writev");
    MemberProcess member =
        MemberProcess.prepare(LaunchCommand.member().under(strace), "traced", home);
    assertOrder(member, trace);
  }

  @Test
  @Needs(Program.CC)
  void noSuccessLeavesBeforeItsSyncAsTheLibraryCallsIt() throws Exception {
    Path library = home.resolve("syscall_log.so");
    assertTrue(
        succeeds(
            "cc",
            "-O2",
            "-Wall",
            "-Werror",
            "-shared",
            "-fPIC",
            "-o",
            library.toString(),
            SHIM.toString(),
            "-ldl"),
        "the preloaded log does not compile");
    Path trace = home.resolve("trace");
    Map<String, String> preloaded =
        Map.of("LD_PRELOAD", library.toString(), "SYSCALL_LOG", trace.toString());
    MemberProcess member =
        MemberProcess.prepare(LaunchCommand.member(), preloaded, "preloaded", home);
    assertOrder(member, trace);
  }

  private static void assertOrder(MemberProcess member, Path trace) throws Exception {
    Optional<ProcessHandle> tracer;
    try (member) {
      member.start(List.of());
      member.awaitReady();
      write(member);
      tracer = tracerOf(member);
    }
    if (tracer.isPresent()) {
      tracer.get().onExit().get(1, TimeUnit.MINUTES);
    }
    List<String> lines = Files.readAllLines(trace, StandardCharsets.ISO_8859_1);
    SyscallOrder order = SyscallOrder.of(lines, KEY);
    List<String> violations = order.violations();
    assertEquals(0, violations.size(), () -> violations.getFirst() + " and others left too early");
    assertEquals(WRITES, order.successes(), "successes seen in " + lines.size() + " calls");
  }

  /** Returns the tracing process. The trace is complete when that process has ended. */
  private static Optional<ProcessHandle> tracerOf(MemberProcess member) throws IOException {
    try (Stream<String> status = Files.lines(Path.of("/proc/" + member.pid() + "/status"))) {
      return status
          .filter(line -> line.startsWith("TracerPid:"))
          .map(line -> Long.parseLong(line.substring("TracerPid:".length()).strip()))
          .findFirst()
          .flatMap(ProcessHandle::of);
    }
  }

  private static void write(MemberProcess member) throws IOException {
    try (WireConnection connection = WireConnection.open(member.clientUrl(), ANSWER)) {
      for (int i = 0; i < WRITES; i++) {
        String value = "value=v" + i + "-" + "x".repeat(i % 50 == 0 ? 50_000 : 10);
        WireResponse response = connection.exchange(WireRequest.form("PUT", KEY + i % 7, value));
        assertTrue(response.head().status() / 100 == 2, () -> response.body().utf8());
      }
    }
  }

  private static boolean succeeds(String... command) throws InterruptedException {
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.waitFor(1, TimeUnit.MINUTES) && process.exitValue() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
