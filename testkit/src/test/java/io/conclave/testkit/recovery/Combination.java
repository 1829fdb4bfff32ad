package io.conclave.testkit.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * What an operator and chance do to a cluster whose machines have all stopped.
 *
 * @param wasRestored whether the cluster itself began with a restore. Then a second restore gives
 *     the same ids, and an empty directory other ones; otherwise it is the other way round
 * @param directories what each machine finds, in the order of the starts. Members differ only in
 *     their ids, so this covers every order
 * @param victim the place of the member that the fault hits
 */
record Combination(
    boolean wasRestored, List<Kind> directories, Pace pace, Fault fault, int victim) {
  enum Kind {
    CURRENT,
    EMPTY,
    OLD_COPY,
    RESTORED,
    DIFFERING
  }

  enum Pace {
    TOGETHER,
    ONE_BY_ONE,
    /** A client tries to write after each start. */
    ONE_WRITE,
    /** The client writes so much that a member which is down needs a snapshot. */
    MANY_WRITES
  }

  enum Fault {
    NONE,
    /** The victim never starts. */
    ABSENCE,
    /** The victim is killed and restarted before the last start. */
    EARLY_CRASH,
    /** The victim is killed and restarted while the members are deciding. */
    LATE_CRASH,
    /** The victim is killed for good while the members are deciding. */
    LOSS,
    /** The victim is down while the last member starts, and returns later. */
    OUTAGE,
    /** As {@link #OUTAGE}, but the last member is gone again when the victim returns. */
    VISIT,
    /** All members are killed and restarted before the last start. */
    POWER_CUT;

    private int victims(int size) {
      return switch (this) {
        case NONE, POWER_CUT -> 1;
        case EARLY_CRASH, OUTAGE, VISIT -> size - 1;
        case ABSENCE, LATE_CRASH, LOSS -> size;
      };
    }
  }

  static List<Combination> allOfThree() {
    List<Combination> all = new ArrayList<>();
    Kind[] kinds = Kind.values();
    int count = kinds.length;
    for (int code = 0; code < count * count * count; code++) {
      List<Kind> directories =
          List.of(kinds[code % count], kinds[code / count % count], kinds[code / count / count]);
      for (Pace pace : Pace.values()) {
        for (Fault fault : Fault.values()) {
          for (int victim = 0; victim < fault.victims(3); victim++) {
            all.add(new Combination(false, directories, pace, fault, victim));
            all.add(new Combination(true, directories, pace, fault, victim));
          }
        }
      }
    }
    return all;
  }

  /** Draws two kinds of directory, because more of them seldom leave a majority. */
  static Combination sample(int size, SplittableRandom random) {
    Kind[] kinds = {any(Kind.values(), random), any(Kind.values(), random)};
    Fault fault = any(Fault.values(), random);
    return new Combination(
        random.nextBoolean(),
        Stream.generate(() -> any(kinds, random)).limit(size).toList(),
        any(Pace.values(), random),
        fault,
        random.nextInt(fault.victims(size)));
  }

  private static <T> T any(T[] values, SplittableRandom random) {
    return values[random.nextInt(values.length)];
  }

  int size() {
    return directories.size();
  }
}
