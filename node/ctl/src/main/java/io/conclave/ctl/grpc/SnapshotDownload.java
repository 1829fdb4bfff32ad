package io.conclave.ctl.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.Sha256;
import io.conclave.etcd.v3.SnapshotHash;
import io.conclave.net.grpc.MaintenanceService;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.SnapshotResponse;
import io.conclave.net.grpc.Status.Code;
import io.conclave.persistence.backup.Progress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;

/** Receives a snapshot and checks its SHA-256. Only one message is in memory at a time. */
public final class SnapshotDownload {
  /** Learns the size of the snapshot before anything is written, and may refuse it. */
  @FunctionalInterface
  public interface Start {
    Progress begin(long sizeBytes) throws IOException;
  }

  private final MessageDigest digest = Sha256.newDigest();

  /** The last bytes received, which are not in the digest because they may be the hash. */
  private Bytes tail = Bytes.EMPTY;

  private SnapshotDownload() {}

  /**
   * Writes a snapshot to a file, and returns whether it matches the SHA-256 at its end.
   *
   * @param revisionMin the oldest acceptable revision. Behind a balancer, the snapshot may come
   *     from another member than the previous response. Older releases of etcd name no revision
   * @param timeout returns how long the next message may take
   */
  public static boolean to(
      WritableByteChannel file,
      Client client,
      long revisionMin,
      Supplier<Duration> timeout,
      Start start)
      throws IOException, CallFailure {
    var download = new SnapshotDownload();
    try (var stream = client.open(MaintenanceService.SNAPSHOT, new SnapshotRequest())) {
      Optional<SnapshotResponse> next = stream.next(timeout.get());
      if (next.flatMap(SnapshotResponse::header)
          .filter(at -> at.revision() < revisionMin)
          .isPresent()) {
        throw new CallFailure(Code.UNAVAILABLE, "a member that is behind has responded: try again");
      }
      Progress progress =
          start.begin(next.map(first -> first.remainingBytes() + first.blob().length()).orElse(0L));
      for (; next.isPresent(); next = stream.next(timeout.get())) {
        Bytes blob = next.get().blob();
        for (ByteBuffer rest = blob.asBuffer(); rest.hasRemaining(); ) {
          file.write(rest);
        }
        download.hash(blob);
        progress.add(blob.length());
      }
    }
    return Arrays.equals(download.digest.digest(), download.tail.toArray());
  }

  private void hash(Bytes blob) {
    if (blob.length() < SnapshotHash.BYTES) {
      hashAllButTail(tail.concat(blob));
    } else {
      digest.update(tail.asBuffer());
      hashAllButTail(blob);
    }
  }

  private void hashAllButTail(Bytes bytes) {
    int hashed = Math.max(0, bytes.length() - SnapshotHash.BYTES);
    digest.update(bytes.unsafeBuffer().slice(0, hashed));
    tail = bytes.slice(hashed, bytes.length());
  }
}
