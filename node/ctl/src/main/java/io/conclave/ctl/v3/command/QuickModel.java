package io.conclave.ctl.v3.command;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.IGetter;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;

/**
 * Builds picocli's model from a {@link ModelTable}, with only the commands and flags that a command
 * line names. That model has no texts, so help and errors need the one from the annotations.
 */
public final class QuickModel {
  /**
   * The class in {@code brief.jar} whose {@code toString} returns the table. The AOT cache holds
   * it, whereas reading a resource would open jars.
   */
  private static final String STORED = "io.conclave.ctl.v3.command.StoredTable";

  static final char COMMAND = 'c';
  static final char OPTION = 'o';
  static final char PARAMETERS = 'a';
  static final char SPEC = 's';
  static final char PARENT = 'p';
  static final String NONE = "-";

  private final String table;

  public QuickModel(String table) {
    this.table = table;
  }

  /** Reads the table of the build, if the class path has one. */
  public static Optional<QuickModel> stored() {
    try {
      return Optional.of(new QuickModel(create(STORED).toString()));
    } catch (ReflectiveOperationException missing) {
      return Optional.empty();
    }
  }

  /**
   * Parses a command line into {@code root}, which must be discarded if the result is empty.
   *
   * @param isAlsoNeeded selects further flags by their names
   * @return empty unless the line is valid and runs a command of the table
   */
  public Optional<ParseResult> parse(
      Object root, String name, List<String> words, Predicate<String> isAlsoNeeded) {
    try {
      var line = new CommandLine(build(root, root, words, isAlsoNeeded).name(name));
      ParseResult parsed =
          Syntax.configure(line)
              .setAbbreviatedSubcommandsAllowed(false)
              .parseArgs(words.toArray(new String[0]));
      List<CommandLine> commands = parsed.asCommandLineList();
      for (CommandLine each : commands) {
        if (each.isUsageHelpRequested()) {
          return Optional.empty();
        }
      }
      return commands.getLast().getCommand() instanceof V3Command
          ? Optional.of(parsed)
          : Optional.empty();
    } catch (ParameterException invalid) {
      return Optional.empty();
    } catch (ReflectiveOperationException stale) {
      throw new IllegalStateException("the table of commands does not match the classes", stale);
    }
  }

  private CommandSpec build(
      Object command, Object parent, List<String> words, Predicate<String> isAlsoNeeded)
      throws ReflectiveOperationException {
    CommandSpec spec = CommandSpec.wrapWithoutInspection(command).interpolateVariables(false);
    Map<String, CommandSpec> subcommands = new HashMap<>();
    for (String[] row : rowsOf(command.getClass())) {
      switch (row[0].charAt(0)) {
        case COMMAND -> {
          if (words.contains(row[2])) {
            subcommands.put(row[2], build(create(row[3]), command, words, isAlsoNeeded));
          }
        }
        case OPTION -> {
          String[] names = row[3].split(",", -1);
          if (isNamed(names, words, isAlsoNeeded)) {
            spec.addOption(option(names, Binding.of(command, row[2]), row));
          }
        }
        case PARAMETERS -> spec.addPositional(parameters(Binding.of(command, row[2]), row[3]));
        case SPEC -> Binding.of(command, row[2]).set(spec);
        case PARENT -> Binding.of(command, row[2]).set(parent);
        default -> throw new IllegalStateException("unknown kind of row: " + row[0]);
      }
    }
    subcommands.forEach(spec::addSubcommand);
    return spec;
  }

  private List<String[]> rowsOf(Class<?> command) {
    String cell = " " + command.getName() + " ";
    List<String[]> rows = new ArrayList<>();
    for (String row : table.split("\n", -1)) {
      if (row.startsWith(cell, 1)) {
        rows.add(row.split(" ", -1));
      }
    }
    return rows;
  }

  private static boolean isNamed(
      String[] names, List<String> words, Predicate<String> isAlsoNeeded) {
    for (String name : names) {
      for (String word : words) {
        if (word.startsWith(name)) {
          return true;
        }
      }
      if (isAlsoNeeded.test(name)) {
        return true;
      }
    }
    return false;
  }

  private static OptionSpec option(String[] names, Binding binding, String[] row)
      throws ReflectiveOperationException {
    OptionSpec.Builder option =
        OptionSpec.builder(names)
            .type(binding.field.varType())
            .getter(binding)
            .setter(binding)
            .hasInitialValue(false)
            .scopeType(Boolean.parseBoolean(row[5]) ? ScopeType.INHERIT : ScopeType.LOCAL)
            .usageHelp(Boolean.parseBoolean(row[6]));
    if (!row[4].equals(NONE)) {
      option.auxiliaryTypes(Class.forName(row[4]));
    }
    if (!row[7].equals(NONE)) {
      option.converters((ITypeConverter<?>) create(row[7]));
    }
    return option.build();
  }

  private static PositionalParamSpec parameters(Binding binding, String element)
      throws ReflectiveOperationException {
    return PositionalParamSpec.builder()
        .type(List.class)
        .auxiliaryTypes(Class.forName(element))
        .index("*")
        .arity("0..1")
        .getter(binding)
        .setter(binding)
        .hasInitialValue(false)
        .build();
  }

  private static Object create(String name) throws ReflectiveOperationException {
    var constructor = Class.forName(name).getDeclaredConstructor();
    constructor.setAccessible(true);
    return constructor.newInstance();
  }

  /**
   * A field of a command or of one of its mixins. Reflection, or a handle that must convert the
   * value, would generate classes in every run.
   */
  private record Binding(Object holder, VarHandle field) implements IGetter, ISetter {
    /** Follows a path of steps such as {@code Class#field}, which slashes separate. */
    static Binding of(Object holder, String path) throws ReflectiveOperationException {
      String[] steps = path.split("/", 2);
      String[] names = steps[0].split("#", 2);
      Class<?> type = Class.forName(names[0]);
      var lookup = MethodHandles.privateLookupIn(type, MethodHandles.lookup());
      var binding = new Binding(holder, lookup.unreflectVarHandle(type.getDeclaredField(names[1])));
      return steps.length == 1 ? binding : of(binding.get(), steps[1]);
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // picocli's signature
    public <T> T get() {
      if (field.varType() == boolean.class) {
        return (T) Boolean.valueOf((boolean) field.get(holder));
      }
      if (field.varType() == long.class) {
        return (T) Long.valueOf((long) field.get(holder));
      }
      return (T) field.get(holder);
    }

    @Override
    public <T> T set(T value) {
      if (field.varType() == boolean.class) {
        field.set(holder, ((Boolean) value).booleanValue());
      } else if (field.varType() == long.class) {
        field.set(holder, ((Long) value).longValue());
      } else {
        field.set(holder, value);
      }
      return value;
    }
  }
}
