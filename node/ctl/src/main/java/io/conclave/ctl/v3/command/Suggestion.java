package io.conclave.ctl.v3.command;

import io.conclave.node.flags.NearestWord;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the command or flag that a user has meant by an unknown word. */
public final class Suggestion {
  /** The words that other programs have, each with our commands for that job. */
  private static final Map<String, String> SYNONYMS =
      Map.of(
          "delete", "del delete remove",
          "remove", "del delete remove",
          "rm", "delete remove",
          "list", "ls",
          "ls", "list",
          "create", "put add",
          "status", "doctor",
          "health", "doctor",
          "export", "dump",
          "restore", "snapshot");

  private Suggestion() {}

  /** Returns a synonym among the known words, or else the one with the nearest spelling. */
  public static Optional<String> of(String typed, Collection<String> known) {
    for (String synonym : SYNONYMS.getOrDefault(typed, "").split(" ", -1)) {
      if (known.contains(synonym)) {
        return Optional.of(synonym);
      }
    }
    return NearestWord.to(typed, known);
  }

  /** Compares long flags without their dashes, which would make all short names look alike. */
  public static Optional<String> ofFlag(String typed, Collection<String> known) {
    List<String> names =
        known.stream()
            .filter(flag -> flag.startsWith("--"))
            .map(flag -> flag.substring(2))
            .toList();
    return NearestWord.to(typed.replaceFirst("^--?", "").split("=", 2)[0], names)
        .map(name -> "--" + name);
  }
}
