package io.conclave.ctl.v3;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/** A command of etcdctl 3 that is not included. It accepts any arguments, and names the remedy. */
@Command(hidden = true)
class OmittedCommand extends V3Command {
  @Unmatched List<String> ignored = new ArrayList<>();

  private final String remedy;

  OmittedCommand(String remedy) {
    this.remedy = remedy;
  }

  @Override
  public void run() throws Failure {
    throw Exit.BAD_FEATURE.because(spec.name() + " is not included in conclavectl: " + remedy);
  }
}
