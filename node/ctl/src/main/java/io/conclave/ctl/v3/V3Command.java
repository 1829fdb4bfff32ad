package io.conclave.ctl.v3;

import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A command that does work, as opposed to a group of commands. Its options and parameters may have
 * the types {@code Bytes} and {@code Duration}, the latter in Go's notation. Commands check the
 * number of their arguments themselves, because etcdctl has its own message and status for each.
 */
abstract class V3Command {
  @Spec CommandSpec spec;

  abstract void run() throws Failure;

  final Program program() {
    return (Program) spec.root().userObject();
  }

  /** Returns the root of a command that only etcdctl has. */
  final Program.Online root() {
    return (Program.Online) program();
  }

  final Console console() {
    return program().console();
  }

  /** Returns the client for the global flags. The first use may prompt for a password. */
  final Client client() throws Failure {
    return root().client();
  }

  /** Returns the printer for {@code --write-out} and {@code --hex}. */
  final Printer printer() throws Failure {
    return program().printer();
  }

  /** Returns whether the command line has this option of the command. */
  final boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }
}
