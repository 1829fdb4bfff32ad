package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.SnapshotDownload;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.etcd.SnapshotSources.Source;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code snapshot save}. The stream goes to {@code FILE.part}, which replaces the file only after
 * its SHA-256 has been verified and it has been synced. Only one message is in memory at a time.
 * {@link SnapshotSources} chooses the members.
 */
@Command(
    name = "save",
    description = "save the keys, leases, users and roles, from a member with a quorum")
final class SnapshotSave extends AdminCommand {
  @Parameters(
      paramLabel = "FILE",
      hideParamSyntax = true,
      description = "replaced if it exists; - is the standard output")
  List<String> arguments = new ArrayList<>();

  @Option(
      names = SnapshotSources.ALLOW_STALE,
      description = "need no quorum, although the file may then lack acknowledged writes")
  boolean allowsStale;

  @Override
  public void run() throws Failure {
    String name = only(arguments, "snapshot save expects one argument");
    boolean streams = name.equals("-") || name.equals("/dev/stdout");
    List<String> endpoints = (streams ? clientPromptingOnStderr() : client()).endpoints();
    if (endpoints.size() > 1 && !console().isOwnName()) {
      throw Exit.INTERRUPTED.because(
          "snapshot must be requested to one selected node, not multiple ["
              + String.join(" ", endpoints)
              + "]");
    }
    if (streams) {
      stream();
      return;
    }
    try (var part = PartFile.open(Path.of(name), "snapshot save", Exit.INTERRUPTED)) {
      save(part.channel());
      part.commit();
    } catch (IOException failed) {
      throw Exit.INTERRUPTED.because(
          "could not write " + name + ".part (" + SnapshotGroup.reason(failed) + ")");
    }
    printLines("Snapshot saved at " + name);
  }

  /** A member may stop, or find a damaged value, so each of the others gets its turn. */
  private void save(FileChannel file) throws IOException, Failure {
    try (var sources = new SnapshotSources(client(), allowsStale, console())) {
      List<Source> members = sources.find();
      for (Source member : members.subList(0, members.size() - 1)) {
        try {
          download(member, file);
          return;
        } catch (Failure failure) {
          sources.reportSkipped(member.endpoint(), failure);
          file.truncate(0);
        }
      }
      download(members.getLast(), file);
    }
  }

  /** A stream that fails lacks its SHA-256, so a restore refuses it. */
  private void stream() throws Failure {
    if (System.console() != null) {
      throw Exit.BAD_ARGUMENTS.because(
          "a snapshot is not text: send the output to a file or a pipe");
    }
    try (var sources = new SnapshotSources(client(), allowsStale, console())) {
      download(sources.find().getFirst(), Channels.newChannel(console().out()));
    } catch (IOException failed) {
      throw Exit.INTERRUPTED.because(
          "could not write the snapshot (" + SnapshotGroup.reason(failed) + ")");
    }
  }

  /** As in etcdctl, {@code --command-timeout} limits the download only if it is given. */
  private void download(Source member, WritableByteChannel channel) throws IOException, Failure {
    boolean isLimited =
        spec.root().commandLine().getParseResult().asCommandLineList().stream()
            .anyMatch(level -> level.getParseResult().hasMatchedOption("--command-timeout"));
    Duration timeout = isLimited ? client().settings().commandTimeout() : Client.NO_TIMEOUT;
    boolean isIntact;
    try {
      isIntact =
          SnapshotDownload.to(
              channel,
              member.client(),
              member.revision(),
              new Countdown(ConnectionSettings.ofFirstRequest(timeout)),
              size -> new Progress("saving the snapshot", size, console().err()::println));
    } catch (CallFailure failure) {
      throw failure.reworded(Exit.INTERRUPTED.silently().status(), "%s");
    }
    if (!isIntact) {
      throw Exit.INTERRUPTED.because(
          "the snapshot does not match the SHA-256 at its end, so it was not saved: try again, or"
              + " use another member");
    }
  }

  /** Returns the time that is left. It starts at its first use, when the command has connected. */
  private static final class Countdown implements Supplier<Duration> {
    private final Duration total;
    private boolean hasStarted;
    private long startNanos;

    Countdown(Duration total) {
      this.total = total;
    }

    @Override
    public Duration get() {
      if (!hasStarted) {
        hasStarted = true;
        startNanos = System.nanoTime();
      }
      return total.minusNanos(System.nanoTime() - startNanos);
    }
  }
}
