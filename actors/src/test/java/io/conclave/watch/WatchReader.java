package io.conclave.watch;

import io.conclave.keyspace.command.KeyEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A test client that reads its cursor only when a test asks what it has received. */
final class WatchReader {
  final WatchCursor cursor;
  final WatchRequest.Reply reply;
  private final List<KeyEvent> events = new ArrayList<>();

  WatchReader(WatchCursor cursor, WatchRequest.Reply reply) {
    this.cursor = cursor;
    this.reply = reply;
  }

  /** Returns the action and key of all events so far, such as {@code set /a}. */
  List<String> received() {
    return readAll().stream().map(e -> e.action().json() + " " + e.key()).toList();
  }

  List<Long> indexes() {
    return readAll().stream().map(KeyEvent::index).toList();
  }

  private List<KeyEvent> readAll() {
    for (Optional<KeyEvent> next = cursor.next(); next.isPresent(); next = cursor.next()) {
      events.add(next.get());
    }
    return events;
  }
}
