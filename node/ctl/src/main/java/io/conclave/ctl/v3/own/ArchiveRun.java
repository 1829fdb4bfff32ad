package io.conclave.ctl.v3.own;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.copy.Copier;
import io.conclave.ctl.archive.copy.CopyState;
import io.conclave.ctl.archive.copy.CopyThread;
import io.conclave.ctl.archive.feed.ArchiveMetrics;
import io.conclave.ctl.archive.feed.Archiver;
import io.conclave.ctl.archive.format.ArchiveLog;
import io.conclave.ctl.archive.prune.Pruner;
import io.conclave.ctl.archive.prune.StoredArchive;
import io.conclave.ctl.archive.store.DirectoryStore;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.ctl.archive.write.ArchiveWriter;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.ctl.v3.etcd.SnapshotGroup;
import io.conclave.systemd.Priority;
import io.conclave.systemd.Sandbox;
import io.conclave.systemd.StandardStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code archive run}. */
@Command(
    name = "run",
    description = "write snapshots and all changes to a directory, until stopped")
final class ArchiveRun extends AdminCommand {
  private static final Duration STOP_TIMEOUT = CopyThread.STOP_TIMEOUT.plusSeconds(5);

  @Parameters(paramLabel = "DIR", hideParamSyntax = true, description = "created if it is missing")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--keep",
      paramLabel = "TIME",
      description = "how far back a restore must reach (as in the last run, at first 7d)")
  @Nullable String keep;

  @Option(
      names = "--snapshot-interval",
      paramLabel = "TIME",
      description = "time between snapshots (1d, or --keep if that is shorter)")
  @Nullable String snapshotInterval;

  @Option(
      names = "--listen-metrics",
      paramLabel = "HOST:PORT",
      description = "serve /metrics over HTTP at this address")
  @Nullable String metricsAddress;

  @Option(
      names = "--allow-v2-keys",
      description = "accept an etcd with v2 keys, although the archive will lack them")
  boolean allowsV2Keys;

  @Option(
      names = "--copy-to",
      paramLabel = "TARGET",
      description = "keep a copy in s3://BUCKET/PREFIX or in another directory")
  @Nullable String target;

  @Option(
      names = "--copy-keep",
      paramLabel = "TIME",
      description = "how far back the copy must reach (as before, and at least --keep)")
  @Nullable String copyKeep;

  @Mixin StoreOptions.ForUpload stores = new StoreOptions.ForUpload();

  @Override
  public void run() throws Failure {
    if (arguments.size() != 1 || arguments.getFirst().isEmpty()) {
      throw Exit.BAD_ARGUMENTS.invalid("archive run needs one directory");
    }
    if (printer().format() != Printer.Format.SIMPLE || root().flags().hex) {
      throw Exit.BAD_FEATURE.invalid("archive run prints only a log: omit --write-out and --hex");
    }
    Path directory = Path.of(arguments.getFirst());
    if (StoreOptions.isUrl(arguments.getFirst()) && !Files.isDirectory(directory)) {
      throw Exit.BAD_ARGUMENTS.invalid(
          "archive run writes to a local directory: name one, and add --copy-to "
              + TerminalText.shellWord(Bytes.utf8(arguments.getFirst())));
    }
    Optional<Duration> givenKeep = optionalPeriod("--keep", keep);
    Optional<Duration> givenInterval = optionalPeriod("--snapshot-interval", snapshotInterval);
    Optional<Duration> givenCopyKeep = optionalPeriod("--copy-keep", copyKeep);
    Client client = client();
    var log = new Log(console().err());
    checkTarget(directory, log);
    stores.reportProgressTo(log);
    try (var writer = ArchiveWriter.open(directory)) {
      var files = new StoredArchive(new DirectoryStore(directory), directory);
      Pruner pruner = Pruner.of(directory, log);
      Duration kept = givenKeep.orElse(pruner.lastWanted(files));
      pruner.ask(files, kept);
      Duration interval =
          givenInterval.orElse(Collections.min(List.of(pruner.keep(), Duration.ofDays(1))));
      Optional<ArchiveMetrics> metrics = metrics(directory, writer, interval, kept);
      try {
        Optional<CopyThread> copy =
            Optional.ofNullable(target)
                .map(to ->
                    new Copier.Settings(
                        to, kept, givenCopyKeep, stores::recipients, () -> stores.open(to)))
                .map(settings -> new CopyThread(directory, settings, log));
        runUntilSignal(
            new Archiver(
                writer,
                pruner,
                copy,
                new Archiver.Settings(kept, interval, allowsV2Keys),
                client,
                old -> old.withTls(root().flags().tls()),
                log),
            copy.orElse(null));
      } finally {
        metrics.ifPresent(ArchiveMetrics::close);
      }
    } catch (IOException failed) {
      throw Exit.IO.because("cannot archive to " + directory + ": " + SnapshotGroup.reason(failed));
    }
  }

  private record Log(PrintStream err) implements ArchiveLog {
    @Override
    public void accept(String line) {
      print(Priority.INFO, line);
    }

    @Override
    public void problem(String line) {
      print(Priority.ERROR, Sandbox.explain(line));
    }

    private void print(Priority priority, String line) {
      String time = LocalZone.format(Instant.now(), ZoneOffset.UTC);
      err.println(
          StandardStream.ERR.format(priority, time + " " + TerminalText.of(Bytes.utf8(line))));
    }
  }

  /** Refuses wrong flags. The problems of a target that has worked are left to the copy. */
  private void checkTarget(Path directory, ArchiveLog log) throws Failure {
    if (target == null) {
      if (copyKeep != null || stores.encrypts()) {
        throw Exit.BAD_ARGUMENTS.invalid("--copy-keep and --encrypt-to need --copy-to");
      }
      Path state = directory.resolve(CopyState.FILE);
      if (Files.exists(state)) {
        log.problem("the copy of the last run falls behind: add --copy-to, or delete " + state);
      }
      return;
    }
    try {
      StoreOptions.checkTarget(target);
      if (CopyState.of(directory, target).hasWorked()) {
        return;
      }
      if (!StoreOptions.isUrl(target)
          && realPath(Path.of(target)).startsWith(realPath(directory))) {
        throw Exit.BAD_ARGUMENTS.invalid("--copy-to must lie outside the archive's directory");
      }
      stores.open(target).close();
    } catch (IOException failed) {
      throw Exit.BAD_ARGUMENTS.because("cannot use --copy-to: " + SnapshotGroup.reason(failed));
    }
  }

  /** Resolves the links of a path that need not exist. */
  private static Path realPath(Path path) throws IOException {
    return path.toFile().getCanonicalFile().toPath();
  }

  static Optional<Duration> optionalPeriod(String flag, @Nullable String text) throws Failure {
    return text == null ? Optional.empty() : Optional.of(period(flag, text));
  }

  static Duration period(String flag, String text) throws Failure {
    return Pruner.period(text)
        .orElseThrow(() ->
            Exit.BAD_ARGUMENTS.invalid(
                flag + " must be a time from 1s to 36500d, such as 12h or 7d"));
  }

  private Optional<ArchiveMetrics> metrics(
      Path directory, ArchiveWriter writer, Duration interval, Duration kept) throws Failure {
    if (metricsAddress == null) {
      return Optional.empty();
    }
    Matcher parts = Pattern.compile("([^/]+):([1-9]\\d{0,4})").matcher(metricsAddress);
    if (!parts.matches()) {
      throw Exit.BAD_ARGUMENTS.invalid(
          "--listen-metrics must be HOST:PORT, such as 127.0.0.1:2382");
    }
    try {
      var address = new InetSocketAddress(parts.group(1), Integer.parseInt(parts.group(2)));
      return Optional.of(new ArchiveMetrics(address, directory, writer, interval, kept));
    } catch (IOException | IllegalArgumentException failed) {
      throw Exit.ERROR.because(
          "cannot listen at %s (%s): give --listen-metrics a free port of this machine"
              .formatted(metricsAddress, failed.getMessage()));
    }
  }

  private static void runUntilSignal(Archiver archiver, @Nullable CopyThread copy)
      throws Failure, IOException {
    Thread main = Thread.currentThread();
    var hook =
        new Thread(() -> {
          archiver.stop();
          try {
            main.join(STOP_TIMEOUT); // The main thread ends the process after its last commit.
          } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
          }
        });
    Runtime.getRuntime().addShutdownHook(hook);
    try (copy) {
      archiver.run();
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException signaled) {
        // The hook is running.
      }
    }
  }
}
