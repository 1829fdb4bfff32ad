package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.MoveLeaderRequest;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.net.grpc.StatusResponse;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code move-leader}. As in etcdctl, the leader must be among the endpoints. */
@Command(name = "move-leader", description = "transfer the leadership to another member")
public final class MoveLeaderCommand extends AdminCommand {
  @Parameters(paramLabel = "ID", hideParamSyntax = true, description = "the new leader")
  List<String> arguments = new ArrayList<>();

  @Override
  public void run() throws Failure {
    long target = GoNumbers.parseId(only(arguments, "move-leader command needs 1 argument"), "%s");
    List<String> endpoints = client().endpoints();
    Failure failure =
        Exit.BAD_ARGUMENTS.because(
            "no leader endpoint given at [" + String.join(" ", endpoints) + "]");
    for (String endpoint : endpoints) {
      try (Client one = client().at(endpoint)) {
        StatusResponse status;
        try {
          status = one.call(MaintenanceService.STATUS, new StatusRequest());
        } catch (CallFailure unavailable) {
          failure = unavailable; // It matters only if no other endpoint is the leader.
          continue;
        }
        long leader = status.leader();
        if (leader == status.headerOrEmpty().memberId()) {
          MoveLeaderRequest request = new MoveLeaderRequest().targetId(target);
          printWithoutFields(
              one.call(MaintenanceService.MOVE_LEADER, request),
              "Leadership transferred from %x to %x".formatted(leader, target));
          return;
        }
      }
    }
    throw failure;
  }
}
