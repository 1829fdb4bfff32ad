package io.conclave.ctl.operator;

import io.conclave.base.ByteSize;
import io.conclave.cluster.MemberStatus;
import io.conclave.cluster.MemberStatus.Figure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.diagnosis.ClusterClients;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.diagnosis.MemberReport;
import io.conclave.signal.Signals;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Implements {@code top}: shows the members' activity every two seconds. On a terminal, each update
 * replaces the previous one and fits in 80 columns, and {@code q} quits.
 */
public final class Top {
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);
  private static final int WIDTH = 80;
  private static final int CLIENTS_MAX = 8;
  private static final String FORMAT = "%-12s %-9s %5s %6s %7s %7s %6s %7s %7s %4s%n";
  private static final String CLEAR = "\033[H\033[J";
  private static final String BOLD = "\033[1m";
  private static final String RED = "\033[31m";
  private static final String PLAIN = "\033[0m";

  private final Arguments arguments;
  private final Console console;
  private final boolean terminal = System.console() != null;
  private Map<String, MemberReport> previous = Map.of();

  public Top(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
  }

  /** Runs until {@code q} or Ctrl-C, or for {@code --count} updates. */
  public void run() throws Failure {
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
   * Samples and prints the members' status repeatedly.
   *
   * @param count the number of updates; 0 for no limit
   */
  private void refreshLoop(Cluster cluster, long count) throws Failure {
    // The first sample is only the baseline for rates.
    previous = byId(Reports.ofAll(cluster).members());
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

  private void show(Survey survey) {
    List<MemberReport> members = survey.members();
    Diagnosis diagnosis = survey.diagnosis();
    OptionalLong term =
        members.stream().flatMapToLong(member -> member.current(Figure.TERM).stream()).max();
    String state = diagnosis.headline() + (term.isEmpty() ? "" : " Term " + whole(term) + ".");
    boolean isWell = diagnosis.state() == Diagnosis.State.HEALTHY;
    console.out().print(terminal ? CLEAR : "");
    line(state, isWell ? BOLD : RED);
    line(
        usage("Store", members, Figure.DATA_BYTES, Figure.QUOTA_BYTES)
            + usage("Keys in memory", members, Figure.KEY_BYTES, Figure.KEY_BYTES_MAX),
        "");
    line(
        FORMAT.formatted(
            "MEMBER", "ROLE", "LAG", "REQ/S", "WRITE/S", "WRITE", "SYNC", "DISK", "MEMORY", "AGE"),
        BOLD);
    for (MemberReport member : members) {
      line(line(member, members), member.contact().responded() ? "" : RED);
    }
    showClients(survey);
    for (String finding : diagnosis.findings()) {
      line(finding, "");
    }
    diagnosis.notes().forEach(note -> line("note: " + note, ""));
    line(
        terminal
            ? "WRITE, SYNC: average time. DISK: free. AGE: of the status. Press q to quit."
            : "",
        "");
    console.out().flush();
    previous = byId(members);
  }

  private void showClients(Survey survey) {
    line("", "");
    if (survey.clientsRefusal().isPresent()) {
      line(survey.clientsRefusal().get(), "");
      return;
    }
    ClusterClients clients = ClusterClients.of(survey.members());
    List<String> lines =
        Clients.lines(
            clients.rows().stream().limit(CLIENTS_MAX).toList(),
            terminal ? WIDTH : Integer.MAX_VALUE);
    line(lines.getFirst(), BOLD);
    lines.stream().skip(1).forEach(row -> line(row, ""));
    if (clients.rows().size() > CLIENTS_MAX) {
      line(
          "'conclavectl clients' lists %d more.".formatted(clients.rows().size() - CLIENTS_MAX),
          "");
    }
    clients.gaps().forEach(gap -> line("note: " + gap, ""));
    line("", "");
  }

  /** Formats a size against its limit, for the member that is closest to that limit. */
  private static String usage(String title, List<MemberReport> members, Figure used, Figure limit) {
    Optional<MemberStatus> fullest =
        members.stream()
            .flatMap(member -> member.current().stream())
            .filter(status -> status.get(used).isPresent())
            .max(Comparator.comparingDouble(status -> Diagnosis.share(status, used, limit)));
    if (fullest.isEmpty()) {
      return "";
    }
    MemberStatus status = fullest.get();
    String ofLimit =
        status.get(limit).orElse(0) > 0
            ? " of %s (%.0f %%)"
                .formatted(size(status.get(limit)), 100 * Diagnosis.share(status, used, limit))
            : ", no limit";
    return title + ": " + size(status.get(used)) + ofLimit + ". ";
  }

  /** Prints a line. On a terminal it is truncated, so that an update does not wrap and scroll. */
  private void line(String text, String style) {
    String line = TerminalText.line(text.strip());
    if (terminal && line.length() > WIDTH) {
      line = line.substring(0, WIDTH - 1) + "…";
    }
    console.out().println(terminal && !style.isEmpty() ? style + line + PLAIN : line);
  }

  private String line(MemberReport member, List<MemberReport> members) {
    String title = member.title();
    return FORMAT.formatted(
        title.length() > 12 ? title.substring(0, 11) + "…" : title,
        role(member),
        whole(Diagnosis.lag(member, members)),
        rate(member, Figure.REQUESTS),
        rate(member, Figure.WRITES),
        average(member, Figure.PROPOSAL_MICROS, Figure.PROPOSALS),
        average(member, Figure.SYNC_MICROS, Figure.SYNCS),
        cell(member.lastKnown(Figure.DISK_FREE)),
        cell(member.lastKnown(Figure.MEMORY)),
        member.status().map(known -> age(known.age())).orElse("-"));
  }

  private static String role(MemberReport member) {
    if (!member.runs()) {
      return member.isStarted() ? "down" : "unstarted";
    }
    return member.isLearner()
        ? "learner"
        : member.current().map(status -> status.role().text()).orElse("running");
  }

  /** Returns the increase of a figure since the previous sample; empty if it is unknown. */
  private OptionalLong growth(MemberReport now, Figure figure) {
    MemberReport last = previous.get(now.id());
    if (last == null || last.current(figure).isEmpty() || now.current(figure).isEmpty()) {
      return OptionalLong.empty();
    }
    long more = now.current(figure).getAsLong() - last.current(figure).getAsLong();
    return OptionalLong.of(Math.max(0, more));
  }

  private String rate(MemberReport now, Figure count) {
    OptionalLong more = growth(now, count);
    long millis = growth(now, Figure.UPTIME_MILLIS).orElse(0);
    return more.isEmpty() || millis == 0
        ? "-"
        : Long.toString(Math.round(1000.0 * more.getAsLong() / millis));
  }

  /** Formats the average of a duration since the previous sample. */
  private String average(MemberReport now, Figure micros, Figure count) {
    long events = growth(now, count).orElse(0);
    double millis = growth(now, micros).orElse(0) / 1000.0;
    return events == 0 ? "-" : String.format(Locale.ROOT, "%.1fms", millis / events);
  }

  private static String size(OptionalLong bytes) {
    return bytes.isEmpty() ? "-" : ByteSize.format(bytes.getAsLong());
  }

  /** Formats a size as one word, because scripts split rows at spaces. */
  static String cell(OptionalLong bytes) {
    return size(bytes).replace(" ", "");
  }

  private static String age(Duration age) {
    if (age.toSeconds() < 120) {
      return age.toSeconds() + "s";
    }
    return age.toMinutes() < 120
        ? age.toMinutes() + "m"
        : age.toHours() < 48 ? age.toHours() + "h" : age.toDays() + "d";
  }

  private static String whole(OptionalLong value) {
    return value.isEmpty() ? "-" : Long.toString(value.getAsLong());
  }

  private static Map<String, MemberReport> byId(List<MemberReport> members) {
    Map<String, MemberReport> byId = new HashMap<>();
    members.forEach(member -> byId.put(member.id(), member));
    return byId;
  }
}
