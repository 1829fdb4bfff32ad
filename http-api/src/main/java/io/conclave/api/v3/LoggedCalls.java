package io.conclave.api.v3;

import static java.util.Objects.requireNonNull;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.net.access.AccessLine;
import io.conclave.net.access.AccessLog;
import io.conclave.net.clients.ClientId;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdApi;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.grpc.WatchRequest;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;

/**
 * Adds the v3 calls of gRPC and the JSON gateway to the access log. A unary call gets its line with
 * its reply, even if the client has gone, because a write may then still be applied.
 */
public final class LoggedCalls implements Calls {
  private static final Status CANCELED = new Status(Status.Code.CANCELED, "");
  private static final Status CRASHED = new Status(Status.Code.INTERNAL, "");

  private final Calls calls;
  private final AccessLog log;
  private final ClientTracking.Users users;
  private final CallLines lines;

  /**
   * Wraps the calls of a member.
   *
   * @param keysOfLease returns the smallest range with all keys of a lease
   */
  public LoggedCalls(
      Calls calls,
      AccessLog log,
      ClientTracking.Users users,
      LongFunction<Optional<KeyRange>> keysOfLease) {
    this.calls = calls;
    this.log = log;
    this.users = users;
    this.lines = new CallLines(keysOfLease);
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    AccessLine line = lines.begin(call, request);
    var readable = new AtomicReference<>(KeyRanges.ALL);
    CompletionStage<Reply> reply = calls.handle(call, request, from.withOnFiltered(readable::set));
    var _ =
        reply.whenComplete((given, failure) -> {
          line.limitTo(requireNonNull(readable.get()));
          switch (given) {
            case null ->
                end(line, from, failure instanceof CancellationException ? CANCELED : CRASHED);
            case Reply.Failed failed -> end(line, request, from, failed.status());
            case Reply.Done done -> {
              CallLines.addResponse(line, request, done.message());
              end(line, from, Status.OK);
            }
          }
        });
    return reply; // The transport must be able to cancel it.
  }

  @Override
  public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    return new LoggedStream(calls.open(call, from, wakeUp), call, from);
  }

  @Override
  public void onEndedEarly(String path, Credentials from, Status status) {
    // The message about a malformed request may quote it.
    boolean mayQuote = status.code() == Status.Code.INTERNAL;
    var line =
        new AccessLine(
            Bytes.utf8(path), EtcdApi.ofGrpc(path).filter(CallLines::mayWrite).isPresent());
    line.markUnknownKeys();
    end(line, from, mayQuote ? CRASHED : status);
  }

  private void end(AccessLine line, Message request, Credentials from, Status status) {
    if (status.code() != Status.Code.OK) {
      lines.addPossibleCauses(line, request);
    }
    end(line, from, status);
  }

  private void end(AccessLine line, Credentials from, Status status) {
    line.setClient(userOf(from, status), from.client().address());
    CallLines.end(line, status);
    log.add(line);
  }

  /** The table of clients may be full, or may have been asked before this member knew the token. */
  private String userOf(Credentials from, Status status) {
    ClientId known = from.sender().id();
    String certificate = from.client().commonName();
    if (!known.name().isEmpty() && !known.name().equals(certificate)) {
      return known.name();
    }
    Bytes user =
        from.token().isEmpty() || status.code() == Status.Code.UNAUTHENTICATED
            ? Bytes.EMPTY
            : users.ofToken(from.token(), from.client().address());
    return user.isEmpty() ? certificate : user.utf8();
  }

  /**
   * A watch gets its line when it is created or refused. Any other request gets one with its
   * refusal, with its first response, or at the end of the stream.
   */
  private final class LoggedStream extends StreamedCall.Filter {
    private final Rpc<?, ?> method;
    private final Credentials from;
    private final Queue<Message> unanswered = new ArrayDeque<>(1);
    private boolean hasRequest;

    /** Whether the next response was taken back, and so has its line. */
    private boolean isRepeated;

    LoggedStream(StreamedCall call, Rpc<?, ?> method, Credentials from) {
      super(call);
      this.method = method;
      this.from = from;
    }

    @Override
    public void receive(Message request) {
      if (!method.clientStreams() && !hasRequest) {
        hasRequest = true;
        unanswered.add(request);
      }
      call.receive(request);
      if (request instanceof WatchRequest watch) {
        watch.createRequest().ifPresent(this::logAtOnce);
      } else if (method.clientStreams() && call.refusal().isPresent()) {
        logAtOnce(request);
      } else if (method.clientStreams()) {
        unanswered.add(request);
      }
    }

    private void logAtOnce(Message request) {
      LoggedCalls.this.end(
          lines.begin(method, request), request, from, call.refusal().orElse(Status.OK));
    }

    private void logUnanswered(Status status) {
      while (!unanswered.isEmpty()) {
        Message request = unanswered.remove();
        LoggedCalls.this.end(lines.begin(method, request), request, from, status);
      }
    }

    @Override
    public Optional<Message> next() {
      Optional<Message> next = call.next();
      if (next.isPresent() && isRepeated) {
        isRepeated = false;
      } else if (next.isPresent() && !unanswered.isEmpty()) {
        Message request = unanswered.remove();
        AccessLine line = lines.begin(method, request);
        CallLines.addResponse(line, request, next.get());
        LoggedCalls.this.end(line, from, CallLines.statusOf(next.get()));
      }
      return next;
    }

    @Override
    public void takeBack() {
      isRepeated = true;
      call.takeBack();
    }

    @Override
    public Optional<Status> end() {
      Optional<Status> end = call.end();
      end.ifPresent(this::logUnanswered);
      return end;
    }

    @Override
    public void close() {
      logUnanswered(CANCELED);
      call.close();
    }
  }
}
