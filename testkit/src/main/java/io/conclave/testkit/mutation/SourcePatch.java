package io.conclave.testkit.mutation;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A deliberate bug as a small source patch in the format of {@code git diff}. The lines before the
 * first file describe the bug; one of them may say {@code found by SomeTest#someMethod}.
 *
 * <p>Line numbers are ignored: the lines of a hunk must occur exactly once in their file, so that a
 * patch still applies when other parts of the file change.
 *
 * @param name the patch's file name without its extension
 * @param title one sentence that describes the bug
 * @param test the test that finds the bug; empty if the ordinary seeds of the simulation do
 * @param files the hunks, by file path relative to the project root
 */
public record SourcePatch(
    String name, String title, Optional<String> test, Map<String, List<Hunk>> files) {
  private static final String ENDING = ".patch";
  private static final Pattern TEST = Pattern.compile("found by (\\w+#\\w+)");

  /** Consecutive lines and their replacement. */
  public record Hunk(List<String> before, List<String> after) {}

  /** Reads all patches in {@code directory}, sorted by name. */
  public static List<SourcePatch> readAll(Path directory) throws IOException {
    List<SourcePatch> patches = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + ENDING)) {
      for (Path file : files) {
        patches.add(read(file));
      }
    }
    patches.sort((a, b) -> a.name().compareTo(b.name()));
    return patches;
  }

  public static SourcePatch read(Path file) throws IOException {
    String fileName = file.getFileName().toString();
    String name = fileName.substring(0, fileName.length() - ENDING.length());
    return parse(name, Files.readAllLines(file));
  }

  static SourcePatch parse(String name, List<String> lines) {
    Optional<String> test = Optional.empty();
    Map<String, List<Hunk>> files = new TreeMap<>();
    List<Hunk> hunks = List.of();
    Hunk hunk = null;
    for (String line : lines) {
      Matcher killer = TEST.matcher(line);
      if (files.isEmpty() && killer.find()) {
        test = Optional.of(killer.group(1));
      } else if (line.startsWith("+++ b/")) {
        hunks =
            files.computeIfAbsent(line.substring("+++ b/".length()), unused -> new ArrayList<>());
        hunk = null;
      } else if (line.startsWith("@@")) {
        hunk = new Hunk(new ArrayList<>(), new ArrayList<>());
        hunks.add(hunk);
      } else if (line.startsWith("--- a/")) {
        hunk = null;
      } else if (hunk != null) {
        add(hunk, line);
      }
    }
    if (files.isEmpty()) {
      throw new IllegalArgumentException(name + " changes nothing");
    }
    return new SourcePatch(name, lines.getFirst(), test, files);
  }

  private static void add(Hunk hunk, String line) {
    char kind = line.isEmpty() ? ' ' : line.charAt(0);
    String text = line.isEmpty() ? "" : line.substring(1);
    if (kind == ' ' || kind == '-') {
      hunk.before().add(text);
    }
    if (kind == ' ' || kind == '+') {
      hunk.after().add(text);
    }
  }

  /**
   * Returns the patched sources by path, without changing any file.
   *
   * @param root root directory of the project
   * @throws IllegalStateException if a hunk does not match exactly once
   */
  public Map<String, String> apply(Path root) throws IOException {
    Map<String, String> changed = new TreeMap<>();
    for (Map.Entry<String, List<Hunk>> file : files.entrySet()) {
      List<String> lines = new ArrayList<>(Files.readAllLines(root.resolve(file.getKey())));
      for (Hunk hunk : file.getValue()) {
        apply(file.getKey(), lines, hunk);
      }
      changed.put(file.getKey(), String.join("\n", lines) + "\n");
    }
    return changed;
  }

  private void apply(String path, List<String> lines, Hunk hunk) {
    int at = Collections.indexOfSubList(lines, hunk.before());
    if (at < 0 || at != Collections.lastIndexOfSubList(lines, hunk.before())) {
      throw new IllegalStateException(
          "patch %s: these lines must stand at exactly one place of %s:%n%s"
              .formatted(name, path, String.join("\n", hunk.before())));
    }
    List<String> place = lines.subList(at, at + hunk.before().size());
    place.clear();
    place.addAll(hunk.after());
  }
}
