package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.member.agreement.Agreement;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Service;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Refuses the v3 calls for data while this member differs from the majority, and ends its open
 * streams. The code is UNAVAILABLE, so that clients continue at another member.
 */
public final class AgreementGate implements Calls {
  private static final Status REFUSED = EtcdError.UNAVAILABLE.status(Agreement.REFUSAL);

  /** Operators need the unary calls of these services to see and solve the problem. */
  private static final Set<Service> OPEN_SERVICES =
      Set.of(Service.CLUSTER, Service.MAINTENANCE, Service.HEALTH);

  private final MemberGateways gateways;
  private final Calls calls;
  private final Set<GatedStream> streams = ConcurrentHashMap.newKeySet();

  /** The calls that wait, above all for a lock, which wrong data could grant twice. */
  private final Set<LongReply> waiting = ConcurrentHashMap.newKeySet();

  /** Only the member's thread uses this field. */
  private boolean hasDiffered;

  public AgreementGate(MemberGateways gateways, OldTrees oldTrees, Calls calls) {
    this.gateways = gateways;
    this.calls = calls;
    gateways.published().agreement().onChange(() -> resultChanged(oldTrees));
  }

  private void resultChanged(OldTrees oldTrees) {
    boolean differs = gateways.agreement().differs();
    if (differs || hasDiffered) {
      oldTrees.clear();
    }
    if (differs) {
      streams.forEach(GatedStream::refuse);
      waiting.forEach(reply -> reply.abort(REFUSED));
    }
    hasDiffered = differs;
  }

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    return gateways.agreement().differs()
            && !OPEN_SERVICES.contains(call.service())
            && !call.equals(AuthService.AUTHENTICATE)
        ? Reply.now(new Reply.Failed(REFUSED))
        : tracked(calls.handle(call, request, from));
  }

  private CompletionStage<Reply> tracked(CompletionStage<Reply> reply) {
    if (reply instanceof LongReply longReply) {
      waiting.add(longReply);
      var _ = longReply.whenComplete((done, failure) -> waiting.remove(longReply));
      if (gateways.agreement().differs()) { // the result has changed meanwhile
        longReply.abort(REFUSED);
      }
    }
    return reply;
  }

  @Override
  public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    if (gateways.agreement().differs()) {
      return StreamedCall.failed(REFUSED);
    }
    GatedStream stream = new GatedStream(calls.open(call, from, wakeUp), wakeUp);
    streams.add(stream);
    if (gateways.agreement().differs()) { // the result has changed meanwhile
      stream.isRefused = true;
    }
    return stream;
  }

  private final class GatedStream extends StreamedCall.Filter {
    private final Runnable wakeUp;
    private volatile boolean isRefused;

    private GatedStream(StreamedCall call, Runnable wakeUp) {
      super(call);
      this.wakeUp = wakeUp;
    }

    private void refuse() {
      isRefused = true;
      wakeUp.run();
    }

    @Override
    public Optional<Message> next() {
      return isRefused ? Optional.empty() : call.next();
    }

    @Override
    public Optional<Status> end() {
      return isRefused ? Optional.of(REFUSED) : call.end();
    }

    @Override
    public void close() {
      streams.remove(this);
      call.close();
    }
  }
}
