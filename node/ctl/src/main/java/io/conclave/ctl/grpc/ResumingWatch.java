package io.conclave.ctl.grpc;

import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchProgressRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import java.io.PrintStream;
import java.util.List;

/**
 * A watch that continues at another endpoint, without a gap or a repetition, if its member fails.
 */
public final class ResumingWatch implements AutoCloseable {
  private final Client client;
  private final WatchCreateRequest create;
  private final PrintStream warnings;
  private final boolean wantsProgress;
  private volatile CallStream<WatchRequest, WatchResponse> streamOrNull;
  private boolean hasConnected;
  private boolean hasWarned;

  /**
   * @param create a {@code WatchCreateRequest}, whose start revision this watch advances
   * @param warnings gets a line when no endpoint can be reached, or a member cannot serve
   */
  public ResumingWatch(Client client, WatchCreateRequest create, PrintStream warnings) {
    this.client = client;
    this.wantsProgress = create.progressNotify();
    // A member that cannot serve hands an idle watch back only after a notification.
    this.create = create.progressNotify(true);
    this.warnings = warnings;
  }

  /** Returns the next response. The confirmation of the watch is returned after each reconnect. */
  public WatchResponse next() throws CallFailure {
    while (true) {
      try {
        if (streamOrNull == null) {
          streamOrNull = client.open(WatchService.WATCH, new WatchRequest().createRequest(create));
          hasConnected = true;
        }
        WatchResponse response =
            streamOrNull
                .next()
                .orElseThrow(() -> new CallFailure(Code.UNAVAILABLE, "the member ended the watch"));
        var canceled = new CallFailure(Code.UNAUTHENTICATED, response.cancelReason());
        if (canceled.isAboutToken() && client.settings().credentials().isPresent()) {
          throw canceled;
        }
        advance(response);
        hasWarned = false;
        if (wantsProgress || !isUnrequestedProgress(response)) {
          return response;
        }
      } catch (CallFailure failure) {
        close();
        if (!hasConnected && failure.status() == Failure.NO_CONNECTION) {
          throw failure;
        }
        client.recover(failure);
        String problem = failure.isHandedBack() ? failure.text() : failure.detail();
        if (!hasWarned && !problem.isEmpty()) {
          warnings.println(problem + "; still trying");
          hasWarned = true;
        }
      }
    }
  }

  /** The response to {@link #requestProgress} has a negative id. */
  private static boolean isUnrequestedProgress(WatchResponse response) {
    return response.events().isEmpty()
        && !response.created()
        && !response.canceled()
        && response.watchId() >= 0;
  }

  private void advance(WatchResponse response) {
    long start = create.startRevision();
    List<Event> events = response.events();
    if (!events.isEmpty()) {
      create.startRevision(events.getLast().kv().orElseThrow().modRevision() + 1);
    } else if (start == 0 || !response.created()) {
      long revision = response.headerOrEmpty().revision();
      create.startRevision(Math.max(start, revision + 1));
    }
  }

  /** Asks the member for a progress notification. May be called from any thread. */
  public void requestProgress() throws CallFailure {
    CallStream<WatchRequest, WatchResponse> stream = streamOrNull;
    if (stream != null) {
      stream.send(new WatchRequest().progressRequest(new WatchProgressRequest()));
    }
  }

  @Override
  public void close() {
    if (streamOrNull != null) {
      streamOrNull.close();
      streamOrNull = null;
    }
  }
}
