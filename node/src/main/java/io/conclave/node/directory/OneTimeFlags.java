package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.member.recovery.ForcedStart;
import io.conclave.node.flags.NodeSettings;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Records in a {@code member} directory that {@code --force-new-cluster} or {@code --restore-from}
 * has acted, so that a repeated command line is not taken for a new decision.
 */
public record OneTimeFlags(Path member) {
  /** Whether a start with these settings removes all other members. */
  public static boolean forces(NodeSettings settings) {
    Path member = DataDirectory.layoutOf(settings).member();
    return ForcedStart.acts(settings.forceNewCluster(), Files.exists(DataFile.FORCED.in(member)));
  }

  /** Records the flags with which a new member is created. Its identity must follow. */
  public void recordCreation(NodeSettings settings, boolean restores) throws IOException {
    recordForce(settings.forceNewCluster());
    Path file = DataFile.RESTORED.in(member);
    if (restores && settings.restoreFrom().isPresent()) {
      String flags = settings.restoreFrom().get() + "\n" + settings.clusterToken();
      DurableFiles.write(file, Bytes.utf8(MoveNote.digest(Bytes.utf8(flags)).substring(0, 16)));
    } else {
      FileSteps.PLAIN.delete(file);
    }
  }

  /** Records whether this start has {@code --force-new-cluster}, after the flag has acted. */
  public void recordForce(boolean isGiven) throws IOException {
    if (isGiven) {
      FileSteps.PLAIN.createFile(DataFile.FORCED.in(member));
    } else {
      FileSteps.PLAIN.delete(DataFile.FORCED.in(member));
    }
  }

  /** Returns the digest of the flags that restored this member, or 0 if there is none to read. */
  public long restoreFlags() {
    try {
      return CheckedLines.read(DataFile.RESTORED.in(member))
          .map(hex -> Long.parseUnsignedLong(hex, 16))
          .orElse(0L);
    } catch (IOException | NumberFormatException damaged) {
      return 0;
    }
  }
}
