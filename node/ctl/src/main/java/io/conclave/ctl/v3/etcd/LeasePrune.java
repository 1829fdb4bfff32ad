package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.BrowseLeasesRequest;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowsedLease;
import io.conclave.net.grpc.CleanupService;
import io.conclave.net.grpc.LeasePruneRequest;
import io.conclave.net.grpc.PrunedLease;
import io.conclave.net.grpc.Status.Code;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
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
final class LeasePrune extends V3Command {
  private static final int BATCH = 1_000;

  @Option(names = "--dry-run", description = "only show the leases")
  boolean dryRun;

  @Option(
      names = {"--yes", "-y"},
      description = "revoke them without asking")
  boolean yes;

  @Option(
      names = "--older-than",
      paramLabel = "TIME",
      description = "select the leases that were neither granted nor renewed within this time")
  @Nullable Duration olderThan;

  @Override
  public void run() throws Failure {
    Printer printer = printer();
    if (printer.format() != Printer.Format.SIMPLE) {
      throw printer.unsupported();
    }
    if (olderThan != null && olderThan.isNegative()) {
      throw Exit.BAD_ARGUMENTS.because("--older-than must not be negative");
    }
    try {
      Set<Long> unused = show(printer);
      if (!dryRun && !unused.isEmpty()) {
        confirm();
        // A client may have renewed a lease while the user read the list.
        List<PrunedLease> still =
            withoutKeys().stream()
                .filter(lease -> unused.contains(lease.id()) && isIdle(lease))
                .map(lease -> new PrunedLease().id(lease.id()))
                .toList();
        revoke(still, unused.size(), printer);
      }
    } catch (CallFailure failure) {
      throw failure.code() == Code.UNIMPLEMENTED
          ? Exit.BAD_FEATURE.because(
              "lease prune needs a Conclave later than 1.2.0: use 'lease revoke' with this server")
          : failure;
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
    List<BrowsedLease> unused = new ArrayList<>();
    long from = 0;
    do {
      var page =
          client()
              .call(BrowseService.BROWSE_LEASES, new BrowseLeasesRequest().from(from).limit(BATCH));
      page.leases().stream().filter(lease -> lease.keyCount() == 0).forEach(unused::add);
      from = page.next();
    } while (from != 0);
    return unused;
  }

  private void confirm() throws Failure {
    try {
      if (!yes && !console().confirms("Revoke them, even if a client may still want to use one?")) {
        throw Exit.ERROR.because("no lease was revoked: answer y, or add --yes");
      }
    } catch (IOException broken) {
      throw Exit.IO.because("cannot read the answer (" + broken.getMessage() + "): add --yes");
    }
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
