package io.conclave.ctl.syntax;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.Root;
import io.conclave.ctl.v3.command.Suggestion;
import io.conclave.go.GoText;
import io.conclave.go.TypedDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A parsed command line of {@code conclavectl}.
 *
 * <p>Options may appear anywhere, with one dash or two, and take their value from the next word or
 * after {@code =}. A {@code --} ends the options. If it follows a positional argument, it is kept
 * as an argument itself, so {@code exec-watch KEY -- COMMAND -x} can find where its command starts.
 * For {@code lock}, all words after the name of the command to run are arguments even without
 * {@code --}.
 *
 * @param topic the words that name the command: none, a group, or a complete command
 * @param command the command; empty if {@code topic} is incomplete, so that only help can be shown
 * @param positional the arguments that are not options
 * @param options all values given for each option, in order
 * @param spellings the names of the options as they were typed, without dashes
 */
public record Arguments(
    String topic,
    Optional<Command> command,
    List<String> positional,
    Map<Option, List<String>> options,
    Set<String> spellings) {

  public static Arguments parse(List<String> words) throws Failure {
    return new Reader(words).read();
  }

  /** Returns whether an option has a spelling that etcdctl 3 has, and etcdctl 2 lacks. */
  public boolean hasSpellingOfV3() {
    return spellings.stream()
        .anyMatch(name -> options.keySet().stream().noneMatch(option -> option.isNamedInV2(name)));
  }

  /** Returns whether the line names this command. */
  public boolean is(Command wanted) {
    return command.equals(Optional.of(wanted));
  }

  /** Returns the format of the output. */
  public String format() {
    return text(Option.WRITE_OUT).or(() -> text(Option.OUTPUT)).orElse("simple");
  }

  /** Refuses a format that the command lacks. As in etcdctl 2, {@code --output} is not checked. */
  public void checkFormat() throws Failure {
    Command chosen = command.orElseThrow();
    if (options.containsKey(Option.WRITE_OUT) && !chosen.formats().contains(format())) {
      throw Failure.usage(
          "%s has no format '%s': it prints %s"
              .formatted(topic, format(), String.join(" or ", chosen.formats())));
    }
  }

  /** Returns a copy in which {@code --endpoints} is replaced by the given endpoints. */
  public Arguments withEndpoints(String endpoints) {
    Map<Option, List<String>> changed = new EnumMap<>(Option.class);
    changed.putAll(options);
    changed.put(Option.ENDPOINTS, List.of(endpoints));
    return new Arguments(topic, command, positional, changed, spellings);
  }

  /**
   * Fails with the message {@code text} unless there are exactly {@code count} positional
   * arguments.
   */
  public void require(int count, String text) throws Failure {
    if (positional.size() != count) {
      throw new Failure(Failure.REFUSED, text);
    }
  }

  /** Returns whether a boolean option is on. */
  public boolean is(Option option) {
    return options.containsKey(option) && GoText.bool(options.get(option).getLast()).orElseThrow();
  }

  /** Returns the last value given for the option. */
  public Optional<String> text(Option option) {
    return Optional.ofNullable(options.get(option)).map(List::getLast);
  }

  /** Returns all values given for the option. */
  public List<String> all(Option option) {
    return options.getOrDefault(option, List.of());
  }

  /** Returns the option's numeric value, or zero if it is not given. */
  public long number(Option option) {
    return GoText.number(text(option).orElse("0"));
  }

  public Duration duration(Option option, Duration otherwise) {
    return text(option).map(TypedDuration::parse).orElse(otherwise);
  }

  private static final class Reader {
    private final List<String> words;
    private final Map<Option, List<String>> options = new EnumMap<>(Option.class);
    private final List<String> positional = new ArrayList<>();
    private final Set<String> spellings = new HashSet<>();
    private String topic = "";
    private Optional<Command> command = Optional.empty();
    private int next;

    private Reader(List<String> words) {
      this.words = words;
    }

    private Arguments read() throws Failure {
      if (!Words.areText(words)) {
        throw Failure.usage("an argument is not UTF-8: pass such a value on standard input");
      }
      while (next < words.size()) {
        String word = words.get(next++);
        if (word.equals("--")) {
          if (!positional.isEmpty()) {
            positional.add(word);
          }
          if (command.isPresent()) {
            positional.addAll(words.subList(next, words.size()));
            break;
          }
        } else if (word.length() > 1 && word.startsWith("-")) {
          option(word);
        } else if (command.isPresent()) {
          positional.add(word);
          if (command.get() == Command.LOCK && positional.size() == 2) {
            positional.addAll(words.subList(next, words.size()));
            break;
          }
        } else {
          name(word);
        }
      }
      for (Option option : options.keySet()) {
        if (command.isPresent()
            && !Command.GLOBAL.contains(option)
            && !command.get().options().contains(option)) {
          throw unknown(option.dashed());
        }
      }
      return new Arguments(topic, command, List.copyOf(positional), options, Set.copyOf(spellings));
    }

    /**
     * Consumes one word of the command's name. {@code help} may appear anywhere among those words.
     */
    private void name(String word) throws Failure {
      if (word.equals("help") || word.equals("h")) {
        options.put(Option.HELP, List.of("true"));
        return;
      }
      String longer = topic.isEmpty() ? word : topic + " " + word;
      command = Command.named(longer);
      if (command.isEmpty() && (!topic.isEmpty() || Command.of(word).isEmpty())) {
        throw unknownCommand(word, longer);
      }
      topic = longer;
    }

    private Failure unknownCommand(String word, String whole) {
      if (topic.isEmpty() && Root.has(word)) {
        return Failure.usage("'" + word + "' is a command of v3, but ETCDCTL_API is 2");
      }
      List<String> known = new ArrayList<>();
      if (topic.isEmpty()) {
        known.addAll(Command.firstWords());
        known.addAll(Root.includedNames());
      } else {
        Command.of(topic).forEach(one -> known.add(one.words().substring(topic.length() + 1)));
      }
      Optional<String> meant = Suggestion.of(word, known).map(name -> (topic + " " + name).strip());
      return Failure.usage("there is no command '" + whole + "'" + Help.advice(meant, "help"));
    }

    private void option(String word) throws Failure {
      String text = word.substring(word.startsWith("--") ? 2 : 1);
      int equals = text.indexOf('=');
      String name = equals < 0 ? text : text.substring(0, equals);
      Option option = find(name, word);
      String value = "true";
      if (equals >= 0) {
        value = text.substring(equals + 1);
      } else if (!option.isSwitch()) {
        if (next == words.size()) {
          throw Failure.usage(option.dashed() + " needs a value: " + option.usage());
        }
        value = words.get(next++);
      }
      option.check(option.dashed(), value);
      spellings.add(name);
      options.computeIfAbsent(option, first -> new ArrayList<>()).add(value);
      if (topic.isEmpty() && (option == Option.HELP || option == Option.VERSION)) {
        next = words.size();
      }
    }

    /**
     * Looks up an option by name. Until the command is known, the options of all commands are
     * accepted.
     */
    private Option find(String name, String word) throws Failure {
      for (Option option : command.isEmpty() ? List.of(Option.values()) : known()) {
        if (option.isNamed(name)) {
          return option;
        }
      }
      throw unknown(word);
    }

    private List<Option> known() {
      List<Option> known = new ArrayList<>(Command.GLOBAL);
      known.addAll(command.map(Command::options).orElse(List.of(Option.VERSION)));
      return known;
    }

    private Failure unknown(String word) {
      List<String> spellings = known().stream().map(Option::dashed).toList();
      String where = topic.isEmpty() ? "" : " of " + topic;
      String value =
          positional.isEmpty()
              ? ""
              : "; a value that begins with a dash needs -- before all arguments";
      return Failure.usage(
          "there is no option "
              + word
              + where
              + Help.advice(Suggestion.ofFlag(word, spellings), (topic + " --help").strip())
              + value);
    }
  }
}
