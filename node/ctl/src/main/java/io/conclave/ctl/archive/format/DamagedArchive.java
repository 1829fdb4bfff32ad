package io.conclave.ctl.archive.format;

import io.conclave.ctl.archive.store.MissingKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A file of an archive is missing or altered, or has a cause for which it cannot be fetched. */
public final class DamagedArchive extends IOException {
  private static final long serialVersionUID = 1L;

  private long revisionBefore = -1;

  public DamagedArchive(String message) {
    super(message);
  }

  public DamagedArchive(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Returns the last revision before the damaged changes; empty if other data is damaged. */
  public OptionalLong revisionBefore() {
    return revisionBefore < 0 ? OptionalLong.empty() : OptionalLong.of(revisionBefore);
  }

  /** Records that the damage begins after a revision. The highest such revision counts. */
  public DamagedArchive after(long revision) {
    revisionBefore = Math.max(revisionBefore, revision);
    return this;
  }

  /** Names the stored file in place of its fetched copy. */
  public DamagedArchive in(UnaryOperator<String> location) {
    return new DamagedArchive(location.apply(String.valueOf(getMessage())), getCause())
        .after(revisionBefore);
  }

  public static DamagedArchive altered(Path file, @Nullable String finding) {
    return new DamagedArchive(file + " is altered or damaged: " + finding);
  }

  /** Whether the store has failed, so that another attempt may get the file. */
  public boolean isOutage() {
    return getCause() != null && !(getCause() instanceof MissingKey);
  }
}
