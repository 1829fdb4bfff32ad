package io.conclave.ctl.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.Change;
import com.github.difflib.patch.DeltaType;
import com.github.difflib.patch.Patch;
import io.conclave.base.Bytes;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BiPredicate;

/** Describes the difference between two values: a unified diff for text, otherwise their sizes. */
final class ValueDiff {
  private static final int CONTEXT_LINES = 3;
  private static final int LINES_MAX = 500_000;

  /** The search for the shortest diff is quadratic, so it ends after this many comparisons. */
  private static final int COMPARISONS_MAX = 3_000_000;

  private ValueDiff() {}

  /** Returns the lines of the description, not yet escaped. A missing key counts as empty. */
  static List<String> between(Bytes before, Bytes after) {
    if (before.equals(after)) {
      return List.of(before.isEmpty() ? "(empty value)" : "(same value)");
    }
    String sizes = "%d -> %d bytes)".formatted(before.length(), after.length());
    Optional<String> oldText = text(before);
    Optional<String> newText = text(after);
    if (oldText.isEmpty() || newText.isEmpty()) {
      return List.of("(binary value, " + sizes);
    }
    // A final newline is shown, as an empty line, only if it was added or removed.
    boolean showsEnd =
        !before.isEmpty()
            && !after.isEmpty()
            && oldText.get().endsWith("\n") != newText.get().endsWith("\n");
    List<String> oldLines = lines(oldText.get(), showsEnd);
    List<String> newLines = lines(newText.get(), showsEnd);
    if (Math.max(oldLines.size(), newLines.size()) > LINES_MAX) {
      return List.of("(more than %d lines, %s".formatted(LINES_MAX, sizes));
    }
    List<String> diff =
        UnifiedDiffUtils.generateUnifiedDiff(
            "old", "new", oldLines, patch(oldLines, newLines), CONTEXT_LINES);
    return diff.subList(2, diff.size()); // without the names of the files
  }

  private static Optional<String> text(Bytes value) {
    try {
      String text = UTF_8.newDecoder().decode(value.asBuffer()).toString();
      return text.indexOf(0) < 0 ? Optional.of(text) : Optional.empty();
    } catch (CharacterCodingException binary) {
      return Optional.empty();
    }
  }

  private static List<String> lines(String text, boolean showsEnd) {
    String body = !showsEnd && text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
    return text.isEmpty() ? List.of() : List.of(body.split("\n", LINES_MAX + 1));
  }

  private static Patch<String> patch(List<String> before, List<String> after) {
    int[] comparisons = {0};
    BiPredicate<String, String> limited =
        (one, other) -> {
          if (++comparisons[0] > COMPARISONS_MAX) {
            throw new CancellationException();
          }
          return one.hashCode() == other.hashCode() && one.equals(other);
        };
    try {
      return DiffUtils.diff(before, after, limited);
    } catch (CancellationException tooDifferent) {
      return replacement(before, after);
    }
  }

  /** Returns a patch that replaces everything between the common first and last lines. */
  private static Patch<String> replacement(List<String> before, List<String> after) {
    int from = 0;
    int oldEnd = before.size();
    int newEnd = after.size();
    while (from < Math.min(oldEnd, newEnd) && before.get(from).equals(after.get(from))) {
      from++;
    }
    while (from < Math.min(oldEnd, newEnd)
        && before.get(oldEnd - 1).equals(after.get(newEnd - 1))) {
      oldEnd--;
      newEnd--;
    }
    return Patch.generate(
        before, after, List.of(new Change(DeltaType.CHANGE, from, oldEnd, from, newEnd)));
  }
}
