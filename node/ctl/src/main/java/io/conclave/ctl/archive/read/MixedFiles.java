package io.conclave.ctl.archive.read;

import io.conclave.base.Crc32c;
import io.conclave.ctl.archive.format.BaseInfo;
import io.conclave.ctl.archive.format.DamagedArchive;
import io.conclave.ctl.archive.format.Entry;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.format.Query;
import io.conclave.ctl.archive.format.Segment;
import io.conclave.net.grpc.Protobuf;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Detects that the files of a timeline without an id come from two archives. Release 1.1.0 began
 * each archive at timeline 1, so a copy that never deletes can hold both under that number.
 */
public final class MixedFiles {
  private static final int COMPARISONS_MAX = 16;

  private MixedFiles() {}

  /** Fails if two of the files contradict each other. */
  public static void refuse(Listing files) throws IOException {
    if (files.timeline().unique().isEmpty()) {
      compareOrigins(files);
      compareOverlaps(files);
    }
  }

  private static void compareOrigins(Listing files) throws IOException {
    Map<Origin, FileName> origins = new HashMap<>();
    for (FileName info : files.all(FileName.Kind.INFO)) {
      Optional<FileName> earlier = origins.values().stream().findAny();
      try {
        origins.put(BaseInfo.read(files.fetch(info)).origin(), info);
      } catch (DamagedArchive | NoSuchFileException unusable) {
        // A damaged or pruned file is no evidence.
      }
      if (origins.size() > 1) {
        throw mixed(files, earlier.orElseThrow(), info, "name different sources");
      }
    }
  }

  /** A cluster that is installed again may get the same id, so the changes are compared too. */
  private static void compareOverlaps(Listing files) throws IOException {
    Set<Long> ends = new HashSet<>();
    files.all(FileName.Kind.CHANGES).forEach(name -> ends.add(name.last()));
    Map<FileName.Kind, FileName> furthest = new EnumMap<>(FileName.Kind.class);
    int comparisons = 0;
    for (FileName name : files.names()) {
      if (!name.kind().isSegment()) {
        continue;
      }
      for (FileName other : furthest.values()) {
        // A merged segment and the segments that it replaces end at the same revision.
        boolean isReplaced =
            other.kind() == FileName.Kind.MERGED
                && name.kind() == FileName.Kind.CHANGES
                && name.last() <= other.last()
                && ends.contains(other.last());
        if (name.revision() <= other.last()
            && !isReplaced
            && comparisons++ < COMPARISONS_MAX
            && differ(files, other, name)) {
          throw mixed(files, other, name, "have different changes for the same revisions");
        }
      }
      furthest.merge(name.kind(), name, (one, next) -> next.last() > one.last() ? next : one);
    }
  }

  private static boolean differ(Listing files, FileName one, FileName later) throws IOException {
    Query shared = Query.all(later.revision(), Math.min(one.last(), later.last()));
    try {
      return checksum(files, one, shared) != checksum(files, later, shared);
    } catch (DamagedArchive | NoSuchFileException unusable) {
      return false;
    }
  }

  private static long checksum(Listing files, FileName name, Query query) throws IOException {
    try (Segment segment = Segment.open(files.fetch(name))) {
      return checksum(segment::read, query);
    }
  }

  /** A segment or a timeline. */
  interface Changes {
    boolean read(Query query, Entry.Visitor visitor) throws IOException;
  }

  static long checksum(Changes changes, Query query) throws IOException {
    long[] sum = {0};
    changes.read(
        query,
        entry -> {
          sum[0] += Crc32c.of(entry.change().key().asBuffer());
          sum[0] += Crc32c.of(Protobuf.encode(entry.change().kvOrEmpty()).asBuffer());
          return true;
        });
    return sum[0];
  }

  private static DamagedArchive mixed(Listing files, FileName one, FileName other, String how) {
    return new DamagedArchive(
            ("timeline %s in %s mixes two archives of release 1.1.0, because %s and %s %s; move the"
                    + " files of one archive, which their modification times show, to another"
                    + " directory, or give one .db file to 'snapshot restore'")
                .formatted(files.timeline(), files.directory(), one.text(), other.text(), how))
        .in(files.source()::withLocation);
  }
}
