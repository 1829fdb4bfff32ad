package io.conclave.ctl.archive.format;

import java.util.function.Consumer;

/** Receives the lines of the archiver's log. {@link #accept} is for its ordinary progress. */
@FunctionalInterface
public interface ArchiveLog extends Consumer<String> {
  /** Logs a problem that endangers the archive or its copy, and that an operator must look at. */
  default void problem(String line) {
    accept(line);
  }
}
