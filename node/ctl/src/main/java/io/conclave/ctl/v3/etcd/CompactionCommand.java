package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.net.grpc.CompactionRequest;
import io.conclave.net.grpc.KvService;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code compaction}. */
@Command(name = "compaction", description = "discard the history before a revision")
public final class CompactionCommand extends V3Command {
  @Parameters(
      paramLabel = "REVISION",
      hideParamSyntax = true,
      description = "the oldest revision to keep")
  List<String> arguments = new ArrayList<>();

  @Option(names = "--physical", description = "wait until the old revisions have been removed")
  boolean physical;

  @Override
  public void run() throws Failure {
    String number = only(arguments, "compaction command needs 1 argument");
    long revision = GoNumbers.parse(number, 10, Exit.ERROR, "%s");
    client().call(KvService.COMPACT, new CompactionRequest().revision(revision).physical(physical));
    printer().line("compacted revision " + revision);
  }
}
