package io.conclave.testkit.torture;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The procedures of etcd's operators that an {@link OperatorRun} combines. */
enum OperatorAction {
  /** A running member saves a snapshot. */
  BACKUP,
  /** All members are restored from the last snapshot, always with the same cluster token. */
  RESTORE,
  /** All members are killed, and their directories {@code member} are archived. */
  COLD_BACKUP,
  /** All data directories are lost, and the last archives are unpacked in their place. */
  COLD_RESTORE,
  /** A member is removed, loses its directory {@code member}, and is added again. */
  REPLACE,
  /** A member continues on a copy of its data directory, which has new modification times. */
  COPY,
  /** A member returns at another peer URL, which is then updated through its own client port. */
  CHANGE_ADDRESS;

  /** Returns the name used on the command line. */
  String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Parses command line names; {@code all} means all actions.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  static List<OperatorAction> parse(List<String> words) {
    List<String> known = Arrays.stream(values()).map(OperatorAction::word).toList();
    for (String word : words) {
      if (!word.equals("all") && !known.contains(word)) {
        throw new IllegalArgumentException(
            "--operator takes all, %s; not '%s'".formatted(String.join(", ", known), word));
      }
    }
    return Arrays.stream(values())
        .filter(action -> words.contains("all") || words.contains(action.word()))
        .toList();
  }
}
