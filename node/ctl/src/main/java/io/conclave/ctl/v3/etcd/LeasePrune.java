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
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code lease prune}. The cluster checks again that each lease has no keys. */
@Command(name = "prune", description = "show the leases without keys, and revoke them")
final class LeasePrune extends V3Command {
  private static final int BATCH = 1_000;

  @Option(names = "--dry-run", description = "only show the leases")
  boolean dryRun;

  @Option(
      names = {"--yes", "-y"},
      description = "revoke them without asking")
  boolean yes;

  @Override
  public void run() throws Failure {
    Printer printer = printer();
    if (printer.format() != Printer.Format.SIMPLE) {
      throw printer.unsupported();
    }
    try {
      List<PrunedLease> unused = show(printer);
      printer.line("found " + TerminalText.count(unused.size(), "lease") + " without keys");
      if (!dryRun && !unused.isEmpty()) {
        confirm();
        revoke(unused, printer);
      }
    } catch (CallFailure failure) {
      throw failure.code() == Code.UNIMPLEMENTED
          ? Exit.BAD_FEATURE.because(
              "lease prune needs a Conclave later than 1.2.0: use 'lease revoke' with this server")
          : failure;
    }
  }

  private List<PrunedLease> show(Printer printer) throws Failure {
    List<PrunedLease> unused = new ArrayList<>();
    long from = 0;
    do {
      var page =
          client()
              .call(BrowseService.BROWSE_LEASES, new BrowseLeasesRequest().from(from).limit(BATCH));
      for (BrowsedLease lease : page.leases()) {
        if (lease.keyCount() == 0) {
          unused.add(new PrunedLease().id(lease.id()));
          printer.line(LeaseCommands.describe(lease.id(), lease.grantedTtl(), lease.ttl()));
        }
      }
      from = page.next();
    } while (from != 0);
    return unused;
  }

  private void confirm() throws Failure {
    try {
      if (!yes && !console().confirms("Revoke them, even if a client still renews them?")) {
        throw Exit.ERROR.because("no lease was revoked: answer y, or add --yes");
      }
    } catch (IOException broken) {
      throw Exit.IO.because("cannot read the answer (" + broken.getMessage() + "): add --yes");
    }
  }

  private void revoke(List<PrunedLease> leases, Printer printer) throws Failure {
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
    if (revoked < leases.size()) {
      printer.line("skipped " + (leases.size() - revoked) + " that got a key or ended meanwhile");
    }
  }
}
