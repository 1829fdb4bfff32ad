package io.conclave.node.log;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Writes to one of several outputs on a thread of its own, so that a blocked output loses only its
 * own lines. It gets their number when it continues. Thread-safe.
 */
final class QueuedOutput implements LogOutputs.Sink {
  private static final int CHARS_MAX = 1 << 20;

  private record Line(char level, String text) {}

  private final LogOutputs.Sink target;

  /** The first line stays here until it is written. */
  private final Deque<Line> lines = new ArrayDeque<>();

  private long chars;
  private long lost;

  private QueuedOutput(LogOutputs.Sink target) {
    this.target = target;
  }

  static QueuedOutput start(LogOutputs.Sink target) {
    var output = new QueuedOutput(target);
    Thread.ofPlatform().name("log-output").daemon().start(output::run);
    return output;
  }

  @Override
  public synchronized void write(char level, String text) {
    if (lost > 0 || chars > CHARS_MAX) {
      lost++;
    } else {
      add(new Line(level, text));
    }
  }

  private void add(Line line) {
    lines.add(line);
    chars += line.text.length();
    notifyAll();
  }

  @Override
  public synchronized void flush(long deadlineNanos) throws InterruptedException {
    while (!lines.isEmpty() && deadlineNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
  }

  private void run() {
    try {
      while (true) {
        Line line = awaitLine();
        target.write(line.level, line.text);
        onWritten();
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Line awaitLine() throws InterruptedException {
    while (lines.isEmpty()) {
      wait();
    }
    return lines.getFirst();
  }

  private synchronized void onWritten() {
    chars -= lines.removeFirst().text.length();
    if (lost > 0 && chars <= CHARS_MAX / 2) {
      String text = "this output was blocked, and has lost " + lost + " lines";
      add(
          new Line(
              'W', LogFormat.current().line(Instant.now(), 'W', "node", text, List.of()) + "\n"));
      lost = 0;
    }
    notifyAll();
  }
}
