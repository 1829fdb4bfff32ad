package io.conclave.testkit.torture;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Draws faults in a shuffled order that the seed determines. Each kind is drawn once before any is
 * repeated, so a long enough run covers all kinds.
 */
final class FaultDeck {
  private final List<Fault> kinds;
  private final Random random;
  private final Deque<Fault> left = new ArrayDeque<>();

  FaultDeck(List<Fault> kinds, Random random) {
    this.kinds = List.copyOf(kinds);
    this.random = random;
  }

  /** Returns the next fault, or empty if no kinds are enabled. */
  Optional<Fault> next() {
    if (left.isEmpty()) {
      List<Fault> shuffled = new ArrayList<>(kinds);
      Collections.shuffle(shuffled, random);
      left.addAll(shuffled);
    }
    return Optional.ofNullable(left.poll());
  }
}
