package io.conclave.node;

import io.conclave.api.SnapshotFile;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.keyspace.Demand;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.backup.RunningBackup;
import io.conclave.persistence.disk.PersistenceSettings;
import io.conclave.raft.core.LogPosition;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/** An {@link EtcdExport} of a running member, which holds the value files until it is closed. */
record RunningExport(EtcdExport export, Runnable releaseValues) implements SnapshotFile {
  static SnapshotFile open(
      KeySpace tree,
      LogPosition position,
      ClusterOrigin origin,
      ClassicActorSystemProvider member,
      Demand demand)
      throws IOException {
    Path scratch = PersistenceSettings.of(member).directory();
    Runnable releaseValues = RunningBackup.holdValues(member);
    try {
      return new RunningExport(
          EtcdExport.of(tree, position, origin, scratch, demand), releaseValues);
    } catch (IOException | RuntimeException | Error failure) {
      releaseValues.run();
      throw failure;
    }
  }

  @Override
  public long sizeBytes() {
    return export.sizeBytes();
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    export.writeTo(out);
  }

  @Override
  public void close() throws IOException {
    try {
      export.close();
    } finally {
      releaseValues.run();
    }
  }
}
