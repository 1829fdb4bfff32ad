package io.conclave.ctl.v3.own;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import picocli.CommandLine.Command;

/** The commands below {@code archive}. */
@Command(
    name = "archive",
    description = "keep every revision of Conclave or etcd in a directory",
    subcommands = {
      ArchiveRun.class,
      ArchiveStatus.class,
      ArchiveVerify.class,
      ArchiveRestore.class,
      ArchivePrune.class
    })
public final class ArchiveGroup {
  /** The importer's own check misses the memory that a replay needs beside the keys. */
  static Failure heapTooSmall() {
    long mebibytes = Runtime.getRuntime().maxMemory() >> 20;
    return Exit.ERROR.because(
        "the keys do not fit the heap of %d MiB: set JAVA_OPTS=-Xmx%dm or more"
            .formatted(mebibytes, 2 * mebibytes));
  }
}
