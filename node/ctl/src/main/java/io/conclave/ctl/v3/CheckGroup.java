package io.conclave.ctl.v3;

import io.conclave.ctl.v3.etcd.CheckPerf;
import picocli.CommandLine.Command;

/** The group {@code check}. */
@Command(
    name = "check",
    description = "check the performance of a cluster",
    subcommands = {CheckPerf.class, CheckGroup.Datascale.class})
final class CheckGroup {
  @Command(name = "datascale", hidden = true)
  static final class Datascale extends OmittedCommand {
    Datascale() {
      super("use the etcdctl of etcd 3 for it");
    }
  }
}
