package io.conclave.api.admin;

import io.conclave.api.MemberGateways;
import io.conclave.api.auth.AccessControl;
import io.conclave.api.auth.AccessControl.Access;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.net.http.MessageErrors;
import io.conclave.net.http.Responses;
import io.conclave.net.wire.StreamedBody;
import io.conclave.raft.core.ProposalTracker.Failure;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code GET /v2/backup}: a point-in-time copy of all keys, in a file that {@code
 * --restore-from} reads. It starts with a linearizable read, so the backup has every write
 * acknowledged before the request, and the stale data of a partitioned member cannot pass for a
 * backup. The file is written to disk first: a slow client then holds no memory, and receives only
 * data that was read back and verified.
 */
public final class BackupRoute {
  private static final Logger LOG = LoggerFactory.getLogger(BackupRoute.class);
  private static final int CHUNK_BYTES = 64 << 10;

  /**
   * Time after which a backup whose sending has not begun is considered abandoned, because its
   * connection has closed.
   */
  private static final long ORPHANED_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final HttpHeader NAME =
      RawHeader.create("Content-Disposition", "attachment; filename=\"conclave.backup\"");

  private final AccessControl access;
  private final MemberGateways gateways;
  private final Executor blocking;
  private final AtomicBoolean taking = new AtomicBoolean();

  /**
   * The latest backup file, which is open until it is sent. If it is never sent, a later request
   * closes it.
   */
  private volatile WeakReference<FileChannel> sending = new WeakReference<>(null);

  private volatile long createdNanos;
  private volatile boolean begun;

  public BackupRoute(ActorSystem<?> system, MemberGateways gateways, AccessControl access) {
    this.access = access;
    this.gateways = gateways;
    this.blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
  }

  public CompletionStage<HttpResponse> handle(HttpRequest request, Access allowed) {
    return gateways
        .member()
        .read(gateways.deadlineNanos())
        .thenCompose(newest -> access.recheck(request, allowed, () -> take(newest)));
  }

  /**
   * Starts a backup, unless another is being written or sent: each needs as much disk space as a
   * snapshot.
   */
  private CompletionStage<HttpResponse> take(MemberReply<KeySpace> newest) {
    FileChannel last = sending.get();
    if (last != null && !begun && System.nanoTime() - createdNanos > ORPHANED_NANOS) {
      close(last);
    }
    return (last == null || !last.isOpen()) && taking.compareAndSet(false, true)
        ? CompletableFuture.supplyAsync(() -> writeBackup(newest), blocking)
        : Responses.now(refused("another one is being taken"));
  }

  private HttpResponse writeBackup(MemberReply<KeySpace> newest) {
    try {
      if (newest instanceof MemberReply.Failed(Failure why)) {
        return refused(why.cause() + "; conclavectl backup --data-dir reads what one member has");
      }
      var ready = (MemberReply.Done<KeySpace>) newest;
      FileChannel file = gateways.backups().take(ready.result(), ready.position());
      begun = false;
      createdNanos = System.nanoTime();
      sending = new WeakReference<>(file);
      return Responses.streamed(
          HttpResponse.create().addHeader(NAME),
          ContentTypes.APPLICATION_OCTET_STREAM,
          new FileBody(file, file.size()));
    } catch (IOException e) {
      return refused(String.valueOf(e.getMessage()));
    } finally {
      taking.set(false);
    }
  }

  private static void close(FileChannel file) {
    try {
      file.close();
    } catch (IOException e) {
      LOG.warn("a backup that nobody waits for can't be closed", e);
    }
  }

  private static HttpResponse refused(String why) {
    return MessageErrors.of(503, "no backup: " + why, List.of());
  }

  /**
   * Streams the backup file. It has just been written and read, so the reads are served from memory
   * and not from the disk.
   */
  private final class FileBody implements StreamedBody {
    private final FileChannel file;
    private final long length;
    private boolean broken;

    FileBody(FileChannel file, long length) {
      this.file = file;
      this.length = length;
    }

    @Override
    public long length() {
      return length;
    }

    @Override
    public void begin(Runnable wakeUp) {
      begun = true;
    }

    @Override
    public Optional<ByteBuffer> next() {
      ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
      try {
        return file.read(chunk) < 0 ? Optional.empty() : Optional.of(chunk.flip());
      } catch (IOException e) {
        broken = true;
        return Optional.empty();
      }
    }

    @Override
    public State state() {
      return broken ? State.BROKEN : State.WHOLE;
    }

    @Override
    public void readerGone() {}

    @Override
    public void close() {
      BackupRoute.close(file);
    }
  }
}
