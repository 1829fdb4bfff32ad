package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.dump.Load;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.history.Undo.Consent;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.etcd.SnapshotGroup;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code load}. */
@Command(
    name = "load",
    description = "show how a file of keys differs from the cluster, and write the differences")
public final class LoadCommand extends StoreCommand {
  private static final Bytes EXAMPLE = Bytes.utf8("KEY");

  @Parameters(
      paramLabel = "FILE",
      hideParamSyntax = true,
      description = "YAML or JSON as from dump, or the JSON of get; - is the standard input")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--rename",
      paramLabel = "OLD=NEW",
      description = "replace this prefix in the keys of the file (repeatable)")
  List<Bytes> renames = new ArrayList<>();

  @Option(
      names = "--prune",
      paramLabel = "PREFIX",
      description =
          "also delete the keys of this prefix that the file lacks, except those with a lease or"
              + " TTL (repeatable)")
  List<Bytes> pruned = new ArrayList<>();

  @Option(names = "--dry-run", description = "only show the plan")
  boolean dryRun;

  @Option(
      names = {"--yes", "-y"},
      description = "apply the plan without asking")
  boolean yes;

  @Option(names = "--list-all", description = "list all keys of the plan")
  boolean listsAll;

  @Option(names = "--exit-code", description = "exit with 7 if the cluster differed from the file")
  boolean reportsDrift;

  @Option(
      names = "--hide-values",
      description = "print no value, neither in the plan nor in an error")
  boolean hidesValues;

  @Override
  void work() throws Failure, StoreFailure, IOException {
    String name = only(arguments, "load takes one file; - is the standard input");
    requireSimpleFormat(Printer.Format.JSON);
    boolean printsJson = printer().format() == Printer.Format.JSON;
    boolean isInput = name.equals("-") || name.equals("/dev/stdin");
    if (isInput && root().flags().promptsForPassword()) {
      throw Exit.BAD_ARGUMENTS.because(
          "the standard input has the keys, so it cannot have a password: set ETCDCTL_PASSWORD");
    }
    var request =
        new Load.Request(
            isInput ? "the standard input" : name,
            renames(),
            pruned,
            dryRun ? Consent.DRY_RUN : yes ? Consent.YES : Consent.ASK,
            listsAll,
            hidesValues,
            printsJson,
            PATIENCE,
            suggested().withAllFlags(),
            suggested().asRoot());
    try (var file = new BufferedInputStream(isInput ? console().in() : open(Path.of(name)))) {
      if (isInput || reportsDrift || !Files.isRegularFile(Path.of(name))) {
        requireInput(file, request.name());
      }
      var store = new Store(printsJson ? clientPromptingOnStderr() : client(), this::remark);
      if (new Load(store, request, isInput ? console().withoutInput() : console()).run(file)
          && reportsDrift) {
        throw Exit.DRIFT.silently();
      }
    }
  }

  /** Even a dump of no keys has its comments, so an empty pipe means that its writer has failed. */
  private static void requireInput(BufferedInputStream pipe, String name)
      throws Failure, IOException {
    pipe.mark(1);
    if (pipe.read() < 0) {
      throw Exit.ERROR.because(
          name + " is empty: check the command that writes it. Nothing was written.");
    }
    pipe.reset();
  }

  private static InputStream open(Path file) throws Failure {
    if (Files.isDirectory(file)) {
      throw Exit.BAD_ARGUMENTS.because(file + " is a directory: name one file");
    }
    try {
      return Files.newInputStream(file);
    } catch (IOException failed) {
      throw Exit.IO.because("cannot read " + file + ": " + SnapshotGroup.reason(failed));
    }
  }

  /** A key may contain the sign, so one that stands before a slash is preferred. */
  private Map<Bytes, Bytes> renames() throws Failure {
    Map<Bytes, Bytes> byOld = new HashMap<>();
    for (Bytes rename : renames) {
      String text = new String(rename.unsafeArray(), StandardCharsets.ISO_8859_1);
      int sign = text.contains("=/") ? text.indexOf("=/") : text.indexOf('=');
      if (sign < 0
          || byOld.put(rename.slice(0, sign), rename.slice(sign + 1, rename.length())) != null) {
        throw Exit.BAD_ARGUMENTS.because(
            "--rename takes OLD=NEW, such as /staging/=/prod/, once for each OLD");
      }
      String old = text.substring(0, sign);
      String now = text.substring(sign + 1);
      if (old.endsWith("/") != now.endsWith("/") || old.startsWith("/") != now.startsWith("/")) {
        remark(
            "Warning: --rename %s has a slash on only one side, so %s becomes %s."
                .formatted(
                    TerminalText.of(rename),
                    TerminalText.of(rename.slice(0, sign).concat(EXAMPLE)),
                    TerminalText.of(rename.slice(sign + 1, rename.length()).concat(EXAMPLE))));
      }
    }
    return byOld;
  }
}
