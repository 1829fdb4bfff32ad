package io.conclave.testkit.packages;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A page whose {@code sh} blocks run as a whole. A {@code text} block after one is its output. */
record GuidePage(String text) {
  private static final Pattern HEADING_OR_STEP =
      Pattern.compile("(?ms)^##+ ([^\n]+)|^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```)?");

  /**
   * One block of commands.
   *
   * @param name the heading above it and its number there, such as {@code start-the-members-2}
   */
  record Step(String name, MatchResult match) {
    String commands() {
      return match.group(2);
    }

    Optional<String> shownOutput() {
      return Optional.ofNullable(match.group(3));
    }
  }

  List<Step> steps() {
    List<Step> steps = new ArrayList<>();
    String section = "top";
    int number = 0;
    for (MatchResult match : HEADING_OR_STEP.matcher(text).results().toList()) {
      if (match.group(1) == null) {
        number++;
        steps.add(new Step(section + "-" + number, match));
      } else {
        section = match.group(1).toLowerCase(Locale.ROOT).replaceAll("\\W+", "-");
        number = 0;
      }
    }
    return steps;
  }

  /** Replaces each output that the page shows. The keys are the names of the steps. */
  GuidePage withOutputs(Map<String, String> outputs) {
    var changed = new StringBuilder(text);
    for (Step step : steps().reversed()) {
      if (step.shownOutput().isPresent()) {
        changed.replace(step.match().start(3), step.match().end(3), outputs.get(step.name()));
      }
    }
    return new GuidePage(changed.toString());
  }
}
