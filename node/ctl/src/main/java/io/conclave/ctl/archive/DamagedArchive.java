package io.conclave.ctl.archive;

import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A file of an archive is missing or altered, so another attempt would fail too. */
public final class DamagedArchive extends IOException {
  private static final long serialVersionUID = 1L;

  private long revisionBefore = -1;

  public DamagedArchive(String message) {
    super(message);
  }

  /** Returns the last revision before the damaged changes; empty if other data is damaged. */
  public OptionalLong revisionBefore() {
    return revisionBefore < 0 ? OptionalLong.empty() : OptionalLong.of(revisionBefore);
  }

  /** Records that the damage begins after a revision. The highest such revision counts. */
  DamagedArchive after(long revision) {
    revisionBefore = Math.max(revisionBefore, revision);
    return this;
  }

  /** Names the stored file in place of its fetched copy. */
  DamagedArchive in(ArchiveFiles source) {
    return new DamagedArchive(source.withLocation(String.valueOf(getMessage())))
        .after(revisionBefore);
  }

  static DamagedArchive altered(Path file, @Nullable String finding) {
    return new DamagedArchive(file + " is altered or damaged: " + finding);
  }

  static DamagedArchive missingChanges(Path directory, TimelineId timeline, long first, long last) {
    return new DamagedArchive(
        "%s is missing: no file has the revisions %d to %d"
            .formatted(
                directory.resolve(FileName.segment(timeline, first, last).text()), first, last));
  }
}
