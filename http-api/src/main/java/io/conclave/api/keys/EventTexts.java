package io.conclave.api.keys;

import io.conclave.keyspace.command.KeyEvent;
import io.conclave.net.http.ResponseBudget;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.apache.pekko.util.ByteString;

/**
 * Caches the encoded text of watch events, so that an event is encoded once for all its watches. A
 * long text stays in memory until its slowest client has read it, so the long texts that are being
 * sent share a byte limit. Above that limit, the watches that send the oldest text are evicted.
 * Thread-safe.
 */
final class EventTexts {
  private static final int RECENT_TEXTS = 64;

  private final long bytesMax;

  /** The latest texts, by event index. The references are weak, because they are not counted. */
  private final AtomicReferenceArray<WeakReference<Text>> recent =
      new AtomicReferenceArray<>(RECENT_TEXTS);

  /** The long texts that are being sent, oldest first. */
  private final SequencedMap<Key, Sending> sending = new LinkedHashMap<>();

  private long sendingBytes;

  /** Identifies the text of one event in one API version. */
  private record Key(long index, OpenWatches.Writer writer) {}

  private record Sending(Text text, Set<OpenWatch> watches) {}

  /** The text of one event, which is encoded by the first watch that needs it. */
  static final class Text {
    private final Key key;
    private final long bytesMax;
    private ByteString encodedOrNull;

    private Text(Key key, long bytesMax) {
      this.key = key;
      this.bytesMax = bytesMax;
    }

    /** Returns whether this text counts against the limit, and so must be released. */
    boolean isLong() {
      return bytesMax > ResponseBudget.SMALL_BYTES;
    }

    /**
     * @param event the event that this text was acquired for
     */
    synchronized ByteString encode(KeyEvent event) {
      if (encodedOrNull == null) {
        encodedOrNull = key.writer.write(event, (int) bytesMax);
      }
      return encodedOrNull;
    }
  }

  EventTexts(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /**
   * Returns the text of an event that {@code watch} is about to send, or empty if that text alone
   * exceeds the limit. May evict other watches.
   */
  Optional<Text> acquire(KeyEvent event, OpenWatches.Writer writer, OpenWatch watch) {
    int slot = (int) event.index() & (RECENT_TEXTS - 1);
    WeakReference<Text> reference = recent.get(slot);
    Text cached = reference == null ? null : reference.get();
    boolean hit =
        cached != null && cached.key.index == event.index() && cached.key.writer == writer;
    Text text = hit ? cached : new Text(new Key(event.index(), writer), writer.bytesMax(event));
    if (text.isLong()) {
      if (text.bytesMax > bytesMax) {
        return Optional.empty();
      }
      List<OpenWatch> evicted = new ArrayList<>();
      text = startSending(text, watch, evicted);
      evicted.forEach(OpenWatch::evict);
    }
    if (text != cached) {
      recent.set(slot, new WeakReference<>(text));
    }
    return Optional.of(text);
  }

  /** Returns the shared instance of the text, and adds the watches that must go to the list. */
  private synchronized Text startSending(Text text, OpenWatch watch, List<OpenWatch> evicted) {
    Sending shared = sending.get(text.key);
    if (shared == null) {
      sendingBytes += text.bytesMax;
      while (sendingBytes > bytesMax) {
        Sending oldest = sending.pollFirstEntry().getValue();
        sendingBytes -= oldest.text.bytesMax;
        evicted.addAll(oldest.watches);
      }
      shared = new Sending(text, new HashSet<>());
      sending.put(text.key, shared);
    }
    shared.watches.add(watch);
    return shared.text;
  }

  /** Releases a long text after the client of {@code watch} has received it or has disconnected. */
  synchronized void release(Text text, OpenWatch watch) {
    Sending shared = sending.get(text.key);
    if (shared != null && shared.watches.remove(watch) && shared.watches.isEmpty()) {
      sending.remove(text.key);
      sendingBytes -= shared.text.bytesMax;
    }
  }

  /** Returns the size of the long texts that are being sent. */
  synchronized long bytes() {
    return sendingBytes;
  }
}
