package io.conclave.net.access;

import io.conclave.base.Bytes;
import io.conclave.log.LogInterval;
import io.conclave.settings.PlannedHeap;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues the lines of the access log, and writes them on a thread of its own. No request waits for
 * the disk: a line that finds the queue full, or whose write fails, is counted as lost.
 * Thread-safe.
 */
public final class AccessLog {
  private static final Logger LOG = LoggerFactory.getLogger(AccessLog.class);

  private static final long QUEUE_BYTES_MAX = 32 << 20;
  private static final int HEAP_DIVISOR = 32;
  private static final int WRITE_BYTES = 64 << 10;

  /** Lines gather for this long after a write, so that a busy member makes few system calls. */
  private static final Duration PAUSE = Duration.ofMillis(10);

  /** A stop waits this long for a slow pipe or a hung disk. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private static final Set<AccessLog> WRITING = ConcurrentHashMap.newKeySet();

  /** The file of the log. Only the log's thread calls it. */
  public interface Output {
    /** Appends whole lines. After a failure they all count as lost. */
    void write(Bytes lines) throws IOException;

    void close() throws IOException;
  }

  /** The filter that chooses the lines, and the output that receives them. */
  public record Settings(AccessFilter filter, Output output) {}

  private final Settings settings;
  private final LongSupplier revision;
  private final long queueBytesMax =
      Math.min(QUEUE_BYTES_MAX, PlannedHeap.maximum() / HEAP_DIVISOR);
  private final Thread writer =
      Thread.ofPlatform().name("access-log").daemon().unstarted(this::run);
  private final AtomicLong lost = new AtomicLong();
  private final AtomicLong warnedOf = new AtomicLong();
  private final LogInterval warnings = new LogInterval(Duration.ofSeconds(10));
  private volatile String problem = "";

  private List<AccessLine> queued = new ArrayList<>();

  /** The size of the queued lines and of those that are being written. */
  private long queuedBytes;

  private long queuedLines;
  private boolean isClosed;

  /** The number of lost lines that the file mentions. Only the log's thread uses it. */
  private long mentioned;

  private AccessLog(Settings settings, LongSupplier revision) {
    this.settings = settings;
    this.revision = revision;
  }

  /**
   * Starts the log's thread.
   *
   * @param revision the member's revision, for the requests whose responses have none
   */
  public static AccessLog start(Settings settings, LongSupplier revision) {
    var log = new AccessLog(settings, revision);
    WRITING.add(log);
    log.writer.start();
    return log;
  }

  /** Records a request that has its result. The caller must not change the line any more. */
  public void add(AccessLine line) {
    if (settings.filter().accepts(line)) {
      line.revision = line.revision == 0 ? revision.getAsLong() : line.revision;
      line.timeMillis = System.currentTimeMillis();
      line.shortenTo(queueBytesMax);
      enqueue(line);
    }
  }

  private synchronized void enqueue(AccessLine line) {
    if (queuedBytes > queueBytesMax) {
      problem = "the file is written too slowly";
      lost.incrementAndGet();
      return;
    }
    queued.add(line);
    queuedBytes += line.bytes;
    queuedLines++;
    if (queued.size() == 1) {
      notifyAll();
    }
  }

  public long lostLines() {
    return lost.get();
  }

  /**
   * Reports lost lines in the member's log. It is called periodically, because the file may hang.
   */
  public void warnOfLoss() {
    if (lost.get() > warnedOf.get() && warnings.isDue()) {
      warn();
    }
  }

  private void warn() {
    long total = lost.get();
    LOG.atWarn()
        .addKeyValue("lines", total - warnedOf.getAndSet(total))
        .addKeyValue("cause", problem)
        .log("the access log has lost lines: check its disk, or lower --access-log-level");
  }

  /** Closes the logs of a process that is about to end, and does not wait for its actors. */
  public static void closeAll() {
    WRITING.forEach(AccessLog::close);
  }

  /** Writes the queued lines and closes the file, or reports the lines that are left. */
  public void close() {
    synchronized (this) {
      isClosed = true;
      notifyAll();
    }
    try {
      if (!writer.join(CLOSE_TIMEOUT)) {
        countQueuedAsLost();
      }
    } catch (InterruptedException ending) {
      Thread.currentThread().interrupt();
    }
    if (lost.get() > warnedOf.get()) {
      warn();
    }
  }

  private synchronized void countQueuedAsLost() {
    if (WRITING.remove(this)) {
      problem = "the file is written too slowly for the stop";
      lost.addAndGet(queuedLines);
    }
  }

  private void run() {
    try {
      for (List<AccessLine> lines = take(); !lines.isEmpty(); lines = take()) {
        write(lines);
        Thread.sleep(PAUSE);
      }
      settings.output().close();
    } catch (IOException failed) {
      LOG.warn("the access log could not be closed: {}", failed.toString());
    } catch (InterruptedException ending) {
      Thread.currentThread().interrupt();
    } finally {
      WRITING.remove(this);
    }
  }

  /** Waits for lines. Returns none only after the log was closed. */
  private synchronized List<AccessLine> take() throws InterruptedException {
    while (queued.isEmpty() && !isClosed) {
      wait();
    }
    List<AccessLine> taken = queued;
    queued = new ArrayList<>();
    return taken;
  }

  private void write(List<AccessLine> lines) {
    var json = new AccessJson();
    for (int next = 0; next < lines.size(); ) {
      int first = next;
      long bytes = 0;
      for (; next < lines.size() && json.length() < WRITE_BYTES; next++) {
        json.write(lines.get(next));
        bytes += lines.get(next).bytes;
      }
      long total = lost.get();
      if (total > mentioned) {
        json.writeLoss(System.currentTimeMillis(), total - mentioned);
      }
      try {
        settings.output().write(json.drain());
        mentioned = total;
      } catch (IOException failed) {
        problem = String.valueOf(failed.getMessage());
        lost.addAndGet(next - first);
      }
      release(next - first, bytes);
    }
  }

  private synchronized void release(int lines, long bytes) {
    queuedLines -= lines;
    queuedBytes -= bytes;
  }
}
