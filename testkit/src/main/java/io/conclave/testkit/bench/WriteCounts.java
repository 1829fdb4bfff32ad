package io.conclave.testkit.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.testkit.process.MemberProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The syncs, sends and allocated bytes of all members for each write. A figure that cannot be
 * counted here is NaN.
 */
record WriteCounts(double syncs, double sends, double allocatedBytes) {
  private static final List<String> SYNCS =
      List.of(
          "syscalls:sys_enter_fsync", "syscalls:sys_enter_fdatasync", "syscalls:sys_enter_msync");
  private static final String SENDS = "sock:sock_send_length";
  private static final Pattern ALLOCATED = Pattern.compile(" allocated=(\\d+)([BKMG]) ");

  /** A load whose writes are counted. */
  interface Writes {
    LoadResult run() throws IOException, InterruptedException;
  }

  /**
   * Counts during a load. Counting slows the servers down, so the rate of that load means nothing.
   */
  static WriteCounts during(Writes load, Servers servers, Side side, List<MemberProcess> members)
      throws IOException, InterruptedException {
    Map<String, Double> before = allocated(servers, side, members);
    String pids =
        members.stream()
            .map(member -> Long.toString(member.pid()))
            .collect(Collectors.joining(","));
    Path output = servers.home().resolve("perf");
    // The shell prints a line once perf counts, and ends with its input. env reports a missing
    // perf.
    Process perf =
        new ProcessBuilder(
                "env",
                "perf",
                "stat",
                "-x,",
                "--pid=" + pids,
                "--event=" + SENDS + "," + String.join(",", SYNCS),
                "sh",
                "-c",
                "echo; cat")
            .redirectError(output.toFile())
            .start();
    long writes;
    try (var lines = perf.inputReader(UTF_8)) {
      if (lines.readLine() == null) {
        System.err.println("Syncs and sends are not counted: " + Files.readString(output).strip());
      }
      writes = load.run().responses();
    } finally {
      perf.getOutputStream().close();
      perf.waitFor();
    }
    String counts = Files.readString(output);
    double bytes =
        allocated(servers, side, members).entrySet().stream()
            .mapToDouble(now -> now.getValue() - before.getOrDefault(now.getKey(), 0.0))
            .reduce(Double::sum)
            .orElse(Double.NaN);
    return new WriteCounts(
        SYNCS.stream().mapToDouble(event -> count(counts, event)).sum() / writes,
        count(counts, SENDS) / writes,
        bytes / writes);
  }

  private static double count(String output, String event) {
    var found = Pattern.compile("(?m)^(\\d+),," + event + ",").matcher(output);
    return found.find() ? Double.parseDouble(found.group(1)) : Double.NaN;
  }

  /** Returns the bytes that each etcd, or each thread of the JVMs, has allocated on its heap. */
  private static Map<String, Double> allocated(
      Servers servers, Side side, List<MemberProcess> members)
      throws IOException, InterruptedException {
    Map<String, Double> bytes = new HashMap<>();
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    for (MemberProcess member : members) {
      if (side == Side.ETCD) {
        bytes.put(
            member.name(), Servers.target(side, member).metric("go_memstats_alloc_bytes_total"));
        continue;
      }
      String threads =
          servers.run("", List.of(jcmd, Long.toString(member.pid()), "Thread.print", "-e")).out();
      for (String line : threads.lines().toList()) {
        var found = ALLOCATED.matcher(line);
        if (found.find()) {
          bytes.put(
              member.name() + line.substring(0, line.indexOf(" cpu=")),
              Double.parseDouble(found.group(1)) * Math.pow(1024, "BKMG".indexOf(found.group(2))));
        }
      }
    }
    return bytes;
  }
}
