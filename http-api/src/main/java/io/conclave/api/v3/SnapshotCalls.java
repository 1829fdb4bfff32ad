package io.conclave.api.v3;

import io.conclave.api.EtcdVersion;
import io.conclave.api.MemberGateways;
import io.conclave.api.SnapshotFile;
import io.conclave.api.keys.KeyGateway;
import io.conclave.api.keys.KeyGateway.Latest;
import io.conclave.api.v3.response.ProducedStream;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.base.UnreadableValue;
import io.conclave.keyspace.Demand;
import io.conclave.log.Causes;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.wire.TransferBudget.Reservation;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the call {@code Snapshot}, which {@code etcdctl snapshot save} makes. Each call has a
 * thread that writes the file from an immutable tree while the client reads it, so writes continue
 * and no copy of the file is stored.
 */
public final class SnapshotCalls {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotCalls.class);

  /** Each snapshot takes a thread, and keeps a tree and its value files from being released. */
  static final int CONCURRENT_MAX = 4;

  /** The size of a blob if memory is short. It is the size that etcd uses. */
  private static final int SMALL_BLOB_BYTES = 32 << 10;

  /** Just below 256 KiB, so that four encoded messages fit into one region of the heap. */
  private static final int BLOB_BYTES = 252 << 10;

  /**
   * One blob is being filled, one waits for the connection, and the connection has its own copy.
   */
  private static final int BLOBS_IN_MEMORY = 3;

  private static final Status TOO_MANY = EtcdError.TOO_MANY_SNAPSHOTS.status(CONCURRENT_MAX);

  private final SnapshotFile.Source files;
  private final Reads reads;
  private final ReplyHeader header;
  private final EtcdVersion version;
  private final LongResponses longResponses;
  private final Duration stallTimeout;
  private final Semaphore permits = new Semaphore(CONCURRENT_MAX);

  /**
   * @param stallTimeout the time after which a client that has stopped reading loses its snapshot
   */
  public SnapshotCalls(
      MemberGateways gateways,
      KeyGateway keys,
      V3Access access,
      ReplyHeader header,
      LongResponses longResponses,
      Duration stallTimeout,
      EtcdVersion version) {
    this.files = gateways.snapshots();
    this.reads = new Reads(keys, access);
    this.header = header;
    this.version = version;
    this.longResponses = longResponses;
    this.stallTimeout = stallTimeout;
  }

  StreamedCall open(Credentials from, Runnable wakeUp) {
    return new ProducedStream(
        new SnapshotRequest(), (request, stream) -> admit(from, stream), wakeUp, stallTimeout);
  }

  private void admit(Credentials from, ProducedStream stream) {
    reads
        .latestForRoot(from, latest -> start(from, latest, stream))
        .exceptionally(bug -> Optional.of(internal(bug)))
        .thenAccept(refusal -> refusal.ifPresentOrElse(stream::finish, stream::accept));
  }

  private Optional<Status> start(Credentials from, Latest latest, ProducedStream stream) {
    if (stream.end().isPresent()) {
      return Optional.empty();
    }
    if (!permits.tryAcquire()) {
      return Optional.of(TOO_MANY);
    }
    // There are few snapshots, and no crowd of readers should keep a backup waiting.
    Reservation memory = longResponses.budget().reserveAnyway(BLOBS_IN_MEMORY * SMALL_BLOB_BYTES);
    memory.pin(true);
    stream.sendWithin(memory);
    String client = from.client().address().getHostAddress();
    Thread.ofPlatform()
        .name("conclave-snapshot-sender")
        .daemon()
        .start(() -> run(client, latest, stream, memory));
    return Optional.empty();
  }

  /** Releases everything before the call ends, so that the client can start another one at once. */
  private void run(String client, Latest latest, ProducedStream stream, Reservation memory) {
    Status status = EtcdError.SNAPSHOT_CRASHED.status();
    Runnable untrack =
        longResponses.track(
            latest.tree(), () -> stream.finish(EtcdError.SNAPSHOT_OVERTAKEN.status()));
    try {
      boolean isLarge = memory.tryGrow(BLOBS_IN_MEMORY * (BLOB_BYTES - SMALL_BLOB_BYTES));
      send(client, latest, stream, isLarge ? BLOB_BYTES : SMALL_BLOB_BYTES);
      status = Status.OK;
    } catch (IOException | RuntimeException failure) {
      status = statusOf(failure, latest, stream);
      LOG.atWarn()
          .addKeyValue("client", client)
          .addKeyValue("reason", status.message())
          .setCause(status.code() == Code.INTERNAL ? failure : null)
          .log("a snapshot was not sent completely");
    } finally {
      untrack.run();
      memory.pin(false);
      memory.release();
      permits.release();
      stream.finish(status);
    }
  }

  private void send(String client, Latest latest, ProducedStream stream, int blobBytes)
      throws IOException {
    long begunNanos = System.nanoTime();
    long revision = latest.tree().revision();
    if (!latest.isConfirmed()) {
      LOG.atWarn()
          .addKeyValue("revision", revision)
          .log("this member has no leader, so its snapshot may lack the newest writes");
    }
    LOG.atInfo()
        .addKeyValue("client", client)
        .addKeyValue("revision", revision)
        .log("sending a snapshot to a client");
    Demand demand = Demand.until(() -> stream.end().isPresent());
    try (SnapshotFile file = files.open(latest.tree(), latest.position(), demand)) {
      var messages =
          new SnapshotMessages(
              stream, header.at(revision), version.storage(), file.sizeBytes(), blobBytes);
      file.writeTo(messages);
      messages.complete();
      LOG.atInfo()
          .addKeyValue("client", client)
          .addKeyValue("revision", revision)
          .addKeyValue("bytes", file.sizeBytes())
          .addKeyValue("millis", Duration.ofNanos(System.nanoTime() - begunNanos).toMillis())
          .log("sent a snapshot to a client");
    }
  }

  private static Status statusOf(Exception failure, Latest latest, ProducedStream stream) {
    return switch (Causes.root(failure)) {
      case UnreadableValue value -> EtcdError.of(value, latest.tree());
      case IOException cause ->
          stream.failure().orElse(EtcdError.SNAPSHOT_FAILED.status(cause.getMessage()));
      default -> internal(failure);
    };
  }

  private static Status internal(Throwable bug) {
    return EtcdError.INTERNAL.status(Causes.unwrapped(bug));
  }
}
