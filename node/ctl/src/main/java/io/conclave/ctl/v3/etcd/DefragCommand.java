package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.go.GoText;
import io.conclave.net.grpc.DefragmentRequest;
import io.conclave.net.grpc.MaintenanceService;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code defrag}. It calls one endpoint at a time, because the call blocks a member of etcd. */
@Command(name = "defrag", description = "defragment each endpoint; Conclave never needs this")
public final class DefragCommand extends PerEndpointCommand {
  @Option(names = "--cluster", description = "use the client URLs of all members")
  boolean cluster;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "only check that this is a data directory")
  String directory = "";

  @Override
  boolean isForCluster() {
    return cluster;
  }

  @Override
  public void run() throws Failure {
    if (!directory.isEmpty()) {
      OfflineDefrag.check(directory, console());
      return;
    }
    boolean failed = false;
    for (String endpoint : endpoints()) {
      Result<?> result =
          callOne(
              client(),
              endpoint,
              one -> one.call(MaintenanceService.DEFRAGMENT, new DefragmentRequest()));
      if (result.response().isPresent()) {
        String took = console().isEtcd37() ? ". took " + GoText.text(result.took()) : "";
        printLines("Finished defragmenting etcd member[" + endpoint + "]" + took);
        console().out().flush();
      } else {
        printFailure("Failed to defragment etcd member[%s] (%s)", result);
        failed = true;
      }
    }
    if (failed) {
      throw Exit.ERROR.silently();
    }
  }
}
