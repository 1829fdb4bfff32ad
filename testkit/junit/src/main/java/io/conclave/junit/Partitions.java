package io.conclave.junit;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** The links between members that a test has cut. Cuts may overlap. Thread-safe. */
final class Partitions {
  private final List<Cut> cuts = new CopyOnWriteArrayList<>();

  /** It has identity, so that closing one of two equal cuts twice leaves the other in force. */
  private final class Cut implements Fault {
    private final Set<Member> one;
    private final Set<Member> other;

    private Cut(Set<Member> one, Set<Member> other) {
      this.one = one;
      this.other = other;
    }

    private boolean separates(Member a, Member b) {
      return one.contains(a) && other.contains(b) || one.contains(b) && other.contains(a);
    }

    @Override
    public void close() {
      cuts.remove(this);
    }
  }

  /** Cuts all links between the two sides, in both directions. */
  Fault cut(Collection<Member> one, Collection<Member> other) {
    var cut = new Cut(Set.copyOf(one), Set.copyOf(other));
    cuts.add(cut);
    return cut;
  }

  boolean areConnected(Member a, Member b) {
    return cuts.stream().noneMatch(cut -> cut.separates(a, b));
  }

  void healAll() {
    cuts.clear();
  }
}
