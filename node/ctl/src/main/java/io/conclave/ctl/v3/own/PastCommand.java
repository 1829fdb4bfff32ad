package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.history.ChangeFilter;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.go.GoText;
import io.conclave.keyspace.history.Origin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Stack;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that {@code history} and {@code undo} share. */
abstract class PastCommand extends StoreCommand {
  private static final Pattern REVISIONS =
      Pattern.compile("([1-9]\\d{0,17})(?:\\.\\.([1-9]\\d{0,17}))?");

  @Parameters(
      paramLabel = "KEY",
      hideParamSyntax = true,
      description = "one or more keys, or prefixes")
  List<Bytes> arguments = new ArrayList<>();

  @Option(
      names = "--prefix",
      preprocessor = AttachedPrefix.class,
      description = "all keys that begin with KEY")
  boolean prefix;

  @Option(
      names = "--match",
      paramLabel = "GLOB",
      description = "the keys that match; * stops at a slash, and ** does not (repeatable)")
  List<Bytes> patterns = new ArrayList<>();

  @Option(
      names = "--namespace",
      paramLabel = "NAME",
      description = "a Kubernetes namespace and all objects in it (repeatable)")
  List<Bytes> namespaces = new ArrayList<>();

  @Option(
      names = "--revision",
      paramLabel = "N[..M]",
      description = "only the changes of this revision, or of this inclusive range")
  List<String> revisions = new ArrayList<>();

  @Option(
      names = "--since",
      paramLabel = "REVISION|TIME",
      description = "begin here, such as 1200, 2026-03-01T14:30:00Z, 14:30 or 10m")
  String sinceOrNull;

  @Option(
      names = "--until",
      paramLabel = "REVISION|TIME",
      description = "end here; a time includes its whole second, minute or day")
  String untilOrNull;

  @Option(names = "--by", paramLabel = "USER", description = "only the changes of this user")
  List<String> users = new ArrayList<>();

  @Option(
      names = "--action",
      split = ",",
      paramLabel = "ACTION",
      description = "only these of put, delete, expire, revoke and refresh")
  List<String> actions = new ArrayList<>();

  @Option(
      names = "--archive",
      paramLabel = "DIR",
      description = "read the changes from this directory of archive run, or from its copy")
  @Nullable String archive;

  @Mixin(name = ArchiveOptions.NAME)
  ArchiveOptions source = new ArchiveOptions();

  private @Nullable ArchiveFiles archiveFiles;

  /** Reads {@code --prefix=P} as {@code --prefix P}. */
  static final class AttachedPrefix implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> words, CommandSpec command, ArgSpec flag, Map<String, Object> info) {
      boolean isPrefix = "=".equals(info.get("separator")) && GoText.bool(words.peek()).isEmpty();
      if (isPrefix) {
        flag.setValue(true);
      }
      return isPrefix;
    }
  }

  /** Checks the flags and does the work. */
  abstract void run(Scope scope) throws Failure, StoreFailure, IOException;

  @Override
  final void work() throws Failure, StoreFailure, IOException {
    Scope scope = scope();
    ArchiveOptions.requireArchive(spec, archive);
    try {
      run(scope);
    } finally {
      if (archiveFiles != null) {
        archiveFiles.close();
      }
    }
  }

  /** Opens the archive until the command ends. */
  final Archive openArchive(String location) throws Failure {
    try {
      archiveFiles = source.open(location);
      return Archive.open(archiveFiles, source.timeline);
    } catch (IOException failed) {
      throw Exit.ERROR.because(String.valueOf(failed.getMessage()));
    }
  }

  /** Returns the flags with which another command reads the same archive. */
  final String archiveFlags(String location) {
    List<String> words = new ArrayList<>(ArchiveOptions.given(spec));
    words.addFirst("--archive=" + TerminalText.shellWord(Bytes.utf8(location)));
    return String.join(" ", words);
  }

  final Store store(Consumer<String> times) throws Failure {
    return new Store(client(), times);
  }

  private Scope scope() throws Failure {
    boolean namesKeys =
        prefix || !arguments.isEmpty() || !patterns.isEmpty() || !namespaces.isEmpty();
    try {
      return namesKeys || revisions.isEmpty()
          ? Scope.of(arguments, prefix, patterns, namespaces)
          : Scope.prefix(Bytes.EMPTY);
    } catch (IllegalArgumentException invalid) {
      throw Exit.BAD_ARGUMENTS.because(invalid.getMessage());
    }
  }

  /**
   * @param to the target of an undo
   */
  final ChangeFilter filter(Optional<Moment> to) throws Failure {
    if (!Origin.ACTIONS.containsAll(actions) || (actions.isEmpty() && isGiven("--action"))) {
      throw Exit.BAD_ARGUMENTS.because("--action takes " + String.join(", ", Origin.ACTIONS));
    }
    if (users.size() > 1) {
      throw Exit.BAD_ARGUMENTS.because("--by takes one user; run the command once for each");
    }
    refuseBoth("--to", "--since");
    for (String other : List.of("--to", "--since", "--until")) {
      refuseBoth("--revision", other);
    }
    Optional<Moment> since = moment("--since", sinceOrNull);
    Optional<Moment> until = moment("--until", untilOrNull);
    if (!revisions.isEmpty()) {
      List<Moment> ends = revisionRange();
      since = Optional.of(ends.getFirst());
      until = Optional.of(ends.getLast());
    }
    return new ChangeFilter(to, since, until, users.stream().findFirst(), Set.copyOf(actions));
  }

  private List<Moment> revisionRange() throws Failure {
    Matcher range = REVISIONS.matcher(revisions.getFirst());
    if (revisions.size() == 1 && range.matches()) {
      long first = Long.parseLong(range.group(1));
      long last = range.group(2) == null ? first : Long.parseLong(range.group(2));
      if (first <= last) {
        return List.of(new Moment.Revision(first), new Moment.Revision(last));
      }
    }
    throw Exit.BAD_ARGUMENTS.because(
        "--revision takes one revision or one ascending range, such as 14 or 14..20; for times, use"
            + " --since and --until");
  }
}
