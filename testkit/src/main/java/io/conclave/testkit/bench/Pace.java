package io.conclave.testkit.bench;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * A schedule of requests at a fixed rate, which begins when it is created. The requests are
 * numbered from 0, and dealt to the threads in turn. A thread that is late skips none of them.
 */
final class Pace {
  private final long begun = System.nanoTime();
  private final double perSecond;
  private final int threads;

  interface Request {
    void send(long number) throws IOException, InterruptedException;
  }

  Pace(double perSecond, int threads) {
    this.perSecond = perSecond;
    this.threads = threads;
  }

  /** Returns the time since the start. */
  long nanos() {
    return System.nanoTime() - begun;
  }

  /** Returns the value of {@link #nanos} at which a request is due. */
  long due(long number) {
    return (long) (number * 1e9 / perSecond);
  }

  /** Sends the requests of one thread, each when it is due, until one is not {@code wanted}. */
  void send(int thread, LongPredicate wanted, Request request)
      throws IOException, InterruptedException {
    for (long number = thread; wanted.test(number); number += threads) {
      TimeUnit.NANOSECONDS.sleep(due(number) - nanos());
      request.send(number);
    }
  }
}
