package io.conclave.testkit.recovery;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * One way to force members of a cluster with two sites. The first places are the voters, and the
 * others are learners. Each forced member gets a network of its own. The learners that are not
 * forced share that of the last forced member, and the voters that are not forced are the first
 * site.
 *
 * @param forced the places that the operator forces
 * @param writers the sides at which a client writes before they meet. A forced side has the number
 *     of its forced place
 * @param writesEarly whether a client writes at the first site between the cut and the forced start
 */
record TakeoverPlan(
    int voters,
    int learners,
    List<Integer> forced,
    List<Integer> writers,
    boolean writesEarly,
    FirstSite firstSite,
    Aftermath aftermath) {
  static final int FIRST_SITE = -1;

  /** What happens to the voters that are not forced. */
  enum FirstSite {
    LIVES_ON,
    /** They restart after their writes, while they are still cut off. */
    RESTARTS,
    /** One of them misses the writes, and starts when the sides meet. */
    HAS_LATE_MEMBER,
    /** They stop after their writes, and start one by one when the links are back. */
    RETURNS_LATER,
    /** The operator removes the forced members there, because they do not respond. */
    REMOVES_FORCED,
    IS_LOST
  }

  /** What happens on the forced sides before they meet the others. */
  enum Aftermath {
    /** The links return before the learners have regrouped. */
    MEET_AT_ONCE,
    REGROUP,
    /** Entries of the members displace the forced start from the log before the learners join. */
    REGROUP_FROM_SNAPSHOT,
    /** As before, and then all members of these sides restart. */
    RESTART,
    /** After the regrouping, the forced members fail until the other sides have met. */
    LOSE_FORCED,
    /** They all stop, and start one by one when the links are back. The forced member is first. */
    STAGGERED_START,
    /** As before, but they crash right after their write, and the forced member is last. */
    CRASH_AND_STAGGERED_START;

    boolean isStaggered() {
      return this == STAGGERED_START || this == CRASH_AND_STAGGERED_START;
    }
  }

  int size() {
    return voters + learners;
  }

  int sideOf(int place) {
    if (forced.contains(place)) {
      return place;
    }
    return place < voters ? FIRST_SITE : forced.getLast();
  }

  List<Integer> placesOf(int side) {
    return IntStream.range(0, size()).filter(place -> sideOf(place) == side).boxed().toList();
  }

  boolean firstSiteHasQuorum() {
    return firstSite != FirstSite.IS_LOST && 2 * placesOf(FIRST_SITE).size() > voters;
  }

  static List<TakeoverPlan> all(int voters, int learners) {
    List<TakeoverPlan> all = new ArrayList<>();
    for (List<Integer> forced : subsets(IntStream.range(0, voters + learners).boxed().toList())) {
      List<Integer> sides = new ArrayList<>(forced);
      sides.addFirst(FIRST_SITE);
      for (List<Integer> writers : subsets(sides)) {
        for (FirstSite firstSite : FirstSite.values()) {
          for (Aftermath aftermath : Aftermath.values()) {
            for (boolean early : List.of(false, true)) {
              all.add(
                  new TakeoverPlan(voters, learners, forced, writers, early, firstSite, aftermath));
            }
          }
        }
      }
    }
    return all.stream().filter(TakeoverPlan::isPossible).toList();
  }

  private boolean isPossible() {
    boolean needsQuorum =
        writers.contains(FIRST_SITE)
            || writesEarly
            || (firstSite != FirstSite.LIVES_ON && firstSite != FirstSite.IS_LOST);
    return !forced.isEmpty()
        && (firstSiteHasQuorum() || !needsQuorum)
        && (firstSite != FirstSite.HAS_LATE_MEMBER || placesOf(FIRST_SITE).size() > 2)
        && (!writesEarly || forced.size() == 1)
        && ((aftermath != Aftermath.LOSE_FORCED && !aftermath.isStaggered())
            || (forced.size() == 1 && forced.getFirst() >= voters && learners > 1));
  }

  private static List<List<Integer>> subsets(List<Integer> items) {
    return IntStream.range(0, 1 << items.size())
        .mapToObj(bits ->
            IntStream.range(0, items.size())
                .filter(at -> (bits >> at & 1) == 1)
                .mapToObj(items::get)
                .toList())
        .toList();
  }
}
