package io.conclave.api.v3;

import io.conclave.api.MemberGateways;
import io.conclave.api.v3.response.ResponseValues;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeasePruneRequest;
import io.conclave.net.grpc.MemberDemoteRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.StreamedCall;
import java.util.concurrent.CompletionStage;

/** Dispatches each v3 call to its service, for both gRPC and the JSON gateway. */
public record EtcdCalls(
    MemberGateways gateways,
    KeyCalls keys,
    RangeStreams ranges,
    LeaseCalls leases,
    WatchCalls watches,
    LockCalls locks,
    ElectionCalls elections,
    ClusterCalls cluster,
    MaintenanceCalls maintenance,
    SnapshotCalls snapshots,
    BrowseCalls browse,
    AuthCalls auth,
    HistoryCalls history,
    QuotaCalls quotas,
    ResponseValues values)
    implements Calls {
  @Override
  public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    if (!gateways.published().caughtUp().isDone()) {
      return StreamedCall.failed(EtcdError.NOT_STARTED.status());
    }
    return switch (call.service()) {
      case KV -> ranges.open(from, wakeUp);
      case WATCH -> values.loaded(watches.open(from, wakeUp), wakeUp);
      case LEASE -> leases.open(call, from, wakeUp);
      case MAINTENANCE -> snapshots.open(from, wakeUp);
      case HEALTH -> HealthCalls.watch();
      case ELECTION -> values.loaded(elections.open(call, from, wakeUp), wakeUp);
      default -> throw new IllegalArgumentException(call.path() + " does not stream");
    };
  }

  /**
   * Refuses calls until the member has caught up: a tree that lacks writes acknowledged before the
   * start must not be served.
   */
  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    if (!gateways.published().caughtUp().isDone()) {
      return Reply.now(EtcdError.NOT_STARTED.reply());
    }
    return switch (call.service()) {
      case KV -> values.loaded(keys.handle(call, request, from));
      case LEASE -> leases.handle(call, request, from);
      case CLEANUP -> leases.prune((LeasePruneRequest) request, from);
      case LOCK -> locks.handle(call, request, from);
      case ELECTION -> values.loaded(elections.handle(call, request, from));
      case BROWSE -> browse.handle(call, request, from);
      case CLUSTER -> cluster.handle(call, request, from);
      case VOTERS -> cluster.demote((MemberDemoteRequest) request, from);
      case MAINTENANCE -> values.loaded(maintenance.handle(call, request, from));
      case HISTORY -> values.loaded(history.handle(call, request, from));
      case HEALTH -> Reply.now(HealthCalls.check(request));
      case QUOTA -> quotas.handle(request, from);
      case AUTH -> auth.handle(call, request, from);
      case WATCH -> throw new IllegalArgumentException(call.path() + " streams");
    };
  }
}
