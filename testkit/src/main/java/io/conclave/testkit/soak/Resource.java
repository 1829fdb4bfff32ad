package io.conclave.testkit.soak;

import java.util.List;

/** A resource of a process, and the rule that decides whether its use has levelled off. */
enum Resource {
  LIVE_HEAP("live heap, MiB", 0.25, 0.02),
  RESIDENT("resident, MiB", 4, 0.02),
  THREADS("threads", 3, 0),
  DESCRIPTORS("descriptors", 6, 0),
  DISK("disk, MiB", 2, 0.15);

  /** The medians of the second and of the last third of a run. The first third is the warm-up. */
  record Levels(double earlier, double later) {
    static Levels of(List<Double> samples) {
      int end = samples.size();
      int third = end / 3;
      return new Levels(
          median(samples.subList(end - 2 * third, end - third)),
          median(samples.subList(end - third, end)));
    }

    private static double median(List<Double> samples) {
      return samples.stream().sorted().toList().get(samples.size() / 2);
    }
  }

  final String label;
  private final double toleratedAmount;
  private final double toleratedShare;

  Resource(String label, double toleratedAmount, double toleratedShare) {
    this.label = label;
    this.toleratedAmount = toleratedAmount;
    this.toleratedShare = toleratedShare;
  }

  /** Returns false for NaN too, so that a figure that could not be read fails the run. */
  boolean isLevel(Levels levels) {
    return levels.later() <= levels.earlier() * (1 + toleratedShare) + toleratedAmount;
  }
}
