package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.RangeResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code lock}. */
@Command(name = "lock", description = "hold a lock until Ctrl-C, or while a command runs")
public final class LockCommand extends V3Command {
  private static final long TTL_SECONDS_IF_ZERO = 60;

  @Parameters(
      paramLabel = "NAME [[--] COMMAND...]",
      hideParamSyntax = true,
      description = "the command gets $ETCD_LOCK_KEY and the fencing token $ETCD_LOCK_REV")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--ttl",
      paramLabel = "SECONDS",
      description = "time until the lock of a killed holder expires (10)")
  long ttlSeconds = 10;

  @Override
  public void run() throws Failure {
    if (arguments.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "lock takes a lock name argument and an optional command to execute");
    }
    try (var session =
        new Session(client(), ttlSeconds > 0 ? ttlSeconds : TTL_SECONDS_IF_ZERO, console())) {
      RangeResponse own = session.acquire(Words.bytes(arguments.getFirst()), Bytes.EMPTY);
      if (arguments.size() > 1) {
        execute(session, own);
        return;
      }
      new KeyPrinter(printer()).print(own);
      console().out().flush();
      if (!session.holdUntilSignal()) {
        throw Exit.ERROR.because("session expired");
      }
    }
  }

  private void execute(Session session, RangeResponse own) throws Failure {
    Map<String, String> variables =
        Map.of(
            "ETCD_LOCK_KEY", own.kvs().getFirst().key().utf8(),
            "ETCD_LOCK_REV", Long.toString(own.headerOrEmpty().revision()));
    int status;
    try {
      status =
          ChildCommand.run(
              arguments.subList(1, arguments.size()), variables, console(), session::signal);
    } catch (IOException failed) {
      throw Exit.ERROR.because(failed.getMessage());
    }
    if (session.hasExpired()) {
      console().err().println("Warning: the lock was lost before the command ended");
    }
    if (status != 0) {
      throw new Failure(status, "Error: exit status " + status);
    }
  }
}
