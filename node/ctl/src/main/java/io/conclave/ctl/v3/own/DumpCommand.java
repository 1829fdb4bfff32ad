package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.dump.Dump;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.keyfile.KeyWriter;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code dump}. */
@Command(name = "dump", description = "print the keys of a prefix as YAML, or as JSON with -w json")
public final class DumpCommand extends StoreCommand {
  @Parameters(paramLabel = "PREFIX", hideParamSyntax = true, description = "'' is all keys")
  List<Bytes> arguments = new ArrayList<>();

  /** {@code get} and {@code undo} need this flag for a prefix. */
  @Option(names = "--prefix", hidden = true)
  boolean isPrefix;

  @Option(
      names = {"--to", "--at", "--revision", "--rev"},
      paramLabel = "REVISION|TIME",
      description = "the state to print, such as 1200, 2026-03-01T14:30:00Z, 14:30 or 10m")
  @Nullable String to;

  @Option(
      names = "--snapshot",
      paramLabel = "FILE",
      description = "read this snapshot or backup, and no cluster")
  @Nullable Path snapshot;

  @Option(
      names = "--archive",
      paramLabel = "DIR",
      description = "read this directory of archive run or its copy, and no cluster")
  @Nullable String archive;

  @Mixin(name = ArchiveOptions.NAME)
  ArchiveOptions source = new ArchiveOptions();

  @Override
  void work() throws Failure, StoreFailure, IOException {
    Bytes prefix = only(arguments, "dump takes one prefix, such as /app/; '' is all keys");
    ArchiveOptions.requireArchive(spec, archive);
    refuseBoth("--snapshot", "--archive");
    refuseBoth("--snapshot", "--to");
    Optional<Moment> moment = moment("--to", to);
    var dump = new Dump(prefix, writer(), this::remark);
    if (snapshot != null) {
      dump.ofSnapshot(snapshot);
    } else if (archive != null) {
      dumpArchive(dump, archive, moment);
    } else {
      dump.ofCluster(
          new Store(clientPromptingOnStderr(), text -> text.lines().forEach(this::remark)), moment);
    }
  }

  @Override
  public boolean printsYaml() {
    return true;
  }

  private KeyWriter writer() throws Failure {
    return switch (printer().format()) {
      case SIMPLE -> KeyWriter.yaml(console().out());
      case JSON -> KeyWriter.json(console().out());
      case TABLE, FIELDS, PROTOBUF -> throw printer().unsupported();
    };
  }

  private void dumpArchive(Dump dump, String location, Optional<Moment> moment)
      throws Failure, StoreFailure {
    try (ArchiveFiles files = source.open(location)) {
      Archive.Position position =
          ArchiveRestore.position(Archive.open(files, source.timeline), moment);
      position.caveat().ifPresent(caveat -> remark(caveat + "."));
      dump.ofArchive(position);
    } catch (IOException failed) {
      throw Exit.ERROR.because(String.valueOf(failed.getMessage()));
    }
  }
}
