package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.BrowseLeasesRequest;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowsedLease;
import io.conclave.net.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** A command that shows some of the leases, asks the user, and then revokes them. */
abstract class LeaseSweep extends V3Command {
  static final int BATCH = 1_000;

  @Option(names = "--dry-run", description = "only show the leases")
  boolean dryRun;

  @Option(
      names = {"--yes", "-y"},
      description = "revoke them without asking")
  boolean yes;

  abstract void sweep(Printer printer) throws Failure;

  @Override
  public final void run() throws Failure {
    requireSimpleFormat();
    try {
      sweep(printer());
    } catch (CallFailure failure) {
      throw failure.code() == Code.UNIMPLEMENTED
          ? Exit.BAD_FEATURE.because(
              "lease " + spec.name() + " needs Conclave: use 'lease revoke' with this server")
          : failure;
    }
  }

  /** Returns all leases, each with its first keys. */
  final List<BrowsedLease> leases() throws Failure {
    List<BrowsedLease> all = new ArrayList<>();
    long from = 0;
    do {
      var page =
          client()
              .call(BrowseService.BROWSE_LEASES, new BrowseLeasesRequest().from(from).limit(BATCH));
      all.addAll(page.leases());
      from = page.next();
    } while (from != 0);
    return all;
  }

  final void confirm(String question) throws Failure {
    if (!yes) {
      confirm(question, "no lease was revoked");
    }
  }
}
