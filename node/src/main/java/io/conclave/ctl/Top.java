package io.conclave.ctl;

import io.conclave.client.Diagnosis;
import io.conclave.client.MemberReport;
import io.conclave.ctl.Cluster.ErrorFormat;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.Set;

/**
 * Implements {@code top}: shows the members' activity every two seconds. On a terminal, each update
 * replaces the previous one and fits in 80 columns, and {@code q} quits.
 */
final class Top {
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);
  private static final int WIDTH = 80;
  private static final String FORMAT = "%-14s %-9s %5s %7s %7s %7s %6s %6s %6s%n";
  private static final String CLEAR = "\033[H\033[J";
  private static final String BOLD = "\033[1m";
  private static final String RED = "\033[31m";
  private static final String PLAIN = "\033[0m";

  private final Arguments arguments;
  private final Console console;
  private final boolean terminal = System.console() != null && System.console().isTerminal();
  private Map<String, MemberReport> previous = Map.of();

  Top(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  /** Runs until {@code q} or Ctrl-C, or for {@code --count} updates. */
  void run() throws Failure {
    Cluster cluster = Cluster.connect(arguments, console, ErrorFormat.IN_SHORT);
    cluster.removeDeadline();
    if (terminal) {
      Console.terminal("-icanon", "-echo");
      Runtime.getRuntime().addShutdownHook(new Thread(() -> Console.terminal("icanon", "echo")));
      Thread.ofPlatform().daemon().start(this::endAtQ);
    }
    Signals.on("INT", () -> System.exit(0));
    try {
      refreshLoop(cluster, arguments.number(Option.COUNT));
    } finally {
      if (terminal) {
        Console.terminal("icanon", "echo"); // the hook is for q and Ctrl-C
      }
    }
  }

  /**
   * Samples and prints the members' metrics repeatedly.
   *
   * @param count the number of updates; 0 for no limit
   */
  private void refreshLoop(Cluster cluster, long count) throws Failure {
    // The first sample is only the baseline for rates.
    previous = byId(Reports.ofAll(cluster));
    for (long i = 0; (count == 0 || i < count) && !console.out().checkError(); i++) {
      Console.pause(REFRESH_INTERVAL);
      try {
        show(Reports.ofAll(cluster));
      } catch (Failure unavailable) {
        console.out().println((terminal ? CLEAR : "") + unavailable.getMessage());
        console.out().flush();
        cluster.refresh();
      }
    }
  }

  private void endAtQ() {
    try {
      for (int key = console.in().read(); key >= 0; key = console.in().read()) {
        if (key == 'q') {
          System.exit(0);
        }
      }
    } catch (IOException closed) {
      // Ctrl-C still quits.
    }
  }

  private void show(List<MemberReport> members) {
    Diagnosis diagnosis = Diagnosis.of(members, Doctor.running(members));
    OptionalDouble term =
        members.stream().flatMapToDouble(member -> member.metric("etcd_raft_term").stream()).max();
    String state = diagnosis.headline() + (term.isEmpty() ? "" : " Term " + whole(term) + ".");
    boolean isWell = diagnosis.state() == Diagnosis.State.HEALTHY;
    console.out().print(terminal ? CLEAR : "");
    line(state, isWell ? BOLD : RED);
    line(
        FORMAT.formatted(
            "MEMBER", "ROLE", "LAG", "REQ/S", "WRITE/S", "WRITE", "SYNC", "DISK", "MEMORY"),
        BOLD);
    for (MemberReport member : members) {
      line(line(member, members), member.responded() ? "" : RED);
    }
    for (String finding : diagnosis.findings()) {
      line(finding, "");
    }
    line(terminal ? "WRITE, SYNC: average time. DISK: free. q ends this" : "", "");
    console.out().flush();
    previous = byId(members);
  }

  /** Prints a line. On a terminal it is truncated, so that an update does not wrap and scroll. */
  private void line(String text, String style) {
    String line = text.strip();
    if (terminal && line.length() > WIDTH) {
      line = line.substring(0, WIDTH - 1) + "…";
    }
    console.out().println(terminal && !style.isEmpty() ? style + line + PLAIN : line);
  }

  private String line(MemberReport member, List<MemberReport> members) {
    boolean isKnown = member.applied().isPresent();
    String title = member.title();
    return FORMAT.formatted(
        title.length() > 14 ? title.substring(0, 13) + "…" : title,
        role(member, Doctor.running(members)),
        isKnown ? whole(OptionalDouble.of(Diagnosis.lag(member, members))) : "-",
        rate(member, "etcd_http_received_total"),
        rate(member, "etcd_store_writes_total"),
        average(member, "etcd_server_proposal_durations_seconds"),
        average(member, "etcd_wal_fsync_durations_seconds"),
        size(member.metric("etcd_disk_free_bytes")),
        size(member.metric("process_resident_memory_bytes")));
  }

  private static String role(MemberReport member, Set<String> running) {
    if (!member.responded()) {
      return !member.isStarted() ? "unstarted" : running.contains(member.id()) ? "slow" : "down";
    }
    return member.leads() ? "leader" : member.knowsLeader() ? "follower" : "no leader";
  }

  /** Returns the increase of a metric since the previous sample; empty if it is unknown. */
  private OptionalDouble growth(MemberReport now, String metric) {
    MemberReport last = previous.get(now.id());
    if (last == null || last.metric(metric).isEmpty() || now.metric(metric).isEmpty()) {
      return OptionalDouble.empty();
    }
    double more = now.metric(metric).getAsDouble() - last.metric(metric).getAsDouble();
    return OptionalDouble.of(Math.max(0, more));
  }

  private String rate(MemberReport now, String metric) {
    OptionalDouble more = growth(now, metric);
    if (more.isEmpty()) {
      return "-";
    }
    double seconds = (now.atNanos() - previous.get(now.id()).atNanos()) / 1e9;
    return whole(OptionalDouble.of(more.getAsDouble() / seconds));
  }

  /** Formats the average of a duration metric since the previous sample. */
  private String average(MemberReport now, String metric) {
    double count = growth(now, metric + "_count").orElse(0);
    double seconds = growth(now, metric + "_sum").orElse(0);
    return count == 0 ? "-" : String.format(Locale.ROOT, "%.1fms", 1000 * seconds / count);
  }

  private static String size(OptionalDouble bytes) {
    if (bytes.isEmpty()) {
      return "-";
    }
    double megabytes = bytes.getAsDouble() / (1 << 20);
    return megabytes < 10_000
        ? String.format(Locale.ROOT, "%.0fM", megabytes)
        : String.format(Locale.ROOT, "%.0fG", megabytes / 1024);
  }

  private static String whole(OptionalDouble value) {
    return value.isEmpty() ? "-" : String.format(Locale.ROOT, "%.0f", value.getAsDouble());
  }

  private static Map<String, MemberReport> byId(List<MemberReport> members) {
    Map<String, MemberReport> byId = new HashMap<>();
    members.forEach(member -> byId.put(member.id(), member));
    return byId;
  }
}
