package io.conclave.testkit.torture;

import io.conclave.persistence.disk.DurableFiles;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.torture.NumberedWrites.Expected;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Carries out {@link OperatorAction}s with the commands of etcd's runbooks. */
final class Runbook {
  private static final int COMMAND_MINUTES_MAX = 5;

  private final TortureCluster cluster;
  private final NumberedWrites writes;
  private final Path home;
  private final Path snapshotFile;
  private Optional<Expected> snapshot = Optional.empty();
  private Optional<Expected> archives = Optional.empty();

  Runbook(TortureCluster cluster, NumberedWrites writes, Path home) {
    this.cluster = cluster;
    this.writes = writes;
    this.home = home;
    this.snapshotFile = home.resolve("snapshot.db");
  }

  /** Returns the action, or the backup that it needs first. */
  OperatorAction orItsBackup(OperatorAction action) {
    return switch (action) {
      case RESTORE -> snapshot.isPresent() ? action : OperatorAction.BACKUP;
      case COLD_RESTORE -> archives.isPresent() ? action : OperatorAction.COLD_BACKUP;
      default -> action;
    };
  }

  /**
   * Carries out an action on a healthy cluster, and starts all members again.
   *
   * @param member the member to use if the action concerns only one
   */
  void carryOut(OperatorAction action, int member)
      throws IOException, InterruptedException, TimeoutException {
    switch (action) {
      case BACKUP -> backUp(member);
      case RESTORE -> restore();
      case COLD_BACKUP -> archive();
      case COLD_RESTORE -> unpackArchives();
      case REPLACE -> cluster.planReplacement(member);
      case COPY -> copy(member);
      case CHANGE_ADDRESS -> {
        archives = Optional.empty(); // They name an address that no longer exists.
        cluster.changeAddress(member);
      }
    }
    cluster.heal();
  }

  private void backUp(int member) throws IOException, InterruptedException {
    BitSet required = writes.required();
    snapshotCommand("save", cluster.clientFlags(member));
    snapshot = Optional.of(new Expected(required, writes.possible()));
  }

  private void restore() throws IOException, InterruptedException {
    cluster.killForRestore();
    writes.rewindTo(snapshot.orElseThrow());
    Path restored = home.resolve("restored");
    for (int member = 0; member < cluster.size(); member++) {
      List<String> flags = new ArrayList<>(cluster.peerFlags(member));
      flags.addAll(
          List.of("--name", ProcessCluster.name(member), "--data-dir", restored.toString()));
      snapshotCommand("restore", flags);
      DurableFiles.deleteTree(cluster.memberDirectory(member));
      Files.move(restored.resolve("member"), cluster.memberDirectory(member));
      DurableFiles.deleteTree(restored);
    }
  }

  private void archive() throws IOException, InterruptedException {
    cluster.killAll();
    archives = Optional.of(new Expected(writes.required(), writes.possible()));
    for (int member = 0; member < cluster.size(); member++) {
      tar("-cf", member);
    }
  }

  private void unpackArchives() throws IOException, InterruptedException {
    cluster.killForRestore();
    writes.rewindTo(archives.orElseThrow());
    for (int member = 0; member < cluster.size(); member++) {
      DurableFiles.deleteTree(cluster.dataDirectory(member));
      Files.createDirectory(cluster.dataDirectory(member));
      tar("-xf", member);
    }
  }

  private void copy(int member) throws IOException, InterruptedException {
    cluster.terminate(member);
    Path data = cluster.dataDirectory(member);
    Path original = Files.move(data, home.resolve("original"));
    run(List.of("cp", "-r", original.toString(), data.toString()));
    DurableFiles.deleteTree(original);
  }

  private void tar(String mode, int member) throws IOException, InterruptedException {
    Path archive = home.resolve(ProcessCluster.name(member) + ".tar");
    run(
        List.of(
            "tar",
            mode,
            archive.toString(),
            "-C",
            cluster.dataDirectory(member).toString(),
            "member"));
  }

  private void snapshotCommand(String verb, List<String> flags)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                LaunchCommand.conclavectl().toString(), "snapshot", verb, snapshotFile.toString()));
    command.addAll(flags);
    run(command);
  }

  private void run(List<String> command) throws IOException, InterruptedException {
    Path output = home.resolve("command.log");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      if (!process.waitFor(COMMAND_MINUTES_MAX, TimeUnit.MINUTES) || process.exitValue() != 0) {
        throw new IllegalStateException(
            String.join(" ", command) + " failed: " + Files.readString(output));
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
