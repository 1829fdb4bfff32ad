package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaderResponse;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.StatusRequest;
import io.conclave.signal.Signals;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code elect}. */
@Command(name = "elect", description = "campaign in an election until Ctrl-C, or observe it")
public final class ElectCommand extends V3Command {
  private static final long TTL_SECONDS = 60;

  @Parameters(
      paramLabel = "NAME [PROPOSAL]",
      hideParamSyntax = true,
      description = "the proposal is the value that observers see")
  List<Bytes> arguments = new ArrayList<>();

  @Option(
      names = {"--listen", "-l"},
      description = "print each leader instead of campaigning")
  boolean listen;

  /** The revision of the proposal that was printed last. */
  private long printed;

  @Override
  public void run() throws Failure {
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw Exit.BAD_ARGUMENTS.because(
          "elect takes one election name argument and an optional proposal argument");
    }
    if (listen != (arguments.size() == 1)) {
      throw Exit.BAD_ARGUMENTS.because(
          listen ? "proposal given but -l is set" : "no proposal argument but -l not set");
    }
    if (listen) {
      observeUntilSignal();
      return;
    }
    try (var session =
        new Session(
            client(), arguments.getFirst(), /* isAsInV2= */ false, TTL_SECONDS, console())) {
      RangeResponse own = session.acquire(arguments.getLast());
      print(own);
      if (!session.holdUntilSignal()) {
        throw Exit.ERROR.because("elect: session expired");
      }
    }
  }

  private void observeUntilSignal() throws Failure {
    client()
        .call(MaintenanceService.STATUS, new StatusRequest()); // fails if no member is reachable
    Thread thread = Thread.currentThread();
    List<Runnable> restoreSignals =
        Stream.of("INT", "TERM").map(name -> Signals.on(name, thread::interrupt)).toList();
    try {
      while (true) {
        try {
          observe();
        } catch (CallFailure failure) {
          if (Thread.interrupted()) {
            return;
          }
          client().recover(failure);
        }
      }
    } finally {
      restoreSignals.forEach(Runnable::run);
    }
  }

  private void observe() throws Failure {
    try (var stream =
        client().open(ElectionService.OBSERVE, new LeaderRequest().name(arguments.getFirst()))) {
      for (Optional<LeaderResponse> next = stream.next(); next.isPresent(); next = stream.next()) {
        KeyValue leader = next.get().kv().orElseThrow();
        if (leader.modRevision() != printed) {
          printed = leader.modRevision();
          print(new RangeResponse().header(next.get().header()).kvs(List.of(leader)));
        }
      }
    }
    throw Exit.ERROR.because("elect: observer lost");
  }

  private void print(RangeResponse leader) throws Failure {
    new KeyPrinter(printer()).print(leader.withoutCount());
    console().out().flush();
  }
}
