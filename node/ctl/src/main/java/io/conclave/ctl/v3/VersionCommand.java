package io.conclave.ctl.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.V3Command;
import picocli.CommandLine.Command;

/** {@code version}. */
@Command(name = "version", description = "print the version of etcd whose output is reproduced")
final class VersionCommand extends V3Command {
  @Override
  public void run() throws Failure {
    String name = program() instanceof Etcdutl ? Etcdutl.NAME : "etcdctl";
    String version = (console().isEtcd37() ? EtcdVersion.V3_ONLY : EtcdVersion.V3).server();
    printer().line(name + " version: " + version);
    printer().line("API version: " + version.substring(0, version.lastIndexOf('.')));
  }
}
