package io.conclave.net.grpc;

import io.conclave.metrics.GrpcMetrics;
import java.util.Collection;
import java.util.Set;

/**
 * The counters of each call of {@link EtcdApi}. As in etcd, gRPC and the JSON gateway share them.
 */
public final class CallCounters {
  /**
   * The services whose error codes all have a series from the start, so that an alert sees the
   * first failure. etcd does that for every service, which would double the size of a scrape.
   */
  private static final Set<Service> BUSY_SERVICES =
      Set.of(Service.KV, Service.WATCH, Service.LEASE);

  private final GrpcMetrics metrics;
  private final GrpcMetrics.Method[] byIndex;

  /**
   * @param isTimed whether to record the durations of calls
   */
  public CallCounters(GrpcMetrics metrics, boolean isTimed) {
    this.metrics = metrics;
    Collection<Rpc<?, ?>> calls = EtcdApi.grpcCalls().values();
    this.byIndex = new GrpcMetrics.Method[calls.size()];
    for (Rpc<?, ?> call : calls) {
      String service = call.path().substring(0, call.path().indexOf('/'));
      boolean isBusy = BUSY_SERVICES.contains(call.service());
      byIndex[call.index()] = metrics.register(type(call), service, call.name(), isBusy, isTimed);
    }
  }

  private static String type(Rpc<?, ?> call) {
    if (!call.streams()) {
      return "unary";
    }
    return call.clientStreams() ? "bidi_stream" : "server_stream";
  }

  public GrpcMetrics.Method of(Rpc<?, ?> call) {
    return byIndex[call.index()];
  }

  public void countReceivedBytes(long bytes) {
    metrics.receivedBytes.add(bytes);
  }

  public void countSentBytes(long bytes) {
    metrics.sentBytes.add(bytes);
  }
}
