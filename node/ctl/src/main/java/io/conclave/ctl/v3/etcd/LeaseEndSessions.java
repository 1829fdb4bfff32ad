package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.keyspace.key.LockNames;
import io.conclave.net.grpc.BrowseLeasesRequest;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowsedLease;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;

/**
 * The command {@code lease end-sessions}. After lost writes, a lease without keys may have lost the
 * write that took a lock, and one with a lock may have lost the write that released it. A jump
 * revokes those that it is sure of, and this command also guesses from the names of keys.
 */
@Command(
    name = "end-sessions",
    description = "after lost writes, show the leases that look like locks, and revoke them")
final class LeaseEndSessions extends LeaseSweep {

  @Override
  void sweep(Printer printer) throws Failure {
    List<BrowsedLease> all = leases();
    List<Long> keyless = new ArrayList<>();
    List<Long> locking = new ArrayList<>();
    for (BrowsedLease lease : all) {
      String line = LeaseCommands.describe(lease.id(), lease.grantedTtl(), lease.ttl());
      Optional<Bytes> lock = lockOf(lease);
      if (lock.isPresent()) {
        locking.add(lease.id());
        printer.line(
            "%s, %s, in the lock %s"
                .formatted(
                    line,
                    TerminalText.count(lease.keyCount(), "key"),
                    TerminalText.line(lock.get().utf8())));
      } else if (lease.keyCount() == 0) {
        keyless.add(lease.id());
        printer.line(line + ", no keys");
      }
    }
    int found = keyless.size() + locking.size();
    printer.line(
        "found %s, and left %d with other keys alone"
            .formatted(TerminalText.count(found, "session"), all.size() - found));
    if (!dryRun && found > 0) {
      confirm("Revoke them, and delete all their keys?");
      printer.out().flush();
      // A holder whose key was lost must end before a revocation passes its lock on.
      keyless.addAll(locking);
      revoke(keyless, printer);
    }
  }

  private Optional<Bytes> lockOf(BrowsedLease lease) throws Failure {
    Optional<BrowsedLease> page = Optional.of(lease);
    while (page.isPresent()) {
      Optional<Bytes> lock =
          page.get().keys().stream()
              .flatMap(key -> LockNames.lockOf(key, lease.id()).stream())
              .findFirst();
      if (lock.isPresent() || page.get().nextKey().isEmpty()) {
        return lock;
      }
      var next =
          new BrowseLeasesRequest().id(lease.id()).fromKey(page.get().nextKey()).limit(BATCH);
      page = client().call(BrowseService.BROWSE_LEASES, next).leases().stream().findFirst();
    }
    return Optional.empty();
  }

  private void revoke(List<Long> leases, Printer printer) throws Failure {
    long revoked = 0;
    try {
      for (long id : leases) {
        var request = new LeaseRevokeRequest().id(id);
        if (client()
            .callUnless(EtcdError.LEASE_NOT_FOUND, LeaseService.LEASE_REVOKE, request)
            .isPresent()) {
          revoked++;
        }
      }
    } finally {
      printer.line("revoked " + TerminalText.count(revoked, "lease"));
    }
  }
}
