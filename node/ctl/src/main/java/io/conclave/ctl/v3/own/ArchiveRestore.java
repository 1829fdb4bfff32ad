package io.conclave.ctl.v3.own;

import static io.conclave.ctl.history.TerminalText.count;

import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.archive.read.Archive;
import io.conclave.ctl.archive.read.ArchiveFiles;
import io.conclave.ctl.archive.read.TimeLookup;
import io.conclave.ctl.archive.read.Timeline;
import io.conclave.ctl.archive.replay.Restoration;
import io.conclave.ctl.history.Moment;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.time.LocalZone;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.etcd.PartFile;
import io.conclave.go.TypedDuration;
import io.conclave.keyspace.state.Jump;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code archive restore}. */
@Command(name = "restore", description = "write a snapshot file of any moment in the archive")
final class ArchiveRestore extends AdminCommand {
  private static final Duration TTL_MAX = Duration.ofDays(3650);
  private static final long FOUNDER_STEP = 1_000_000;

  @Parameters(
      paramLabel = "DIR FILE",
      hideParamSyntax = true,
      description = "the archive or its copy, and the file to write or replace")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = "--to",
      paramLabel = "REVISION|TIME",
      description = "the moment to restore (the end of the archive)")
  String to = "";

  @Option(
      names = "--keep-revision",
      description =
          "give the file the restored revision, and not one far above the archive's newest")
  boolean keepRevision;

  @Option(
      names = "--unknown-ttl",
      paramLabel = "DURATION",
      description = "for leases and v2 keys whose TTL the archive lacks (10m)")
  String unknownTtl = "10m";

  @Mixin(name = ArchiveOptions.NAME)
  ArchiveOptions source = new ArchiveOptions();

  @Mixin FounderOptions founder = new FounderOptions();

  @Override
  public void run() throws Failure {
    requireCount(arguments, 2, "archive restore needs the directory of the archive and a file");
    requireSimpleFormat();
    Duration ttl = unknownTtl();
    Optional<Moment> moment =
        isGiven("--to") && !to.strip().equalsIgnoreCase("now")
            ? StoreCommand.moment("--to", to)
            : Optional.empty();
    if (founder.dataDirectory.isPresent() && moment.isEmpty()) {
      throw Exit.BAD_ARGUMENTS.because(
          "--for-member needs --to with a revision or a date and time, because the end of the"
              + " archive can move");
    }
    Optional<String> reason = founder.reasonToSkip();
    if (reason.isPresent()) {
      printLines("Nothing is restored, because " + reason.get() + ".");
      return;
    }
    source.store.reportProgressTo(console().err()::println);
    try (ArchiveFiles files = source.open(arguments.getFirst())) {
      restore(files, moment, ttl);
    } catch (IOException failed) {
      throw Exit.ERROR.because(String.valueOf(failed.getMessage()));
    }
  }

  private void restore(ArchiveFiles files, Optional<Moment> moment, Duration ttl)
      throws Failure, IOException {
    Instant time = moment.orElse(null) instanceof Moment.Time(Instant given) ? given : Instant.MAX;
    Path directory = Path.of(arguments.getFirst());
    Path file = Path.of(arguments.getLast());
    Path parent = file.toAbsolutePath().resolveSibling(".");
    Archive archive = Archive.open(files, source.timeline);
    Archive.Position position = position(archive, moment);
    String reason = moment.isEmpty() ? "it is the newest" : "it is the newest that has this moment";
    List<String> choice = archive.explain(position.timeline(), reason, LocalZone::format);
    position.timeline().requireUnmixed();
    if (moment.orElse(null) instanceof Moment.Time(Instant given)) {
      printLines(
          TimeLookup.neighbours(position.timeline(), position.revision()).describe("at", given));
    }
    if (Files.exists(directory)
        && Files.exists(parent)
        && parent.toRealPath().startsWith(directory.toRealPath())) {
      throw Exit.BAD_ARGUMENTS.because(file + " is inside the archive: choose another directory");
    }
    boolean isRepeatable = founder.dataDirectory.isPresent();
    long revision = revisionOfFile(archive, position);
    try (var part = PartFile.open(file, "archive restore", Exit.ERROR)) {
      var restoration = new Restoration(position, time, ttl, console().err()::println);
      if (isRepeatable) {
        restoration.ignoreEndOfArchive();
      }
      Restoration.Summary summary =
          restoration.writeTo(Channels.newOutputStream(part.channel()), revision, parent);
      part.commit();
      print(file, position, summary);
      choice.forEach(this::printLines);
    } catch (IOException failed) {
      throw Exit.ERROR.because(
          files.withLocation(file + " was not written: " + failed.getMessage()));
    } catch (OutOfMemoryError full) {
      throw ArchiveGroup.heapTooSmall();
    }
  }

  /** Returns the revision of the file, which must not overtake the clock of the next jump. */
  private long revisionOfFile(Archive archive, Archive.Position position) {
    if (keepRevision) {
      return position.revision();
    }
    if (founder.dataDirectory.isPresent()) {
      // The members jump by themselves. The revision of a time can rise a little between their
      // runs.
      return Math.ceilDiv(position.revision(), FOUNDER_STEP) * FOUNDER_STEP;
    }
    long newest = archive.highestRevision(); // etcd makes no jump, so the file needs its own.
    long ofClock = Jump.targetAfter(newest, System.currentTimeMillis());
    return Math.min(newest + Jump.FIXED_DISTANCE, ofClock);
  }

  static Archive.Position position(Archive archive, Optional<Moment> moment) throws IOException {
    if (moment.isPresent()) {
      return switch (moment.get()) {
        case Moment.Revision(long number) -> archive.at(number);
        case Moment.Time(Instant instant) -> archive.at(instant);
      };
    }
    Timeline newest = archive.atEnd();
    String end = "The archive ends at %s".formatted(LocalZone.format(newest.end()));
    if (newest.origin().cause() == Origin.Cause.NEW_SOURCE && archive.timelines().size() > 1) {
      end += ". Its source has changed: for the former one, give --to with an earlier time";
    }
    return new Archive.Position(newest, newest.last(), Optional.of(end));
  }

  private Duration unknownTtl() throws Failure {
    String problem = "--unknown-ttl takes whole seconds from 1s to 3650d, such as 90s or 10m";
    try {
      Duration ttl = TypedDuration.parse(unknownTtl);
      if (ttl.toSeconds() < 1 || ttl.toNanosPart() != 0 || ttl.compareTo(TTL_MAX) > 0) {
        throw Exit.BAD_ARGUMENTS.because(problem);
      }
      return ttl;
    } catch (IllegalArgumentException malformed) {
      throw Exit.BAD_ARGUMENTS.because(problem);
    }
  }

  private void print(Path file, Archive.Position position, Restoration.Summary summary) {
    printLines(
        "Wrote revision %d of timeline %s to %s: %s and %s."
            .formatted(
                position.revision(),
                position.timeline().id(),
                file,
                count(summary.keys(), "key"),
                count(summary.leases(), "lease")),
        "A cluster restored from it with --restore-from or 'snapshot restore' continues at revision %d or jumps beyond it, without history."
            .formatted(summary.revision()));
    summary.notes().forEach(this::printLines);
  }
}
