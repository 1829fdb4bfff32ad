package io.conclave.testkit.golden;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** A server that a recording is replayed against; it owns its data and removes it at the end. */
public interface ServerUnderTest extends AutoCloseable {
  /**
   * Starts it on an empty data directory. It need not be ready when this returns.
   *
   * @param arguments flags besides the usual ones
   */
  void start(List<String> arguments) throws IOException, InterruptedException;

  /** Where clients reach it, such as {@code http://127.0.0.1:2379}. */
  URI clientUrl();

  /** Where peers reach it. */
  URI peerUrl();

  /**
   * Stops it and starts it with the same flags on the same data.
   *
   * @param kill whether it gets no chance to do anything before it ends
   */
  void restart(boolean kill) throws IOException, InterruptedException;

  /** The time on its wall clock. */
  default Instant now() {
    return Instant.now();
  }

  /** Lets this much time pass on its clock, and keys expire. */
  default void sleep(Duration time) throws InterruptedException {
    Thread.sleep(time);
  }

  /**
   * Accounts for time that passes by itself on a real clock while the client waits or works. Keys
   * may expire after this returns.
   */
  default void elapse(Duration time) {}

  /**
   * Checks that the server has not exited by itself.
   *
   * @throws IllegalStateException with the end of its log
   */
  void requireAlive();

  /** The end of its log, for messages about failures; may be empty. */
  String lastWords();

  /** Stops it, if it runs, and removes its data. */
  @Override
  void close() throws IOException;
}
