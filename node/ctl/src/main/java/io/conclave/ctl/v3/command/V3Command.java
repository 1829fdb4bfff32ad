package io.conclave.ctl.v3.command;

import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * A command that does work, as opposed to a group of commands. Its options and parameters may have
 * the types {@code Bytes} and {@code Duration}, the latter in Go's notation. Commands check the
 * number of their arguments themselves, because etcdctl has its own message and status for each.
 */
public abstract class V3Command {
  @Spec public CommandSpec spec;

  public abstract void run() throws Failure;

  public final Program program() {
    return (Program) spec.root().userObject();
  }

  /** Returns the root of a command that only etcdctl has. */
  public final Program.Online root() {
    return (Program.Online) program();
  }

  public final Console console() {
    return program().console();
  }

  /** Returns the client for the global flags. The first use may prompt for a password. */
  public final Client client() throws Failure {
    return root().client(console());
  }

  /**
   * Like {@link #client}, for a command whose standard output is a file, which no prompt may spoil.
   */
  public final Client clientPromptingOnStderr() throws Failure {
    return root().client(console().printingToStderr());
  }

  /** Returns the printer for {@code --write-out} and {@code --hex}. */
  public final Printer printer() throws Failure {
    return program().printer();
  }

  /** Whether the simple format of the command is YAML, so that {@code -w yaml} names it too. */
  public boolean printsYaml() {
    return false;
  }

  /** Returns whether the command line has this option of the command. */
  public final boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }

  /** Returns the only argument, or fails with etcdctl's {@code message}. */
  public static <T> T only(List<T> arguments, String message) throws Failure {
    requireCount(arguments, 1, message);
    return arguments.getFirst();
  }

  public static void requireCount(List<?> arguments, int count, String message) throws Failure {
    if (arguments.size() != count) {
      throw Exit.BAD_ARGUMENTS.because(message);
    }
  }

  /** Reads a value of {@code --consistency}. */
  public static boolean isSerializable(String consistency) throws Failure {
    return switch (consistency) {
      case "l" -> false;
      case "s" -> true;
      default -> throw Exit.BAD_FEATURE.because("unknown consistency flag \"" + consistency + "\"");
    };
  }

  /** Refuses every output format but the simple one and {@code others}. */
  public final void requireSimpleFormat(Printer.Format... others) throws Failure {
    Printer.Format format = printer().format();
    if (format != Printer.Format.SIMPLE && !List.of(others).contains(format)) {
      throw printer().unsupported();
    }
  }

  /** Refuses {@code --hex} in a command that prints keys for people. */
  public final void refuseHex(String command) throws Failure {
    if (printer().hex()) {
      throw Exit.BAD_FEATURE.because(
          command + " does not support --hex; it always escapes bytes that are not text");
    }
  }

  /**
   * Asks a question, and fails unless the answer is yes.
   *
   * @param otherwise says what has not happened then
   */
  public final void confirm(String question, String otherwise) throws Failure {
    try {
      if (!console().confirms(question)) {
        throw Exit.ERROR.because(otherwise + ": answer y, or add --yes");
      }
    } catch (IOException broken) {
      throw Exit.IO.because("cannot read the answer (" + broken.getMessage() + "): add --yes");
    }
  }
}
