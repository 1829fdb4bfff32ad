package io.conclave.ctl.grpc;

import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status.Code;
import java.io.PrintStream;
import java.util.List;

/**
 * A watch that continues at another endpoint, without a gap or a repetition, if its member fails.
 */
public final class ResumingWatch implements AutoCloseable {
  private final Client client;
  private final Message create;
  private final PrintStream warnings;
  private volatile CallStream streamOrNull;
  private boolean hasConnected;
  private boolean hasWarned;

  /**
   * @param create a {@code WatchCreateRequest}, whose start revision this watch advances
   * @param warnings gets a line when no endpoint can be reached
   */
  public ResumingWatch(Client client, Message create, PrintStream warnings) {
    this.client = client;
    this.create = create;
    this.warnings = warnings;
  }

  /** Returns the next response. The confirmation of the watch is returned after each reconnect. */
  public Message next() throws CallFailure {
    while (true) {
      try {
        if (streamOrNull == null) {
          streamOrNull =
              client.open("Watch/Watch", Message.of("WatchRequest").set("create_request", create));
          hasConnected = true;
          hasWarned = false;
        }
        Message response =
            streamOrNull
                .next()
                .orElseThrow(() -> new CallFailure(Code.UNAVAILABLE, "the member ended the watch"));
        var canceled =
            new CallFailure(Code.UNAUTHENTICATED, response.bytes("cancel_reason").utf8());
        if (canceled.isAboutToken() && client.settings().credentials().isPresent()) {
          throw canceled;
        }
        advance(response);
        return response;
      } catch (CallFailure failure) {
        close();
        if (!hasConnected && failure.status() == Failure.NO_CONNECTION) {
          throw failure;
        }
        client.recover(failure);
        if (!hasWarned && !failure.detail().isEmpty()) {
          warnings.println(failure.detail() + "; still trying");
          hasWarned = true;
        }
      }
    }
  }

  private void advance(Message response) {
    long start = create.number("start_revision");
    List<Message> events = response.messages("events");
    if (!events.isEmpty()) {
      create.set(
          "start_revision",
          events.getLast().message("kv").orElseThrow().number("mod_revision") + 1);
    } else if (start == 0 || !response.flag("created")) {
      long revision =
          response.message("header").map(header -> header.number("revision")).orElse(0L);
      create.set("start_revision", Math.max(start, revision + 1));
    }
  }

  /** Asks the member for a progress notification. May be called from any thread. */
  public void requestProgress() throws CallFailure {
    CallStream stream = streamOrNull;
    if (stream != null) {
      stream.send(
          Message.of("WatchRequest").set("progress_request", Message.of("WatchProgressRequest")));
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
