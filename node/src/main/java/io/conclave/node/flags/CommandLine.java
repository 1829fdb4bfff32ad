package io.conclave.node.flags;

import io.conclave.api.EtcdVersion;
import io.conclave.node.log.StartupLog;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads the settings of a member from its command line, its {@link Variables} and its {@link
 * ConfigFile} (spec cli §1 to §4). A flag wins over its variable, and the file over both, unless it
 * would lift a restriction of access.
 */
public final class CommandLine {
  /** The subcommands of etcd 3, which Conclave does not have. */
  private static final Set<String> ETCD_PROXIES = Set.of("gateway", "grpc-proxy");

  /** The action that a command line requests. */
  public sealed interface Request {
    /** Start a member, provided that these values are consistent. */
    record Start(FlagValues values) implements Request {}

    /** Print this text on stdout, and end with exit code 0. */
    record Print(String text) implements Request {}

    /** Print the problem on stderr, and end with exit code 2. */
    record Misused(String problem) implements Request {}
  }

  private CommandLine() {}

  /**
   * Parses the flags, then the environment variables.
   *
   * @throws StartRefused for an argument that is not a flag, and for an invalid variable
   */
  public static Request read(
      List<String> arguments, Map<String, String> environment, StartupLog log) throws StartRefused {
    if (Etcd01Flags.isEtcd01CommandLine(arguments)) {
      return readEtcd01(Etcd01Flags.read(arguments, environment), environment, log);
    }
    if (!arguments.isEmpty() && ETCD_PROXIES.contains(arguments.getFirst())) {
      throw StartRefused.invalid(
          ("'etcd %s' is not supported: to forward the requests of local clients to a cluster,"
               + " start with --proxy on and --initial-cluster; to serve metrics on a port of their"
               + " own, give the member --listen-metrics-urls")
              .formatted(arguments.getFirst()));
    }
    GoArguments read = GoArguments.read(arguments);
    GivenFlags flags = new GivenFlags(log);
    Optional<String> problem = take(read.flags(), flags).or(read::problem);
    if (problem.isPresent()) {
      return new Request.Misused(
          problem.get() + suggestion(problem.get()) + " " + StartRefused.SEE_HELP);
    }
    if (read.help()) {
      return new Request.Print(FlagHelp.usage());
    }
    if (read.positional().isPresent()) {
      String word = read.positional().get();
      boolean isBump =
          arguments.indexOf(word) - 1 == arguments.indexOf("--bump-revision")
              && arguments.contains("--bump-revision");
      throw StartRefused.flags(
          "'"
              + word
              + "' is not a valid flag"
              + (isBump ? ": --bump-revision takes only a number in decimal digits" : ""));
    }
    if (new FlagValues(flags.values()).isOn(Flag.VERSION)) {
      return version(flags.values(), environment);
    }
    return new Request.Start(withOtherSources(flags.values(), flags.mentioned(), environment, log));
  }

  /** Combines the flags with the variables, and with the configuration file if one is named. */
  private static FlagValues withOtherSources(
      Map<Flag, String> flags,
      Set<Flag> onCommandLine,
      Map<String, String> environment,
      StartupLog log)
      throws StartRefused {
    GivenFlags variables = Variables.read(environment, flags, log);
    Map<Flag, String> given = new EnumMap<>(variables.values());
    given.putAll(flags);
    Set<Flag> mentioned = new HashSet<>(onCommandLine);
    mentioned.addAll(variables.mentioned());
    String file = given.getOrDefault(Flag.CONFIG_FILE, "");
    if (file.isEmpty()) {
      AddressVariables.restrict(given, flags.keySet(), mentioned, log);
      var values = new FlagValues(given);
      given
          .keySet()
          .removeIf(flag -> !flags.containsKey(flag) && !environment.containsKey(flag.variable()));
      OverlookedData.checkEtcd(
          dataDirectory(given), values, "it ignores a variable behind a byte order mark", log);
      return values;
    }
    log.info("reading the configuration file " + file);
    Map<Flag, String> inFile = ConfigFile.read(Path.of(file), log).values();
    Path ofEtcd = dataDirectory(inFile);
    given.forEach((flag, text) -> {
      String ofFile = inFile.getOrDefault(flag, "");
      if (flag.restrictsAccess() && (flag.isDefault(ofFile) || ofFile.equals("*"))) {
        inFile.put(flag, text);
      } else if (flag.appliesBesideFile()) {
        inFile.putIfAbsent(flag, text);
      }
      if (!text.equals(inFile.getOrDefault(flag, flag.etcd3DefaultText()))) {
        log.warn(
            "%s has no effect, because a configuration file is used: set %s in %s"
                .formatted(
                    flags.containsKey(flag) ? "--" + flag.flagName() : variables.nameOf(flag),
                    flag.flagName(),
                    file));
      }
    });
    var values = new FlagValues(inFile);
    OverlookedData.checkEarlierRelease(dataDirectory(given), values.dataDirectory(), file);
    OverlookedData.checkEtcd(ofEtcd, values, "it reads only " + file, log);
    return values;
  }

  private static Path dataDirectory(Map<Flag, String> given) {
    return new FlagValues(given).dataDirectory();
  }

  /** Prints the version that a member with these flags and variables reports to its clients. */
  private static Request version(Map<Flag, String> given, Map<String, String> environment) {
    Map<Flag, String> valid = new EnumMap<>(Flag.class);
    for (Flag flag :
        List.of(
            Flag.CONVENTIONS,
            Flag.V3,
            Flag.ENABLE_V2,
            Flag.V2_DEPRECATION,
            Flag.REPORTED_VERSION)) {
      String text = given.getOrDefault(flag, environment.getOrDefault(flag.variable(), ""));
      if (flag.kind().problemOf(flag, text).isEmpty()) {
        valid.put(flag, text);
      }
    }
    var values = new FlagValues(valid);
    EtcdVersion version =
        EtcdVersion.of(
            AccessFlags.servesV2(values),
            !values.text(Flag.V3).equals("off"),
            values.text(Flag.REPORTED_VERSION));
    return new Request.Print(BuildVersion.text(version));
  }

  /** Returns the end of an error message, which suggests the intended name for a mistyped flag. */
  private static String suggestion(String problem) {
    return Optional.of(problem)
        .filter(text -> text.startsWith(GoArguments.UNKNOWN))
        .map(text -> text.substring(GoArguments.UNKNOWN.length()))
        .flatMap(typed ->
            NearestWord.to(typed, Stream.of(Flag.values()).map(Flag::flagName).sorted().toList()))
        .map(name -> "; did you mean --" + name + "?")
        .orElse(problem.endsWith(".") ? "" : ".");
  }

  private static Request readEtcd01(
      Etcd01Flags first, Map<String, String> environment, StartupLog log) throws StartRefused {
    if (first.flags().containsKey(Flag.VERSION)) {
      return version(first.flags(), environment);
    }
    log.info("flags of etcd 0.1, which stand for: " + first.asCurrentCommandLine());
    return new Request.Start(
        withOtherSources(first.flags(), first.flags().keySet(), environment, log)
            .withEtcd01Options(first.cluster(), first.anew()));
  }

  /**
   * Adds the flags to {@code given}, and returns the problem of the first invalid one. The last
   * occurrence of a repeated flag counts, as in Go.
   */
  private static Optional<String> take(List<String> flags, GivenFlags given) {
    for (String word : flags) {
      int equals = word.indexOf('=');
      String name = word.substring(2, equals);
      String text = word.substring(equals + 1);
      Flag flag = Flag.named(name).orElseThrow();
      Optional<String> problem = given.add(flag, "--" + name, text);
      if (problem.isPresent()) {
        String form =
            flag.kind() == FlagKind.BOOLEAN
                ? "invalid boolean value \"%s\" for -%s: %s"
                : "invalid value \"%s\" for flag -%s: %s";
        return Optional.of(form.formatted(text, name, problem.get()));
      }
    }
    return Optional.empty();
  }
}
