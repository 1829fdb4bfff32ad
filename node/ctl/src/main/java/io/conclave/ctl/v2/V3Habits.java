package io.conclave.ctl.v2;

import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import io.conclave.ctl.v3.Root;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Tells a user without {@code ETCDCTL_API} where a command line that runs through v2 means
 * something else in etcdctl 3. The notes go to stderr, so the output and the exit code stay those
 * of v2.
 */
public final class V3Habits {
  /** The variables that change what {@code get} or {@code watch} of etcdctl 3 prints. */
  private static final List<String> VARIABLES =
      List.of("ETCDCTL_WRITE_OUT", "ETCDCTL_HEX", "ETCDCTL_WATCH_RANGE_END");

  /** Any other option in a line that runs through v2 shows that its author knows etcdctl 2. */
  private static final Set<String> SHARED_OPTIONS = Set.of("endpoints", "debug", "discovery-srv");

  private static final String RANGE_NOTE = noteOf("v2 reads only the first key", "read the range");

  private final List<String> words;
  private final Arguments arguments;
  private final Console console;

  public V3Habits(List<String> words, Arguments arguments, Console console) {
    this.words = words;
    this.arguments = arguments;
    this.console = console;
  }

  static void note(Console console, String difference, String toDo) {
    console.out().flush();
    console.err().println(noteOf(difference, toDo));
  }

  private static String noteOf(String difference, String toDo) {
    return "Note: " + difference + ". To " + toDo + ", set ETCDCTL_API=3.";
  }

  /** Names what v2 ignores before a watch begins to wait. */
  public void beforeV2() {
    if (is(Command.WATCH) && hasSurplus() && isAlsoV3()) {
      boolean hasCommand = arguments.positional().contains("--");
      note(
          console,
          "v2 ignores the words after the key",
          hasCommand ? "run the command" : "watch the range");
    }
    if (is(Command.GET) || is(Command.WATCH)) {
      for (String name : VARIABLES) {
        if (!console.variable(name).isEmpty()) {
          note(console, "v2 ignores " + name, "apply it");
        }
      }
    }
  }

  public void afterV2() {
    if (is(Command.GET) && arguments.positional().size() == 2 && isAlsoV3()) {
      console.out().flush();
      console.err().println(RANGE_NOTE);
    } else if (is(Command.WATCH)
        && !hasSurplus()
        && SHARED_OPTIONS.containsAll(arguments.spellings())) {
      note(
          console,
          "a watch of v2 ends after one change, unless it has --forever",
          "watch as etcdctl 3 does");
    }
  }

  /**
   * Returns if v3 is to run a line that has failed in v2. That is a {@code get} of a range in which
   * v3 finds keys.
   *
   * @throws Failure {@code failure} otherwise
   */
  public void requireFilledRange(Failure failure) throws Failure {
    List<String> keys = arguments.positional();
    if (failure.status() == Failure.NO_CONNECTION
        || !is(Command.GET)
        || keys.size() != 2
        || !isAlsoV3()) {
      throw failure;
    }
    if (!seemBounds(keys.getFirst(), keys.getLast())) {
      throw new Failure(failure.status(), failure.getMessage() + "\n" + RANGE_NOTE);
    }
    Cluster cluster = Cluster.connect(arguments, console, ErrorFormat.IN_DETAIL);
    if (!V3Keys.hasRange(keys.getFirst(), keys.getLast(), cluster)) {
      throw failure;
    }
  }

  /**
   * The bounds of a range begin alike, or are single letters. A stray word, as in {@code /app/my
   * key}, would make a range of unrelated keys. All paths begin with a slash, so that is no
   * likeness.
   */
  private static boolean seemBounds(String key, String end) {
    int first = key.startsWith("/") && end.startsWith("/") ? 1 : 0;
    return key.regionMatches(first, end, first, 1)
        || (key.substring(first) + " " + end.substring(first)).matches("\\p{Alnum} \\p{Alnum}");
  }

  /** Appends the help of v3 to that of v2, if both have the command. */
  public void addHelp() throws Failure {
    List<String> topic = new ArrayList<>(List.of(arguments.topic().split(" ", -1)));
    topic.add("--help");
    if (ApiChoice.isAutomatic(console)
        && Root.COMMANDS.contains(topic.getFirst())
        && Root.accepts(topic)) {
      console
          .out()
          .println(
              "\nThe form of etcdctl 3 runs with ETCDCTL_API=3, or with one of its own options:\n");
      Root.run(topic, console, Command::ofOperators);
    }
  }

  private boolean is(Command command) {
    return ApiChoice.isAutomatic(console)
        && !arguments.is(Option.HELP)
        && arguments.command().equals(Optional.of(command));
  }

  private boolean hasSurplus() {
    return arguments.positional().size() > 1;
  }

  private boolean isAlsoV3() {
    return Root.accepts(words);
  }
}
