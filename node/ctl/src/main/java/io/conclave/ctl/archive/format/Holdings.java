package io.conclave.ctl.archive.format;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The files of one timeline, without the names of the many small ones. Pure. */
public final class Holdings {
  private static final Comparator<FileName> BY_TIME =
      Comparator.comparing(FileName::time).thenComparingLong(FileName::revision);

  public final TimelineId id;
  public final NavigableSet<FileName> bases = new TreeSet<>(FileName.ORDER);
  public final NavigableSet<FileName> parts = new TreeSet<>(FileName.ORDER);
  private final NavigableSet<FileName> infos = new TreeSet<>(FileName.ORDER);

  /** The first and last revisions of the unbroken runs of segments. */
  private final NavigableMap<Long, Long> runs = new TreeMap<>();

  private final NavigableMap<Long, Long> merged = new TreeMap<>();
  private Optional<FileName> firstSegment = Optional.empty();
  private Optional<FileName> mark = Optional.empty();
  private Optional<FileName> end = Optional.empty();
  private long last;

  public Holdings(TimelineId id) {
    this.id = id;
  }

  public void add(FileName name) {
    switch (name.kind()) {
      case DB -> bases.add(name);
      case INFO -> infos.add(name);
      case PART -> parts.add(name);
      case MARK -> mark = has(name) ? mark : Optional.of(name);
      case MERGED -> merged.merge(name.revision(), name.last(), Math::max);
      case CHANGES -> {}
    }
    if (name.kind() != FileName.Kind.PART && name.kind() != FileName.Kind.INFO) {
      last = Math.max(last, name.last());
    }
    if (name.kind().isSegment()) {
      addRun(name.revision(), name.last());
      firstSegment =
          firstSegment.filter(old -> old.last() < name.last()).or(() -> Optional.of(name));
    } else if (end.isEmpty() || BY_TIME.compare(name, end.get()) > 0) {
      end = Optional.of(name);
    }
  }

  private void addRun(long first, long newest) {
    long from = first;
    long to = newest;
    for (var run = runs.floorEntry(to + 1);
        run != null && run.getValue() >= from - 1;
        run = runs.floorEntry(to + 1)) {
      from = Math.min(from, run.getKey());
      to = Math.max(to, run.getValue());
      runs.remove(run.getKey());
    }
    runs.put(from, to);
  }

  /** Returns the names that decide what a pruning deletes. */
  public Stream<FileName> outline() {
    return Stream.of(
            bases.stream(), infos.stream(), parts.stream(), firstSegment.stream(), end.stream())
        .flatMap(names -> names);
  }

  boolean hasEnd() {
    return end.isPresent();
  }

  /** Returns the newest moment that a name states, in the form of a partial base. */
  public FileName end() {
    return end.orElseThrow().as(FileName.Kind.PART);
  }

  /** Returns the highest revision that is known to have been archived. */
  public long last() {
    return last;
  }

  /** Whether the file is there, or others from which a restore gets the same. */
  public boolean has(FileName name) {
    long first = bases.isEmpty() ? 0 : bases.first().revision();
    return switch (name.kind()) {
      case DB -> bases.contains(name);
      case INFO -> infos.contains(name);
      case PART -> parts.contains(name);
      case CHANGES, MERGED -> reach(Math.max(first, name.revision() - 1)) >= name.last();
      case MARK -> mark.isPresent() && FileName.ORDER.compare(name, mark.get()) <= 0;
    };
  }

  /** Whether a file that begins after {@code base} makes this small one needless. */
  public boolean isReplaced(FileName name, FileName base) {
    var range = merged.floorEntry(name.revision());
    return name.timeline().equals(id)
        && switch (name.kind()) {
          case CHANGES ->
              range != null && range.getKey() > base.revision() && range.getValue() >= name.last();
          case MARK ->
              name.time().isAfter(base.time()) && has(name) && !mark.equals(Optional.of(name));
          case DB, INFO, PART, MERGED -> false;
        };
  }

  /** Returns the revision to which the segments lead from another one without a hole. */
  public long reach(long from) {
    var run = runs.floorEntry(from + 1);
    return run == null ? from : Math.max(from, run.getValue());
  }

  /** Returns a line for each hole between two revisions. */
  public List<String> holes(String location, long from, long to) {
    List<String> holes = new ArrayList<>();
    for (long reached = reach(from); reached < to; ) {
      long until = Objects.requireNonNullElse(runs.higherKey(reached), to + 1) - 1;
      String name = FileName.segment(id, reached + 1, until).text();
      holes.add(
          "%s/%s is missing: no file has the revisions %d to %d"
              .formatted(location, name, reached + 1, until));
      reached = reach(until);
    }
    return holes;
  }

  /** Returns a line for each absence that no partial base explains. */
  public List<String> losses(String location) {
    List<String> losses = new ArrayList<>();
    for (FileName info : infos) {
      if (!has(info.as(FileName.Kind.DB)) && !has(info.as(FileName.Kind.PART))) {
        losses.add(location + "/" + info.as(FileName.Kind.DB).text() + " is missing");
      }
    }
    Predicate<FileName> lacksBase = name -> bases.isEmpty() || name.precedes(bases.first());
    if (losses.isEmpty() && parts.stream().noneMatch(lacksBase)) {
      firstSegment
          .or(() -> mark)
          .filter(lacksBase)
          .map(name -> "the snapshot before " + location + "/" + name.text() + " is missing")
          .ifPresent(losses::add);
    }
    if (!bases.isEmpty()) {
      losses.addAll(holes(location, bases.first().revision(), last));
    }
    return losses;
  }
}
