package io.conclave.ctl.v3;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.Program;
import io.conclave.ctl.v3.command.Syntax;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.ctl.v3.etcd.FileHashCommand;
import io.conclave.ctl.v3.etcd.OfflineDefrag;
import io.conclave.ctl.v3.etcd.SnapshotGroup;
import io.conclave.ctl.v3.etcd.SnapshotRestore;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The root of the commands of {@code etcdutl}, which work on files. They read no {@code ETCDCTL_*}
 * variables and connect to no member.
 */
@Command(
    name = Etcdutl.NAME,
    description = "The commands of etcdutl, which work on snapshot files and data directories.",
    subcommands = {
      Etcdutl.Snapshot.class,
      FileHashCommand.class,
      OfflineDefrag.class,
      VersionCommand.class
    })
public final class Etcdutl implements Program {
  /** The launcher passes this name as the first word. */
  public static final String NAME = "etcdutl";

  @Option(
      names = {"--write-out", "-w"},
      scope = CommandLine.ScopeType.INHERIT,
      paramLabel = "FORMAT",
      description = "simple, json, table or fields")
  String format = "simple";

  @Option(
      names = "--timeout",
      scope = CommandLine.ScopeType.INHERIT,
      paramLabel = "TIME",
      description = "no effect: no command waits for the lock of a database")
  Duration lockTimeout = Duration.ZERO;

  @Option(
      names = {"--help", "-h"},
      scope = CommandLine.ScopeType.INHERIT,
      usageHelp = true,
      description = "show this help")
  boolean help;

  private final Console console;

  @Command(
      name = "snapshot",
      description = "inspect or restore a snapshot file",
      subcommands = {SnapshotGroup.Status.class, SnapshotRestore.class})
  static final class Snapshot {}

  Etcdutl(Console console) {
    this.console = console;
  }

  /** Runs a command line. */
  public static void run(List<String> words, Console console) throws Failure {
    var program = new Etcdutl(console);
    CommandLine line = program.commandLine();
    List<String> given = Syntax.withCommandFirst(line, Syntax.withHelpAsFlag(words));
    CommandLine last;
    try {
      last = line.parseArgs(given.toArray(String[]::new)).asCommandLineList().getLast();
    } catch (ParameterException invalid) {
      throw Syntax.failure(invalid, Syntax.listedCommands(line));
    }
    if (!program.help && last.getCommand() instanceof V3Command command) {
      program.printer(); // refuses an unknown format before anything is changed
      command.run();
    } else {
      console.out().print(V3Help.of(last.getCommandSpec()));
    }
  }

  CommandLine commandLine() {
    return Syntax.configure(
        new CommandLine(this)
            .addSubcommand("backup", new OmittedCommand("use 'conclavectl backup --data-dir'"))
            .addSubcommand("migrate", new OmittedCommand("it applies only to versions of etcd")));
  }

  @Override
  public Console console() {
    return console;
  }

  @Override
  public Printer printer() throws Failure {
    return Printer.of(console, format, false);
  }
}
