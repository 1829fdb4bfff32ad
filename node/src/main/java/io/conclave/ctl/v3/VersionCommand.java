package io.conclave.ctl.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.ctl.process.Failure;
import picocli.CommandLine.Command;

/** {@code version}. */
@Command(name = "version", description = "print the version of etcdctl whose output is reproduced")
final class VersionCommand extends V3Command {
  @Override
  void run() throws Failure {
    printer().line("etcdctl version: " + EtcdVersion.V3.server());
    printer().line("API version: 3.5");
  }
}
