package io.conclave.node.flags;

import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;

/** Suggests the intended word for a mistyped one. */
public final class NearestWord {
  private static final int NEAR = 2;

  private NearestWord() {}

  /**
   * Returns the nearest of {@code known} that begins with {@code typed} or differs from it by at
   * most two letters. Very short words must match more closely.
   */
  public static Optional<String> to(String typed, Collection<String> known) {
    return known.stream()
        .filter(candidate ->
            typed.length() > NEAR + 1 && candidate.startsWith(typed)
                || isSwapped(typed, candidate)
                || distance(typed, candidate) <= Math.min(NEAR, typed.length() / 2))
        .min((one, other) -> compare(typed, one, other));
  }

  /**
   * Puts the nearer word first. A command with a flag that v2 lacks comes here, and the AOT cache
   * cannot hold the lambdas of {@code Comparator.comparingInt}.
   */
  private static int compare(String typed, String one, String other) {
    int byDistance = distance(typed, one) - distance(typed, other);
    return byDistance != 0
        ? byDistance
        : Math.abs(one.length() - typed.length()) - Math.abs(other.length() - typed.length());
  }

  /** Returns whether the words differ only in the order of two neighbouring letters. */
  private static boolean isSwapped(String typed, String word) {
    int at = Arrays.mismatch(typed.toCharArray(), word.toCharArray());
    return at >= 0
        && at + 1 < typed.length()
        && word.equals(
            typed.substring(0, at)
                + typed.charAt(at + 1)
                + typed.charAt(at)
                + typed.substring(at + 2));
  }

  /** Returns the Levenshtein distance: how many letters must be added, removed or replaced. */
  private static int distance(String from, String to) {
    int[] row = new int[to.length() + 1];
    for (int j = 0; j < row.length; j++) {
      row[j] = j;
    }
    for (int i = 1; i <= from.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[to.length()];
  }
}
