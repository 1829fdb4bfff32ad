package io.conclave.persistence.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.snapshot.SnapshotFixture;
import io.conclave.persistence.snapshot.SnapshotHandle;
import io.conclave.persistence.snapshot.SnapshotOwner;
import io.conclave.persistence.snapshot.SnapshotWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupTest {
  @TempDir Path directory;

  /** The member's cluster has continued since the snapshot, so indexes have to jump. */
  @Test
  void theSnapshotOfAMemberIsNotTheEndOfItsCluster() throws Exception {
    KeySpace tree = KeySpace.initial(10);
    for (SnapshotOwner owner :
        List.of(SnapshotFixture.owner(0, false), SnapshotFixture.owner(12, true))) {
      Path file = directory.resolve("snapshot");
      SnapshotWriter.write(
          file,
          new SnapshotHandle(
              SnapshotFixture.meta(9), owner, pieces -> TreeCodec.write(tree, pieces)),
          bytes -> {},
          false);
      assertEquals(Optional.empty(), Backup.read(file).endedCluster());
    }
  }
}
