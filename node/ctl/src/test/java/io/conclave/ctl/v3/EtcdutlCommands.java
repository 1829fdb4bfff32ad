package io.conclave.ctl.v3;

import picocli.CommandLine.Model.CommandSpec;

/** Describes the commands of {@link Etcdutl} for the tests that list them. */
public final class EtcdutlCommands {
  private EtcdutlCommands() {}

  /** Returns the description of all commands. */
  @SuppressWarnings("NullAway") // these commands are only described, and never run
  public static CommandSpec all() {
    return new Etcdutl(null).commandLine().getCommandSpec();
  }
}
