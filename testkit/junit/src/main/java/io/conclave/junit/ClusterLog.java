package io.conclave.junit;

import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Deque;

/** The newest lines that the members of one cluster have logged, with the test's own actions. */
final class ClusterLog {
  static final int LINES_MAX = 1000;

  private static final int LINE_LENGTH_MAX = 8000;
  private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss.SSS");

  private final Deque<String> lines = new ArrayDeque<>();
  private long count;

  /** Records an action of the test. */
  void action(String text) {
    add("test", text);
  }

  synchronized void add(String source, String text) {
    if (lines.size() == LINES_MAX) {
      lines.removeFirst();
    }
    String kept =
        text.length() > LINE_LENGTH_MAX ? text.substring(0, LINE_LENGTH_MAX) + "..." : text;
    lines.addLast(TIME.format(LocalTime.now()) + " " + source + " | " + kept);
    count++;
  }

  /** Returns the number of lines so far, for {@link #since}. */
  synchronized long position() {
    return count;
  }

  /** Returns the lines after {@code position}, and says how many of them are no longer kept. */
  synchronized String since(long position) {
    long firstKept = count - lines.size();
    var text = new StringBuilder();
    if (position < firstKept) {
      text.append("(").append(firstKept - position).append(" earlier lines are not kept)\n");
    }
    lines.stream()
        .skip(Math.max(0, position - firstKept))
        .forEach(line -> text.append(line).append('\n'));
    return text.toString();
  }
}
