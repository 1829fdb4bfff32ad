package io.conclave.testkit.commands;

import io.conclave.testkit.golden.BodyDifference;
import io.conclave.testkit.golden.Json;
import io.conclave.testkit.golden.JsonParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A recording of the output and exit status of etcdctl 2.3.8, command by command. The file has one
 * JSON object per line: a header, then the steps.
 *
 * @param servers how many members it needs; none, one or three
 * @param variables of the environment of all its commands
 */
record CommandRecording(
    String scenario, int servers, Map<String, String> variables, List<Step> steps) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Healthy means that a majority confirms within this time. */
  private static final Duration HEALTH_TIMEOUT = Duration.ofSeconds(1);

  private static final Pattern TIME_LIMIT = Pattern.compile("-(?:ttl|timeout)[ =]([1-9]\\d*)(ms)?");

  /** One line of the file. The first field that the replay knows determines the kind of step. */
  record Step(int number, Json.Obj line) {
    boolean has(String name) {
      return line.has(name);
    }

    String text(String name) {
      return CommandRecording.text(line, name);
    }

    long number(String name, long otherwise) {
      return has(name) ? Long.parseLong(line.find(name).orElseThrow().text()) : otherwise;
    }

    List<String> arguments() {
      return texts(line, "args");
    }

    Map<String, String> variables() {
      return CommandRecording.variables(line);
    }

    /** Whether this step is a health check. */
    boolean isAboutHealth() {
      return has("expect") && has("program") && arguments().contains("cluster-health");
    }

    /** Returns the shortest TTL or timeout that this step sets or is subject to. */
    Optional<Duration> timeLimit() {
      return Stream.concat(
              TIME_LIMIT
                  .matcher(String.join(" ", arguments()))
                  .results()
                  .map(found ->
                      Duration.parse("PT" + found.group(1) + "S")
                          .dividedBy(found.group(2) == null ? 1 : 1000)),
              isAboutHealth() ? Stream.of(HEALTH_TIMEOUT) : Stream.empty())
          .min(Duration::compareTo);
    }

    /** The store's index after it, as an offset. */
    OptionalLong index() {
      return has("index") ? OptionalLong.of(number("index", 0)) : OptionalLong.empty();
    }

    /** Whether it ended with this status when it was recorded. */
    boolean expects(int status) {
      return line.find("expect").orElseThrow() instanceof Json.Obj expected
          && expected.find("rc").filter(rc -> rc.text().equals("" + status)).isPresent();
    }

    /**
     * Returns a longer timeout than the recorded one, so that a busy machine causes no difference.
     */
    Duration patience() {
      return has("timeoutMs") ? Duration.ofMillis(10 * number("timeoutMs", 0)) : PATIENCE;
    }

    /** Returns the command as it is typed, for messages. */
    String describe() {
      return has("program")
          ? text("program") + " " + String.join(" ", arguments())
          : line.text().replaceAll(",\"expect\".*", "");
    }
  }

  /**
   * The outcome of a step. An empty component was not recorded or does not apply.
   *
   * @param status of the process; a death by signal n counts as 128 + n
   */
  record Outcome(Optional<Integer> status, Optional<String> out, Optional<String> err) {
    static final Outcome NOTHING =
        new Outcome(Optional.empty(), Optional.empty(), Optional.empty());

    static Outcome printed(String out) {
      return new Outcome(Optional.empty(), Optional.of(out), Optional.empty());
    }
  }

  static CommandRecording read(Path path) throws IOException {
    List<String> lines = Files.readAllLines(path);
    Json.Obj header = (Json.Obj) JsonParser.parse(lines.getFirst());
    List<Step> steps = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      steps.add(new Step(steps.size() + 1, (Json.Obj) JsonParser.parse(line)));
    }
    int servers = Integer.parseInt(header.find("servers").orElseThrow().text());
    return new CommandRecording(
        text(header, "scenario"), servers, variables(header), List.copyOf(steps));
  }

  /** Lists how an outcome differs from the recorded one. TTLs may lag by {@code lagSeconds}. */
  static List<String> differences(Step step, Outcome got, long lagSeconds) {
    Json.Obj expected = (Json.Obj) step.line().find("expect").orElse(new Json.Obj(List.of()));
    String comparison = step.has("compare") ? step.text("compare") : "";
    List<String> differences = new ArrayList<>();
    expected
        .find("rc")
        .filter(status -> !status.text().equals(got.status().map(Object::toString).orElse("")))
        .ifPresent(status ->
            differences.add("status " + got.status().orElse(null) + ", expected " + status.text()));
    if (expected.has("mode") && !got.out().equals(Optional.of(text(expected, "mode")))) {
      differences.add("mode " + got.out().orElse(""));
    }
    if (!comparison.equals("rc") && !comparison.equals("names")) {
      boolean anyOrder = comparison.equals("lines");
      compare(differences, "stdout", expected, got.out(), anyOrder, lagSeconds);
      if (!comparison.equals("rc+stdout")) {
        compare(differences, "stderr", expected, got.err(), anyOrder, lagSeconds);
      }
    }
    for (String name : texts(expected, "names")) {
      String word = name.startsWith("-") ? "--?" + name.substring(1) : name;
      if (!Pattern.compile("(?<![\\w-])" + word + "(?![\\w-])")
          .matcher(got.out().orElse(""))
          .find()) {
        differences.add("stdout does not name " + name);
      }
    }
    if (!differences.isEmpty() && got.err().isPresent()) {
      differences.add("stderr was " + got.err().get());
    }
    return differences;
  }

  private static void compare(
      List<String> differences,
      String stream,
      Json.Obj expected,
      Optional<String> got,
      boolean anyOrder,
      long lagSeconds) {
    if (expected.has(stream)) {
      String want = anyOrder ? sorted(text(expected, stream)) : text(expected, stream);
      String is = anyOrder ? sorted(got.orElse("")) : got.orElse("");
      if (!isSame(want, BodyDifference.withTtlsOf(want, is, lagSeconds))) {
        differences.add(stream + " is\n" + is + "expected\n" + want);
      }
    }
  }

  private static String sorted(String lines) {
    String[] parts = lines.split("\n");
    Arrays.sort(parts);
    return String.join("\n", parts);
  }

  /** {@code <any>} stands for any text within a line. */
  private static boolean isSame(String want, String got) {
    List<String> parts = Arrays.stream(want.split("<any>", -1)).map(Pattern::quote).toList();
    return Pattern.matches(String.join("[^\n]*", parts), got);
  }

  private static String text(Json.Obj object, String name) {
    return ((Json.Str) object.find(name).orElseThrow()).value();
  }

  private static List<String> texts(Json.Obj object, String name) {
    Json.Arr list = (Json.Arr) object.find(name).orElse(new Json.Arr(List.of()));
    return list.elements().stream().map(element -> ((Json.Str) element).value()).toList();
  }

  private static Map<String, String> variables(Json.Obj object) {
    Map<String, String> variables = new LinkedHashMap<>();
    if (object.find("env").orElse(null) instanceof Json.Obj all) {
      all.members().forEach(one -> variables.put(one.name(), ((Json.Str) one.value()).value()));
    }
    return variables;
  }
}
