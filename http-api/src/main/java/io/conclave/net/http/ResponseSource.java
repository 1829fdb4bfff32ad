package io.conclave.net.http;

import io.conclave.net.wire.Response;
import io.conclave.net.wire.StreamedBody;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;

/**
 * The body of a response as a Pekko stream, for {@link HostedHandler}. The next piece is fetched
 * only when the server requests it. When the stream ends in any way, the body is closed and the
 * response's memory is released. The stream can be run once.
 */
final class ResponseSource extends GraphStage<SourceShape<ByteString>> {
  private static final int PIECE_BYTES_MAX = 64 << 10;

  /**
   * A response is released if its stream has not started within this time. Pekko's server drops a
   * response without running the stream if the connection is gone.
   */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

  private final Outlet<ByteString> out = Outlet.create("ResponseSource.out");
  private final SourceShape<ByteString> shape = SourceShape.of(out);
  private final Response response;
  private final Optional<StreamedBody> stream;

  /** Set by the stream when it starts, or by the timeout. The first of them releases the body. */
  private final AtomicBoolean claimed = new AtomicBoolean();

  private final Cancellable timeout;

  private ResponseSource(Response response, Materializer materializer) {
    this.response = response;
    this.stream = response.stream();
    this.timeout =
        materializer.scheduleOnce(
            scala.concurrent.duration.Duration.fromNanos(START_TIMEOUT.toNanos()),
            () -> {
              if (claimed.compareAndSet(false, true)) {
                release();
              }
            });
  }

  static Source<ByteString, NotUsed> of(Response response, Materializer materializer) {
    return Source.fromGraph(new ResponseSource(response, materializer));
  }

  @Override
  public SourceShape<ByteString> shape() {
    return shape;
  }

  @Override
  public GraphStageLogic createLogic(Attributes attributes) {
    if (!claimed.compareAndSet(false, true)) {
      throw new IllegalStateException("the response body was already sent or has been released");
    }
    timeout.cancel();
    return new Logic();
  }

  private void release() {
    stream.ifPresent(StreamedBody::close);
    response.onFinished();
  }

  private final class Logic extends GraphStageLogic {
    private final AsyncCallback<Done> wakeUp = createAsyncCallback(done -> pushNext());
    private final AsyncCallback<Done> evicted = createAsyncCallback(done -> abort());

    /** The unsent part of the whole body, or of the stream's current piece. */
    private ByteBuffer rest = stream.isPresent() ? ByteBuffer.allocate(0) : response.body();

    Logic() {
      super(shape);
      setHandler(
          out,
          new AbstractOutHandler() {
            @Override
            public void onPull() {
              pushNext();
            }
          });
    }

    @Override
    public void preStart() {
      stream.ifPresent(body -> body.begin(() -> wakeUp.invoke(Done.getInstance())));
    }

    @Override
    public void postStop() {
      release();
    }

    private void pushNext() {
      if (!isAvailable(out)) {
        if (state() == StreamedBody.State.BROKEN) {
          abort();
        }
      } else if (fetch()) {
        int count = Math.min(rest.remaining(), PIECE_BYTES_MAX);
        push(out, ByteString.fromByteBuffer(rest.slice(rest.position(), count)));
        rest.position(rest.position() + count);
        response.onBlocked(count, () -> evicted.invoke(Done.getInstance()));
      } else {
        switch (state()) {
          case GOING_ON -> {}
          case WHOLE -> completeStage();
          case BROKEN -> abort();
        }
      }
    }

    /** Returns whether there are bytes to send, after fetching the next piece if necessary. */
    private boolean fetch() {
      while (!rest.hasRemaining()) {
        Optional<ByteBuffer> next = stream.flatMap(StreamedBody::next);
        if (next.isEmpty()) {
          return false;
        }
        rest = next.get();
      }
      return true;
    }

    private StreamedBody.State state() {
      return stream.map(StreamedBody::state).orElse(StreamedBody.State.WHOLE);
    }

    /** Makes the server reset the connection, so that the client notices the incomplete body. */
    private void abort() {
      IOException incomplete = new IOException("the response was ended before it was complete");
      incomplete.setStackTrace(new StackTraceElement[0]); // the server logs it for each watch
      failStage(incomplete);
    }
  }
}
