package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.LockState;
import io.conclave.ctl.process.LockedCommand;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.signal.Signals;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code lock}. Under the name {@code conclavectl}, it stops its command when the lock is lost.
 * Under etcd's name the command runs on, as with etcdctl. Both fail if the lock was not held to the
 * end.
 */
@Command(name = "lock", description = "hold a lock until Ctrl-C, or while a command runs")
public final class LockCommand extends V3Command {
  private static final long TTL_SECONDS = 10;
  private static final long TTL_SECONDS_IF_ZERO = 60;

  @Parameters(
      paramLabel = "NAME [[--] COMMAND...]",
      hideParamSyntax = true,
      description = "the command gets $ETCD_LOCK_KEY and the fencing token $ETCD_LOCK_REV")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--ttl",
      paramLabel = "SECONDS",
      description =
          "time until the lock of a killed holder expires (10; 30 for a command without"
              + " ETCDCTL_API)")
  long ttlSeconds = TTL_SECONDS;

  @Override
  public void run() throws Failure {
    if (arguments.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "lock takes a lock name argument and an optional command to execute");
    }
    List<String> command = arguments.subList(1, arguments.size());
    boolean isAsInV2 = !command.isEmpty() && isAsInV2();
    // The probe chooses the JSON gateway behind a proxy for HTTP/1.
    boolean isReached = !command.isEmpty() && console().isOwnName() && client().reachesMember();
    if (isAsInV2 && isReached) {
      try {
        client().addPublishedEndpoints();
      } catch (CallFailure failure) {
        if (failure.status() == Failure.NO_CONNECTION) {
          throw failure; // A second login would fail too. Other problems recur with the lease.
        }
      }
    }
    long seconds = isAsInV2 && !isGiven("--ttl") ? LockState.TTL_SECONDS : ttlSeconds;
    try (var session =
        new Session(
            client(),
            Words.bytes(arguments.getFirst()),
            isAsInV2,
            seconds > 0 ? seconds : TTL_SECONDS_IF_ZERO,
            console())) {
      RangeResponse own = session.acquire(Bytes.EMPTY);
      if (!command.isEmpty()) {
        execute(command, session, own);
        return;
      }
      new KeyPrinter(printer()).print(own);
      console().out().flush();
      if (!session.holdUntilSignal()) {
        throw Exit.ERROR.because("session expired");
      }
    }
  }

  /** Unless the user asks for etcdctl 3, a line that v2 also accepts runs its command as in v2. */
  private boolean isAsInV2() {
    return console().isOwnName() && console().variable("ETCDCTL_API").isEmpty();
  }

  private void execute(List<String> command, Session session, RangeResponse own) throws Failure {
    KeyValue key = own.kvs().getFirst();
    Map<String, String> variables =
        Map.of(
            "ETCD_LOCK_KEY", key.key().utf8(),
            "ETCD_LOCK_REV", Long.toString(own.headerOrEmpty().revision()),
            "CONCLAVE_LOCK_KEY", key.key().utf8(),
            "CONCLAVE_LOCK_INDEX", Long.toString(key.createRevision()));
    int status;
    try {
      status =
          console().isOwnName()
              ? runWhileHeld(command, variables, session.state())
              : ChildCommand.run(command, variables, console(), session::signal);
    } catch (IOException failed) {
      throw Exit.ERROR.because(failed.getMessage());
    }
    if (status == 0 || session.state().isLost()) {
      session.state().confirm(session::isHeld);
    }
    if (status != 0) {
      throw new Failure(status, "Error: exit status " + status);
    }
  }

  private int runWhileHeld(List<String> words, Map<String, String> variables, LockState lock)
      throws IOException, Failure {
    ChildCommand.requireText(words);
    console().out().flush();
    var command = new LockedCommand(words, lock, !isAsInV2());
    Thread owner = Thread.currentThread();
    List<Runnable> restoreSignals =
        Signals.TERMINATING.keySet().stream()
            .map(name -> Signals.on(name, () -> command.forward(name, owner::interrupt)))
            .toList();
    try {
      return command.run(variables);
    } catch (IOException failed) {
      throw ChildCommand.notStarted(words, failed);
    } finally {
      restoreSignals.forEach(Runnable::run);
    }
  }
}
