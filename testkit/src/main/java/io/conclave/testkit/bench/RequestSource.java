package io.conclave.testkit.bench;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;

/** Supplies the requests of a {@link LoadLoop}. A buffer is valid until the next call. */
sealed interface RequestSource {

  /** Returns the next request, or empty when the source is exhausted. */
  Optional<ByteBuffer> next();

  /** Whether the source never ends, so that the loop continues after a failed request. */
  boolean isEndless();

  /** Supplies each request of a list once. */
  final class Once implements RequestSource {
    private final List<ByteBuffer> requests;
    private int given;

    Once(List<ByteBuffer> requests) {
      this.requests = requests;
    }

    @Override
    public Optional<ByteBuffer> next() {
      return given == requests.size()
          ? Optional.empty()
          : Optional.of(requests.get(given++).rewind());
    }

    @Override
    public boolean isEndless() {
      return false;
    }
  }

  /** Supplies random reads and writes without end. */
  final class Mix implements RequestSource {
    private final List<ByteBuffer> reads;
    private final List<ByteBuffer> writes;
    private final int writePercent;
    private final SplittableRandom random;

    Mix(
        List<ByteBuffer> reads,
        List<ByteBuffer> writes,
        int writePercent,
        SplittableRandom random) {
      this.reads = reads;
      this.writes = writes;
      this.writePercent = writePercent;
      this.random = random;
    }

    @Override
    public Optional<ByteBuffer> next() {
      List<ByteBuffer> chosen = random.nextInt(100) < writePercent ? writes : reads;
      return Optional.of(chosen.get(random.nextInt(chosen.size())).rewind());
    }

    @Override
    public boolean isEndless() {
      return true;
    }
  }

  /** Limits another source to a steady rate by blocking the calling thread. */
  final class Paced implements RequestSource {
    private final RequestSource requests;
    private final long intervalNanos;
    private long nextNanos = System.nanoTime();

    Paced(RequestSource requests, int perSecond) {
      this.requests = requests;
      this.intervalNanos = 1_000_000_000L / perSecond;
    }

    @Override
    public Optional<ByteBuffer> next() {
      for (long wait = 1; wait > 0; wait = nextNanos - System.nanoTime()) {
        LockSupport.parkNanos(wait);
      }
      nextNanos += intervalNanos;
      return requests.next();
    }

    @Override
    public boolean isEndless() {
      return requests.isEndless();
    }
  }
}
