package io.conclave.ctl.archive.format;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A summary of the names in an archive or its copy. It needs no contents, and so no key. */
public final class Inventory {
  private final Map<TimelineId, Holdings> timelines = new TreeMap<>();

  public Holdings of(TimelineId timeline) {
    return timelines.computeIfAbsent(timeline, Holdings::new);
  }

  public void add(FileName name) {
    of(name.timeline()).add(name);
  }

  public boolean has(FileName name) {
    return of(name.timeline()).has(name);
  }

  /** Returns the timelines that have an {@link Holdings#end}, with the lowest number first. */
  public List<Holdings> timelines() {
    return timelines.values().stream().filter(Holdings::hasEnd).toList();
  }

  /** Returns the times of all bases in ascending order. The first is the oldest moment. */
  public Stream<Instant> baseTimes() {
    return timelines().stream().flatMap(held -> held.bases.stream()).map(FileName::time).sorted();
  }

  /** Returns a line for each lost snapshot and each lost run of revisions. */
  public List<String> losses(String location) {
    return timelines().stream().flatMap(held -> held.losses(location).stream()).toList();
  }
}
