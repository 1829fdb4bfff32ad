package io.conclave.api.v3;

import static io.conclave.base.Require.require;

import io.conclave.api.SnapshotFile;
import io.conclave.api.v3.response.ProducedStream;
import io.conclave.base.Bytes;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.SnapshotResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cuts a {@link SnapshotFile} into the messages that etcd sends. Each has a blob of the database
 * and the number of its bytes that remain. The last message has only the hash.
 */
final class SnapshotMessages extends OutputStream {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotMessages.class);

  private static final long PROGRESS_NANOS = Duration.ofSeconds(10).toNanos();

  private final ProducedStream stream;
  private final ResponseHeader header;
  private final String version;
  private final long databaseBytes;
  private final int blobBytes;
  private long sentBytes;
  private byte[] blob;
  private int filled;

  /** The blob of the last message. It can be filled again once the next message is offered. */
  private byte[] offered = {};

  private long loggedNanos = System.nanoTime();

  /**
   * @param header the header of the first message, which has the revision of the snapshot
   * @param version the storage version that the member reports, which etcdctl prints
   */
  SnapshotMessages(
      ProducedStream stream,
      ResponseHeader header,
      String version,
      long databaseBytes,
      int blobBytes) {
    this.stream = stream;
    this.header = header;
    this.version = version;
    this.databaseBytes = databaseBytes;
    this.blobBytes = blobBytes;
    this.blob = new byte[nextBlobBytes()];
  }

  private int nextBlobBytes() {
    long remaining = databaseBytes - sentBytes;
    return remaining > 0 ? (int) Math.min(remaining, blobBytes) : SnapshotFile.HASH_BYTES;
  }

  @Override
  public void write(int oneByte) throws IOException {
    write(new byte[] {(byte) oneByte}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (int copied = 0; copied < length; ) {
      int count = Math.min(length - copied, blob.length - filled);
      require(count > 0, "the snapshot is longer than its planned %s bytes", databaseBytes);
      System.arraycopy(bytes, offset + copied, blob, filled, count);
      filled += count;
      copied += count;
      if (filled == blob.length && sentBytes < databaseBytes) {
        sendBlob();
        logProgress();
      }
    }
  }

  /** Sends the hash. It is held back until now, so that only a complete file gets one. */
  void complete() throws IOException {
    require(
        sentBytes == databaseBytes && filled == blob.length,
        "the snapshot is shorter than its planned %s bytes",
        databaseBytes);
    sendBlob();
    stream.flush();
  }

  private void sendBlob() throws IOException {
    var message = new SnapshotResponse();
    if (sentBytes == 0) {
      message.header(header);
    }
    sentBytes += blob.length;
    stream.send(
        message
            .remainingBytes(Math.max(0, databaseBytes - sentBytes))
            .blob(Bytes.adopt(blob))
            .version(version));
    byte[] free = offered;
    offered = blob;
    blob = free.length == nextBlobBytes() ? free : new byte[nextBlobBytes()];
    filled = 0;
  }

  private void logProgress() {
    long now = System.nanoTime();
    if (now - loggedNanos >= PROGRESS_NANOS) {
      loggedNanos = now;
      LOG.atInfo()
          .addKeyValue("sent", sentBytes)
          .addKeyValue("bytes", databaseBytes)
          .log("still sending a snapshot to a client");
    }
  }
}
