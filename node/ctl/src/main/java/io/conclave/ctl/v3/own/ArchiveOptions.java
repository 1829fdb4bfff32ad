package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.archive.read.FetchedFiles;
import io.conclave.ctl.archive.read.LocalFiles;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** The flags of the commands that read an archive or its copy. */
final class ArchiveOptions {
  /** The name of this mixin in a command. */
  static final String NAME = "archive";

  /** The label of the flags whose values are never printed. */
  private static final String SECRET = "SECRET";

  @Mixin StoreOptions store = new StoreOptions();

  @Option(
      names = "--timeline",
      paramLabel = "ID",
      description = "read only this timeline of the archive; archive status lists them")
  Optional<String> timeline = Optional.empty();

  /** Opens a directory or a URL. Closing the result deletes what has been fetched. */
  ArchiveFiles open(String location) throws IOException {
    // LocalFiles explains why a directory cannot be listed.
    Path path = Path.of(location);
    boolean isUnusable =
        !location.contains("://") && !(Files.isDirectory(path) && Files.isReadable(path));
    return isUnusable || StoreOptions.isPlainDirectory(location)
        ? new LocalFiles(path)
        : new FetchedFiles(store.open(location));
  }

  /** Refuses these flags in a command that lacks {@code --archive}. */
  static void requireArchive(CommandSpec command, @Nullable String archive) throws Failure {
    if (archive == null && !given(command).isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(given(command).getFirst() + " needs --archive");
    }
  }

  /** Returns those of these flags that a command was given, as words for a shell. */
  static List<String> given(CommandSpec command) {
    List<String> words = new ArrayList<>();
    for (OptionSpec flag : command.mixins().getOrDefault(NAME, CommandSpec.create()).options()) {
      for (String value : flag.originalStringValues()) {
        String shown = flag.paramLabel().equals(SECRET) ? SECRET : value;
        words.add(flag.longestName() + "=" + TerminalText.shellWord(Bytes.utf8(shown)));
      }
    }
    return words;
  }
}
