package io.conclave.ctl.v3.own;

import io.conclave.base.ByteSize;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.v3.command.GoJson;
import io.conclave.net.grpc.QuotaUse;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;

/** Formats the use of quotas for {@code quota list} and {@code du}. */
final class QuotaReport {
  private static final String ROW = "%11s  %9s  %9s  %13s  %s";

  private QuotaReport() {}

  /** Returns a table with its titles, or no line if there are no quotas. */
  static List<String> lines(List<QuotaUse> quotas) {
    List<String> lines = new ArrayList<>();
    for (QuotaUse quota : quotas) {
      lines.add(
          ROW.formatted(
              ByteSize.format(quota.limitBytes()),
              ByteSize.format(quota.usedBytes()),
              Math.round(100.0 * quota.usedBytes() / quota.limitBytes()) + " %",
              quota.refusals(),
              TerminalText.of(quota.prefix())));
    }
    if (!lines.isEmpty()) {
      lines.addFirst(ROW.formatted("QUOTA", "USED", "SHARE", "REFUSED", "PREFIX"));
    }
    return lines;
  }

  /** Returns a JSON array that has all figures, even those that are 0. */
  static String json(List<QuotaUse> quotas) {
    return quotas.stream().map(QuotaReport::json).collect(Collectors.joining(",", "[", "]"));
  }

  private static String json(QuotaUse quota) {
    return "{\"prefix\":\"%s\",\"name\":%s,\"limit_bytes\":%s,\"used_bytes\":%s,\"refusals\":%s}"
        .formatted(
            Base64.getEncoder().encodeToString(quota.prefix().unsafeArray()),
            GoJson.string(TerminalText.of(quota.prefix())),
            quota.limitBytes(),
            quota.usedBytes(),
            quota.refusals());
  }
}
