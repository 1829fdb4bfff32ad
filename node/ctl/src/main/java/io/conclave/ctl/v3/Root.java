package io.conclave.ctl.v3;

import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.BriefCommands;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GlobalFlags;
import io.conclave.ctl.v3.command.ModelTable;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.command.Program;
import io.conclave.ctl.v3.command.QuickModel;
import io.conclave.ctl.v3.command.Syntax;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.ctl.v3.etcd.AlarmGroup;
import io.conclave.ctl.v3.etcd.AuthGroup;
import io.conclave.ctl.v3.etcd.CompactionCommand;
import io.conclave.ctl.v3.etcd.DefragCommand;
import io.conclave.ctl.v3.etcd.DelCommand;
import io.conclave.ctl.v3.etcd.ElectCommand;
import io.conclave.ctl.v3.etcd.EndpointGroup;
import io.conclave.ctl.v3.etcd.GetCommand;
import io.conclave.ctl.v3.etcd.LeaseCommands;
import io.conclave.ctl.v3.etcd.LockCommand;
import io.conclave.ctl.v3.etcd.MemberGroup;
import io.conclave.ctl.v3.etcd.MoveLeaderCommand;
import io.conclave.ctl.v3.etcd.PutCommand;
import io.conclave.ctl.v3.etcd.RoleGroup;
import io.conclave.ctl.v3.etcd.SnapshotGroup;
import io.conclave.ctl.v3.etcd.TxnCommand;
import io.conclave.ctl.v3.etcd.UserGroup;
import io.conclave.ctl.v3.etcd.WatchCommand;
import io.conclave.ctl.v3.own.ArchiveGroup;
import io.conclave.ctl.v3.own.DuCommand;
import io.conclave.ctl.v3.own.DumpCommand;
import io.conclave.ctl.v3.own.HistoryCommand;
import io.conclave.ctl.v3.own.LoadCommand;
import io.conclave.ctl.v3.own.LsCommand;
import io.conclave.ctl.v3.own.QuotaGroup;
import io.conclave.ctl.v3.own.UndoCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The root of the v3 commands: parses a command line, and runs its command or prints help. */
@Command(
    name = "conclavectl",
    description =
        "A client for Conclave and etcd. Each option of all commands can also be set by a variable,"
            + " such as ETCDCTL_ENDPOINTS. 'conclavectl help COMMAND' explains a command.",
    footer = "%nThe commands of the v2 API, such as set and mkdir: ETCDCTL_API=2 conclavectl help")
public final class Root implements Program.Online {
  /** The first words of the commands that etcdctl 3 has. */
  public static final List<String> COMMANDS =
      List.of(
          "put",
          "get",
          "del",
          "txn",
          "watch",
          "compaction",
          "lease",
          "lock",
          "elect",
          "member",
          "endpoint",
          "alarm",
          "defrag",
          "move-leader",
          "snapshot",
          "user",
          "role",
          "auth",
          "check",
          "make-mirror",
          "migrate",
          "downgrade",
          "version");

  /** The commands of etcdctl 3 that are not included, each with its remedy. */
  private static final Map<String, String> OMITTED =
      Map.of(
          "make-mirror", "use the etcdctl of etcd 3 for it",
          "migrate", "Conclave serves v2 and v3 from the same keys",
          "downgrade", "it applies only to versions of etcd");

  /** The commands that only Conclave has. Those that v2 lacks work with any {@code ETCDCTL_API}. */
  public static final List<String> OWN_COMMANDS =
      List.of("ls", "history", "undo", "dump", "load", "du", "quota", "archive");

  private static final Optional<QuickModel> QUICK =
      BriefCommands.ARE_ALONE ? QuickModel.stored() : Optional.empty();

  @Mixin private final GlobalFlags flags = new GlobalFlags();
  private final Console console;
  private final List<String> words;
  private Client clientOrNull;

  Root(Console console, List<String> words) {
    this.console = console;
    this.words = words;
  }

  /** Creates a command or a group. A switch loads only the class that is needed. */
  private static Optional<Object> create(String name) {
    return Optional.ofNullable(
        switch (name) {
          case "put" -> new PutCommand();
          case "get" -> new GetCommand();
          case "del" -> new DelCommand();
          case "txn" -> new TxnCommand();
          case "watch" -> new WatchCommand();
          case "compaction" -> new CompactionCommand();
          case "lease" -> new LeaseCommands();
          case "lock" -> new LockCommand();
          case "elect" -> new ElectCommand();
          case "version" -> new VersionCommand();

          // Administration
          case "member" -> new MemberGroup();
          case "endpoint" -> new EndpointGroup();
          case "alarm" -> new AlarmGroup();
          case "defrag" -> new DefragCommand();
          case "move-leader" -> new MoveLeaderCommand();
          case "snapshot" -> new SnapshotGroup();
          case "user" -> new UserGroup();
          case "role" -> new RoleGroup();
          case "auth" -> new AuthGroup();
          case "check" -> new CheckGroup();

          // Conclave's own
          case "ls" -> new LsCommand();
          case "history" -> new HistoryCommand();
          case "undo" -> new UndoCommand();
          case "dump" -> new DumpCommand();
          case "load" -> new LoadCommand();
          case "du" -> new DuCommand();
          case "quota" -> new QuotaGroup();
          case "archive" -> new ArchiveGroup();

          default -> OMITTED.containsKey(name) ? new OmittedCommand(OMITTED.get(name)) : null;
        });
  }

  /** Returns whether a command or a group has this name. */
  public static boolean has(String name) {
    return COMMANDS.contains(name) || OWN_COMMANDS.contains(name);
  }

  /** Returns the names of the commands that do more than to fail. */
  public static List<String> includedNames() {
    return names().filter(name -> !OMITTED.containsKey(name)).toList();
  }

  private static Stream<String> names() {
    return Stream.concat(COMMANDS.stream(), OWN_COMMANDS.stream());
  }

  /** Returns the only command of etcdctl 3 that begins with {@code word}, or else the word. */
  public static String expanded(String word) {
    List<String> matching = COMMANDS.stream().filter(name -> name.startsWith(word)).toList();
    return matching.size() == 1 ? matching.getFirst() : word;
  }

  /**
   * Runs a command line.
   *
   * @param others the names and purposes of the commands that picocli does not parse
   */
  public static void run(List<String> words, Console console, Supplier<Map<String, String>> others)
      throws Failure {
    if (words.stream().anyMatch(Words::hasLostBytes)) {
      throw Exit.BAD_ARGUMENTS.because(
          "an argument is not UTF-8: pass such a value on standard input");
    }
    try {
      Optional<ParseResult> parsed = parseQuickly(words, words, console);
      if (parsed.isPresent()) {
        of(parsed.get()).runWithVariables(parsed.get(), words);
      } else {
        new Root(console, words).run(others);
      }
    } catch (ParameterException invalid) {
      List<String> known = new ArrayList<>(includedNames());
      known.addAll(others.get().keySet());
      throw Syntax.failure(invalid, known).ofInvalidSetting();
    }
  }

  private static Root of(ParseResult parsed) {
    return (Root) parsed.commandSpec().userObject();
  }

  private static Optional<ParseResult> parseQuickly(
      List<String> given, List<String> words, Console consoleOrNull) {
    return QUICK.flatMap(model ->
        model.parse(
            new Root(consoleOrNull, words),
            "conclavectl",
            given,
            flag -> consoleOrNull != null && Variables.isSet(flag, consoleOrNull)));
  }

  /** Returns the {@link ModelTable} of the brief commands, which the build stores. */
  public static String modelTable() {
    List<Class<?>> commands = new ArrayList<>();
    for (String name : names().toList()) {
      if (BriefCommands.NAMES.contains(name)) {
        commands.add(create(name).orElseThrow().getClass());
      }
    }
    return ModelTable.of(Root.class, commands);
  }

  /** Returns the words with the name of their v3 command first; see {@link Syntax}. */
  public static List<String> withCommandFirst(List<String> words) {
    return Syntax.withCommandFirst(new Root(null, words).commandLine(words), words);
  }

  /** Returns whether the v3 commands have the command of a line, and all of its flags. */
  public static boolean accepts(List<String> words) {
    List<String> given = Syntax.withHelpAsFlag(words);
    return parses(given) || parses(withCommandFirst(given));
  }

  private static boolean parses(List<String> words) {
    if (parseQuickly(words, words, null).isPresent()) {
      return true;
    }
    try {
      ParseResult parsed =
          new Root(null, words).commandLine(words).parseArgs(words.toArray(String[]::new));
      // Beside --help, picocli tolerates unknown words.
      return parsed.asCommandLineList().getLast().getUnmatchedArguments().isEmpty();
    } catch (ParameterException invalid) {
      return false;
    }
  }

  /** Returns the description of all commands. */
  public static CommandLine allCommands() {
    return new Root(null, List.of()).commandLine(names().toList());
  }

  /** Builds only the commands that the words name, because reflection on all of them is slow. */
  CommandLine commandLine(List<String> names) {
    var line = new CommandLine(this);
    // picocli reads an initial value late, so a switch after the command would undo the same one
    // before it.
    line.getCommandSpec().options().forEach(OptionSpec::initialValue);
    for (String word : names) {
      String name = expanded(word);
      if (!line.getSubcommands().containsKey(name)
          && (!BriefCommands.ARE_ALONE || BriefCommands.NAMES.contains(name))) {
        create(name).ifPresent(command -> line.addSubcommand(name, command));
      }
    }
    return Syntax.configure(line);
  }

  private void run(Supplier<Map<String, String>> others) throws Failure {
    List<String> given = Syntax.withHelpAsFlag(words);
    CommandLine line = commandLine(given);
    ParseResult parsed;
    try {
      parsed = line.parseArgs(given.toArray(String[]::new));
    } catch (ParameterException invalid) {
      List<String> moved = Syntax.withCommandFirst(line, given);
      if (moved.equals(given)) {
        throw invalid;
      }
      new Root(console, moved).run(others); // this one has already received some flags
      return;
    }
    CommandLine last = parsed.asCommandLineList().getLast();
    if (!(last.getCommand() instanceof V3Command) && !last.getUnmatchedArguments().isEmpty()) {
      throw new UnmatchedArgumentException(last, last.getUnmatchedArguments()); // as in 'help typo'
    }
    if (flags.help || !(last.getCommand() instanceof V3Command)) {
      console
          .out()
          .print(
              last == line
                  ? V3Help.overview(allCommands().getCommandSpec(), others.get())
                  : V3Help.of(last.getCommandSpec()));
      return;
    }
    runWithVariables(parsed, given);
  }

  private void runWithVariables(ParseResult parsed, List<String> given) throws Failure {
    boolean isOwn = OWN_COMMANDS.contains(parsed.subcommand().commandSpec().name());
    List<String> all = Variables.flags(parsed, console, isOwn);
    ParseResult complete = parsed;
    if (!all.isEmpty()) {
      all.addAll(given);
      complete =
          parseQuickly(all, words, console)
              .orElseGet(() ->
                  new Root(console, words).commandLine(all).parseArgs(all.toArray(String[]::new)));
    }
    of(complete).execute(complete);
  }

  private void execute(ParseResult parsed) throws Failure {
    V3Command command = parsed.asCommandLineList().getLast().getCommand();
    if (command.printsYaml() && flags.format.equals("yaml")) {
      flags.format = "simple";
    }
    printer(); // refuses an unknown format before anything is changed
    try {
      command.run();
    } finally {
      if (clientOrNull != null) {
        clientOrNull.close();
      }
    }
  }

  @Override
  public Console console() {
    return console;
  }

  @Override
  public List<String> words() {
    return words;
  }

  @Override
  public GlobalFlags flags() {
    return flags;
  }

  @Override
  public Client client(Console prompts) throws Failure {
    if (clientOrNull == null) {
      clientOrNull = flags.client(prompts);
    }
    return clientOrNull;
  }

  @Override
  public Printer printer() throws Failure {
    return Printer.of(console, flags.format, flags.hex);
  }
}
