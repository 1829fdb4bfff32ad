package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.net.grpc.BrowsedLease;
import io.conclave.net.grpc.CleanupService;
import io.conclave.net.grpc.LeasePruneRequest;
import io.conclave.net.grpc.PrunedLease;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code lease prune}. The cluster checks again that each lease has no keys. */
@Command(
    name = "prune",
    description = "show the leases that have no keys and are not renewed, and revoke them")
final class LeasePrune extends LeaseSweep {
  @Option(
      names = "--older-than",
      paramLabel = "TIME",
      description = "select the leases that were neither granted nor renewed within this time")
  @Nullable Duration olderThan;

  @Override
  void sweep(Printer printer) throws Failure {
    if (olderThan != null && olderThan.isNegative()) {
      throw Exit.BAD_ARGUMENTS.because("--older-than must not be negative");
    }
    Set<Long> unused = show(printer);
    if (!dryRun && !unused.isEmpty()) {
      confirm("Revoke them, even if a client may still want to use one?");
      // A client may have renewed a lease while the user read the list.
      List<PrunedLease> still =
          withoutKeys().stream()
              .filter(lease -> unused.contains(lease.id()) && isIdle(lease))
              .map(lease -> new PrunedLease().id(lease.id()))
              .toList();
      revoke(still, unused.size(), printer);
    }
  }

  /** A lease that a client has renewed ends by itself when the renewals stop. */
  private boolean isIdle(BrowsedLease lease) {
    if (olderThan == null) {
      return !lease.renewed();
    }
    // The remaining TTL is rounded down, so the age may be up to a second less than it seems.
    long ageSeconds = Math.max(0, lease.grantedTtl() - lease.ttl() - 1);
    return Duration.ofSeconds(ageSeconds).compareTo(olderThan) >= 0;
  }

  private Set<Long> show(Printer printer) throws Failure {
    List<BrowsedLease> all = withoutKeys();
    Set<Long> unused = new HashSet<>();
    for (BrowsedLease lease : all) {
      if (isIdle(lease)) {
        unused.add(lease.id());
        printer.line(LeaseCommands.describe(lease.id(), lease.grantedTtl(), lease.ttl()));
      }
    }
    printer.line("found " + TerminalText.count(unused.size(), "lease") + " without keys");
    if (unused.size() < all.size()) {
      printer.line(
          "left "
              + (all.size() - unused.size())
              + " more alone, which "
              + (olderThan == null
                  ? "clients renew; --older-than selects by the last renewal instead"
                  : "were granted or renewed within that time"));
    }
    return unused;
  }

  private List<BrowsedLease> withoutKeys() throws Failure {
    return leases().stream().filter(lease -> lease.keyCount() == 0).toList();
  }

  private void revoke(List<PrunedLease> leases, int shown, Printer printer) throws Failure {
    printer.out().flush();
    long revoked = 0;
    try {
      for (int first = 0; first < leases.size(); first += BATCH) {
        var batch = leases.subList(first, Math.min(leases.size(), first + BATCH));
        revoked +=
            client()
                .call(CleanupService.LEASE_PRUNE, new LeasePruneRequest().leases(batch))
                .revoked();
      }
    } finally {
      printer.line("revoked " + TerminalText.count(revoked, "lease"));
    }
    if (revoked < shown) {
      printer.line(
          "skipped " + (shown - revoked) + " that got a key, were renewed or ended meanwhile");
    }
  }
}
