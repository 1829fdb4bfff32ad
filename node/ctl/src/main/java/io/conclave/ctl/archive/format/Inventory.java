package io.conclave.ctl.archive.format;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A summary of the listing of an archive or its copy. It needs no contents, and so no key. */
public final class Inventory {
  private final Map<TimelineId, Holdings> timelines = new TreeMap<>();
  private final Set<FileName> truncated = new HashSet<>();

  public Holdings of(TimelineId timeline) {
    return timelines.computeIfAbsent(timeline, Holdings::new);
  }

  public void add(FileName name) {
    of(name.timeline()).add(name);
  }

  /**
   * Notes a file that is empty or shorter than its original. Encryption only adds bytes.
   *
   * @param originalBytes the size of the file that it was copied from, or 0 if that is unknown
   */
  public void checkSize(FileName name, long storedBytes, long originalBytes) {
    if (name.kind().hasContent() && (storedBytes == 0 || storedBytes < originalBytes)) {
      truncated.add(name);
    }
  }

  /** Returns the files that have failed {@link #checkSize}. */
  public Stream<FileName> truncated() {
    return truncated.stream().sorted(FileName.ORDER);
  }

  /** Whether the file is there, and is not known to be truncated. */
  public boolean hasWhole(FileName name) {
    return has(name) && !truncated.contains(name);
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
