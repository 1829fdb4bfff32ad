package io.conclave.testkit.recovery;

import io.conclave.testkit.recovery.Combination.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * One case for members with {@code --auto-join}.
 *
 * @param directories the directory that each machine finds, in the order of the starts
 * @param step the number of decisions and disk writes, on all machines, after which the mishap hits
 *     the victim
 */
record JoinPlan(
    List<Kind> directories, Start start, Admission admission, Mishap mishap, int victim, int step) {
  enum Start {
    TOGETHER,
    ONE_BY_ONE,
    /** The cluster is running when the directories are exchanged. */
    RUNNING
  }

  /** How the empty members are admitted. */
  enum Admission {
    LISTED,
    /** They are declared only by their entries in the cluster. */
    UNLISTED,
    /** They lack the secret, and an operator replaces their entries. */
    BY_OPERATOR
  }

  enum Mishap {
    NONE,
    CRASH,
    /** The victim is killed, and starts after the others have noticed that. */
    OUTAGE,
    /** The victim is cut off for the time of an outage. */
    PARTITION,
    /** During an outage of the victim, its address leads to the next machine. */
    WRONG_ADDRESS,
    /** All machines crash. */
    POWER_CUT,
    /** The victim restarts on an empty directory. */
    WIPE,
    /** The victim restarts on the volume that it had lost. */
    OLD_VOLUME
  }

  /** Returns all directories and starts, without mishaps. Old copies are a minority. */
  static List<JoinPlan> undisturbed(int size) {
    List<List<Kind>> choices = List.of(List.of());
    for (int place = 0; place < size; place++) {
      choices =
          choices.stream()
              .flatMap(first ->
                  Stream.of(Kind.CURRENT, Kind.EMPTY, Kind.OLD_COPY)
                      .map(next -> Stream.concat(first.stream(), Stream.of(next)).toList()))
              .toList();
    }
    List<JoinPlan> plans = new ArrayList<>();
    for (List<Kind> directories : choices) {
      int empty = Collections.frequency(directories, Kind.EMPTY);
      if (empty > 0 && Collections.frequency(directories, Kind.OLD_COPY) <= size / 2) {
        for (Start start : Start.values()) {
          plans.add(new JoinPlan(directories, start, Admission.LISTED, Mishap.NONE, 0, 0));
        }
        if (empty <= size / 2) {
          plans.add(
              new JoinPlan(directories, Start.RUNNING, Admission.UNLISTED, Mishap.NONE, 0, 0));
        }
        if (empty == 1 && !directories.contains(Kind.OLD_COPY)) {
          plans.add(
              new JoinPlan(directories, Start.RUNNING, Admission.BY_OPERATOR, Mishap.NONE, 0, 0));
        }
      }
    }
    return plans;
  }

  /** Returns this plan with each mishap of each victim after each of its steps. */
  List<JoinPlan> disturbed(int steps) {
    List<JoinPlan> plans = new ArrayList<>();
    for (Mishap each : Mishap.values()) {
      for (int place = 0; place < size(); place++) {
        boolean applies =
            switch (each) {
              case NONE -> false;
              case POWER_CUT -> place == 0;
              case OLD_VOLUME -> !founds() && directories.get(place) == Kind.EMPTY;
              case CRASH, OUTAGE, PARTITION, WRONG_ADDRESS, WIPE -> true;
            };
        for (int at = 0; applies && at <= steps; at++) {
          plans.add(new JoinPlan(directories, start, admission, each, place, at));
        }
      }
    }
    return plans;
  }

  boolean founds() {
    return directories.stream().allMatch(Kind.EMPTY::equals);
  }

  /** Whether the machine keeps the directory that it has, or with which it founds the cluster. */
  boolean isIntact(int place) {
    return (founds() || directories.get(place) == Kind.CURRENT) && !hits(Mishap.WIPE, place);
  }

  boolean hits(Mishap which, int place) {
    return mishap == which && victim == place;
  }

  int size() {
    return directories.size();
  }
}
