package io.conclave.ctl.v3.own;

import io.conclave.base.ByteSize;
import io.conclave.base.Bytes;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoJson;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.QuotaUse;
import io.conclave.net.grpc.Usage;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.net.grpc.UsageGetResponse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code du}: the sizes of the children of a prefix. */
@Command(name = "du", description = "show which prefixes fill the store, largest first")
public final class DuCommand extends V3Command {
  private static final Bytes SLASH = Bytes.utf8("/");
  private static final int LIMIT_MAX = 10_000;
  private static final int DEPTH_MAX = 10;

  /** Each listing is one request, for which the member reads its whole history. */
  private static final int LISTINGS_MAX = 500;

  private static final String ROW = "%11s  %9s  %9s  %13s  %s";

  @Parameters(paramLabel = "[PREFIX]", hideParamSyntax = true, description = "by default all keys")
  List<Bytes> arguments = new ArrayList<>();

  @Option(names = "--limit", paramLabel = "N", description = "children to list of a prefix (20)")
  long limit = 20;

  @Option(names = "--depth", paramLabel = "N", description = "levels to list (1)")
  long depth = 1;

  @Option(names = "--live-only", description = "do not read the history")
  boolean liveOnly;

  @Option(
      names = "--consistency",
      paramLabel = "l|s",
      description = "linearizable, or serializable, which needs no quorum (l)")
  String consistency = "l";

  @Option(names = "--prefix", description = "as for history; the argument is always a prefix")
  boolean prefix;

  private int listings;

  /**
   * A prefix or key with its figures.
   *
   * @param children those that are listed, largest first
   * @param more whether it has further children
   */
  private record Entry(Usage usage, List<Entry> children, boolean more) {
    Bytes prefix() {
      return usage.prefix();
    }
  }

  @Override
  public void run() throws Failure {
    checkArguments();
    Printer printer = printer();
    UsageGetResponse response = usage(arguments.isEmpty() ? Bytes.EMPTY : arguments.getFirst());
    List<QuotaUse> quotas = response.quotas();
    // For /app, a list with the one child /app/ would say nothing.
    List<Usage> children = response.children();
    Bytes slashed = response.totalOrEmpty().prefix().concat(SLASH);
    if (children.size() == 1 && !response.more() && children.getFirst().prefix().equals(slashed)) {
      response = usage(slashed);
    }
    Entry all = listed(response, depth);
    if (printer.format() == Printer.Format.JSON) {
      printer.line(
          "{\"revision\":%s,\"recent_seconds\":%s,%s,\"leases\":%s,\"lease_bytes\":%s,\"quotas\":%s}"
              .formatted(
                  response.headerOrEmpty().revision(),
                  response.recentSeconds(),
                  jsonFields(all),
                  response.leases(),
                  response.leaseBytes(),
                  QuotaReport.json(quotas)));
      return;
    }
    String writes = "WRITES/" + response.recentSeconds() / 60 + "MIN";
    printer.line(ROW.formatted("KEYS", "LIVE", "HISTORY", writes, "PREFIX"));
    printChildren(printer, all, "");
    if (response.leases() > 0) {
      printer.line(
          ROW.formatted(
              "-",
              ByteSize.format(response.leaseBytes()),
              "-",
              "-",
              "(not in the total: " + TerminalText.count(response.leases(), "lease") + ")"));
    }
    printer.line(row(figure -> figure.applyAsLong(all.usage), "total"));
    if (!quotas.isEmpty()) {
      printer.line("");
      QuotaReport.lines(quotas).forEach(printer::line);
    }
  }

  private void checkArguments() throws Failure {
    if (arguments.size() > 1) {
      throw Exit.BAD_ARGUMENTS.because("du takes at most one prefix");
    }
    if (limit < 1 || limit > LIMIT_MAX) {
      throw Exit.BAD_ARGUMENTS.because("--limit must be 1 to " + LIMIT_MAX);
    }
    if (depth < 1 || depth > DEPTH_MAX) {
      throw Exit.BAD_ARGUMENTS.because("--depth must be 1 to " + DEPTH_MAX);
    }
    if (!List.of("l", "s").contains(consistency)) {
      throw Exit.BAD_ARGUMENTS.because("--consistency must be l or s");
    }
    refuseHex("du");
    requireSimpleFormat(Printer.Format.JSON, Printer.Format.TABLE);
  }

  private UsageGetResponse usage(Bytes prefix) throws Failure {
    if (++listings > LISTINGS_MAX) {
      throw Exit.BAD_ARGUMENTS.because(
          "more than %s prefixes would have to be listed: lower --depth or --limit"
              .formatted(LISTINGS_MAX));
    }
    return client()
        .call(
            HistoryService.USAGE_GET,
            new UsageGetRequest()
                .prefix(prefix)
                .limit(limit)
                .liveOnly(liveOnly)
                .serializable(consistency.equals("s")));
  }

  private Entry listed(UsageGetResponse response, long levels) throws Failure {
    List<Entry> children = new ArrayList<>();
    for (Usage child : response.children()) {
      children.add(
          levels > 1 && !child.isKey()
              ? listed(usage(child.prefix()), levels - 1)
              : new Entry(child, List.of(), false));
    }
    return new Entry(response.totalOrEmpty(), children, response.more());
  }

  private void printChildren(Printer printer, Entry parent, String indent) {
    for (Entry child : parent.children) {
      printer.line(
          row(figure -> figure.applyAsLong(child.usage), indent + TerminalText.of(child.prefix())));
      printChildren(printer, child, indent + "  ");
    }
    if (parent.more) {
      printer.line(row(figure -> unlisted(parent, figure), indent + "(others; raise --limit)"));
    }
  }

  /** The levels are read one after the other, so a child can have outgrown its parent's figure. */
  private static long unlisted(Entry parent, ToLongFunction<Usage> figure) {
    long listed =
        parent.children.stream().mapToLong(child -> figure.applyAsLong(child.usage)).sum();
    return Math.max(0, figure.applyAsLong(parent.usage) - listed);
  }

  private String row(ToLongFunction<ToLongFunction<Usage>> figures, String label) {
    return ROW.formatted(
        count(figures.applyAsLong(Usage::keys)),
        ByteSize.format(figures.applyAsLong(Usage::liveBytes)),
        liveOnly ? "-" : ByteSize.format(figures.applyAsLong(Usage::historyBytes)),
        liveOnly ? "-" : count(figures.applyAsLong(Usage::recentWrites)),
        label);
  }

  private static String count(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /** Unlike the response, this has all figures, even those that are 0. */
  private static String jsonFields(Entry entry) {
    var json = new StringBuilder("\"prefix\":\"");
    json.append(Base64.getEncoder().encodeToString(entry.prefix().unsafeArray()));
    json.append("\",\"name\":").append(GoJson.string(TerminalText.of(entry.prefix())));
    json.append(",\"is_key\":").append(entry.usage.isKey());
    json.append(",\"keys\":").append(entry.usage.keys());
    json.append(",\"live_bytes\":").append(entry.usage.liveBytes());
    json.append(",\"history_bytes\":").append(entry.usage.historyBytes());
    json.append(",\"recent_writes\":").append(entry.usage.recentWrites());
    json.append(",\"more\":").append(entry.more).append(",\"children\":");
    return json
        + entry.children.stream()
            .map(child -> "{" + jsonFields(child) + "}")
            .collect(Collectors.joining(",", "[", "]"));
  }
}
