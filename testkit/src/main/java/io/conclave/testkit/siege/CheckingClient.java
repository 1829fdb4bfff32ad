package io.conclave.testkit.siege;

import io.conclave.testkit.process.Polling;
import io.conclave.testkit.torture.KeyEvent;
import io.conclave.testkit.wire.JsonLines;
import io.conclave.testkit.wire.JsonResponse;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WrongResponse;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Writes, reads and watches one key during a siege, and throws {@link WrongResponse} for a wrong
 * read or event. It is separate from the {@link Canary}, whose writes would miss a stall while it
 * waits for a read. One thread at a time may use it.
 */
final class CheckingClient implements AutoCloseable {
  private static final String KEY = "/checked";
  private static final String PATH = "/v2/keys" + KEY;
  private static final Duration PAUSE = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final URI member;

  /** The values of the writes without a response, which may be applied at any time. */
  private final Set<String> inDoubt = new HashSet<>();

  /** The acknowledged writes that the watch has yet to deliver. */
  private final Deque<KeyEvent> awaited = new ArrayDeque<>();

  private @Nullable KeyEvent newest;
  private @Nullable JsonLines watch;
  private long watchedIndex;
  private long writes;
  private int reads;
  private int events;
  private int cleared;

  CheckingClient(URI member) {
    this.member = member;
  }

  /** Runs rounds until the flag is set. An interrupt would close the watch, and hide a gap. */
  void runUntil(AtomicBoolean ended) {
    try {
      while (!ended.get()) {
        tryRound();
        Thread.sleep(PAUSE);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /** Repeats a round until it succeeds, so that no event remains outstanding. */
  void completeRound() throws TimeoutException, InterruptedException {
    Polling.await(() -> "a read, a write and an event of " + KEY, this::tryRound);
  }

  String summary() {
    return "%d reads and %d events checked; %d events had left the history when the watch resumed"
        .formatted(reads, events, cleared);
  }

  /** Returns false if the member was unavailable. */
  private boolean tryRound() {
    try (var connection = WireConnection.open(member, TIMEOUT)) {
      read(connection);
      write(connection);
      receiveEvents();
      return true;
    } catch (IOException failure) {
      WrongResponse.checkUnavailable(failure);
      return false;
    }
  }

  private void read(WireConnection connection) throws IOException {
    KeyEvent known = newest;
    if (known != null) {
      KeyEvent read =
          eventOf(JsonResponse.of(connection.exchange(WireRequest.get(PATH + "?quorum=true"))));
      boolean isCurrent = read.index() == known.index() && read.value().equals(known.value());
      WrongResponse.check(
          read.key().equals(KEY)
              && (isCurrent || (read.index() > known.index() && inDoubt.contains(read.value()))),
          "a read after " + known + " returned " + read);
      newest = read;
      reads++;
    }
  }

  /** The values have one length, so that a member whose key memory is full accepts them. */
  private void write(WireConnection connection) throws IOException {
    String value = "checked-%012d".formatted(++writes);
    inDoubt.add(value);
    KeyEvent written =
        eventOf(
            JsonResponse.of(connection.exchange(WireRequest.form("PUT", PATH, "value=" + value))));
    WrongResponse.check(
        written.value().equals(value) && (newest == null || written.index() > newest.index()),
        "the write of " + value + " after " + newest + " returned " + written);
    inDoubt.remove(value);
    newest = written;
    awaited.add(written);
  }

  private void receiveEvents() throws IOException {
    JsonLines lines = watch;
    if (lines == null) {
      String query = "?wait=true&stream=true&waitIndex=" + awaited.getFirst().index();
      lines = new JsonLines(WireConnection.open(member, TIMEOUT), WireRequest.get(PATH + query));
      watch = lines;
    }
    try {
      while (!awaited.isEmpty()) {
        receive(lines.nextResponse().orElseThrow(EOFException::new));
      }
    } catch (SocketTimeoutException late) {
      throw late; // The watch stays open, because a new one would replay an event that was lost.
    } catch (IOException ended) {
      close();
      throw ended;
    }
  }

  private void receive(JsonResponse line) throws IOException {
    if (line.isError(JsonResponse.EVENT_INDEX_CLEARED)) {
      cleared += awaited.size();
      awaited.clear();
      throw new IOException("the watch is behind the history");
    }
    KeyEvent event = eventOf(line);
    KeyEvent expected = awaited.getFirst();
    if (event.equals(expected)) {
      awaited.removeFirst();
    } else {
      WrongResponse.check(
          event.index() > watchedIndex
              && event.index() < expected.index()
              && inDoubt.remove(event.value()),
          "a watch that awaits " + expected + " received " + event);
    }
    watchedIndex = event.index();
    events++;
  }

  private static KeyEvent eventOf(JsonResponse response) throws IOException {
    if (!response.expect().isDone()) {
      throw new IOException(response.toString());
    }
    return KeyEvent.of(response.body());
  }

  /** Closes the watch. The next round opens another. */
  @Override
  public void close() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }
}
