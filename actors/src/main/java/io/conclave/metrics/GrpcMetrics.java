package io.conclave.metrics;

import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/**
 * The {@code grpc_server_*} metrics of etcd 3, and the bytes of gRPC messages. A server registers
 * each {@link Method} once and keeps it, so that counting a call needs no look-up and no
 * allocation. Thread-safe.
 */
public final class GrpcMetrics extends Declarations {
  /** The label of each gRPC status code, in the order of their numbers. */
  private static final List<String> CODES =
      List.of(
          "OK",
          "Canceled",
          "Unknown",
          "InvalidArgument",
          "DeadlineExceeded",
          "NotFound",
          "AlreadyExists",
          "PermissionDenied",
          "ResourceExhausted",
          "FailedPrecondition",
          "Aborted",
          "OutOfRange",
          "Unimplemented",
          "Internal",
          "Unavailable",
          "DataLoss",
          "Unauthenticated");

  private static final String[] LABELS = {"grpc_type", "grpc_service", "grpc_method"};

  public final LongAdder receivedBytes =
      adder(
          "etcd_network_client_grpc_received_bytes_total",
          "Bytes of the messages that gRPC clients have sent.");
  public final LongAdder sentBytes =
      adder(
          "etcd_network_client_grpc_sent_bytes_total",
          "Bytes of the messages that were sent to gRPC clients.");

  private final Histogram durations =
      histogram(
              "grpc_server_handling_seconds",
              "Time from the start of a v3 call to its end; only with --metrics=extensive.",
              LABELS)
          .register(registry);

  private final Histogram requests =
      durations(
          0.001,
          14,
          "etcd_server_request_duration_seconds",
          "Time from the start of a v3 call for keys or leases to its end.",
          "type",
          "success");
  private final Histogram ranges =
      durations(
          0.0001,
          20,
          "etcd_server_range_duration_seconds",
          "Time from the start of a Range call to its end.",
          "success");

  // These three are not exported. RecentRates samples them, whether or not all calls are timed.
  final Histogram reads = unexported("reads");
  final Histogram writes = unexported("writes");
  final Histogram transactions = unexported("transactions");

  private final List<Method> methods = new CopyOnWriteArrayList<>();

  public GrpcMetrics(PrometheusRegistry registry) {
    super(registry);
    perMethod("grpc_server_started_total", "Calls of v3 that have started.", m -> m.started);
    perMethod("grpc_server_msg_received_total", "Request messages of v3.", m -> m.received);
    perMethod("grpc_server_msg_sent_total", "Response messages of v3.", m -> m.sent);
    totals(
        series -> methods.forEach(method -> method.reportHandled(series)),
        "grpc_server_handled_total",
        "Calls of v3 that have ended, by status code.",
        with(LABELS, "grpc_code"));
    totals(
        series -> methods.forEach(method -> method.reportOverQuota(series)),
        "conclave_grpc_over_quota_total",
        "Calls of v3 to this member that the quota of a prefix has refused.",
        LABELS);
  }

  /** Returns the number of requests of all methods. Each message in a stream counts. */
  public long requestMessages() {
    return methods.stream().mapToLong(method -> method.received.sum()).sum();
  }

  private static Histogram unexported(String name) {
    return histogram(name, name).classicExponentialUpperBounds(0.000_05, 2, 19).build();
  }

  private void perMethod(String name, String help, Function<Method, LongAdder> count) {
    totals(
        series -> methods.forEach(method -> series.call(count.apply(method).sum(), method.labels)),
        name,
        help,
        LABELS);
  }

  private static String[] with(String[] labels, String last) {
    String[] all = Arrays.copyOf(labels, labels.length + 1);
    all[labels.length] = last;
    return all;
  }

  /**
   * Adds the series of a method. Must be called only once for each.
   *
   * @param type {@code unary}, {@code server_stream} or {@code bidi_stream}
   * @param service the name of the service, with its package
   * @param showsAllCodes whether each status code has a series from the start; otherwise an error
   *     code gets one when it first occurs
   * @param isTimed whether to record the durations of calls
   */
  public Method register(
      String type, String service, String name, boolean showsAllCodes, boolean isTimed) {
    Method method = new Method(new String[] {type, service, name}, showsAllCodes, isTimed);
    methods.add(method);
    return method;
  }

  /** Two series of a histogram whose last label is {@code success}. Failures appear on demand. */
  private static final class ByOutcome {
    private final Histogram histogram;
    private final DistributionDataPoint successes;
    private final String[] failureLabels;

    ByOutcome(Histogram histogram, String... labels) {
      this.histogram = histogram;
      this.successes = histogram.labelValues(with(labels, "true"));
      this.failureLabels = with(labels, "false");
    }

    void observe(boolean succeeded, double seconds) {
      (succeeded ? successes : histogram.labelValues(failureLabels)).observe(seconds);
    }
  }

  /** The counters of one method. */
  public final class Method {
    private final String[] labels;
    private final boolean showsAllCodes;
    private final LongAdder started = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder overQuota = new LongAdder();
    private final LongAdder[] handledByCode = new LongAdder[CODES.size()];

    /** Null unless the durations are recorded. */
    private final DistributionDataPoint secondsOrNull;

    /** Null unless the method is one of the KV service that {@link RecentRates} samples. */
    private final Histogram sampledOrNull;

    private final ByOutcome[] timers;

    private Method(String[] labels, boolean showsAllCodes, boolean isTimed) {
      this.labels = labels;
      this.showsAllCodes = showsAllCodes;
      this.secondsOrNull = isTimed ? durations.labelValues(labels) : null;
      this.sampledOrNull =
          switch (labels[2]) {
            case "Range" -> reads;
            case "Put", "DeleteRange" -> writes;
            case "Txn" -> transactions;
            default -> null;
          };
      this.timers =
          switch (labels[2]) {
            case "Range" ->
                new ByOutcome[] {new ByOutcome(requests, "Range"), new ByOutcome(ranges)};
            case "RangeStream" -> new ByOutcome[] {new ByOutcome(ranges)};
            case "Compact" -> new ByOutcome[] {new ByOutcome(requests, "Compaction")};
            case "Put", "DeleteRange", "Txn", "LeaseGrant", "LeaseRevoke" ->
                new ByOutcome[] {new ByOutcome(requests, labels[2])};
            default -> new ByOutcome[0];
          };
      Arrays.setAll(handledByCode, code -> new LongAdder());
    }

    /** Counts the start of a call, and returns the value to pass to {@link #handled}. */
    public long started() {
      started.increment();
      return System.nanoTime();
    }

    /** Counts a request message. */
    public void received() {
      received.increment();
    }

    /** Counts a response message. */
    public void sent() {
      sent.increment();
    }

    /**
     * Counts the end of a call, and returns its duration in nanoseconds.
     *
     * @param code the number of its gRPC status code
     * @param start the result of {@link #started}
     */
    public long handled(int code, long start) {
      handledByCode[code].increment();
      long nanos = System.nanoTime() - start;
      double seconds = Unit.nanosToSeconds(nanos);
      for (ByOutcome timer : timers) {
        timer.observe(code == 0, seconds);
      }
      if (sampledOrNull != null) {
        sampledOrNull.observe(seconds);
      }
      if (secondsOrNull != null) {
        secondsOrNull.observe(seconds);
      }
      return nanos;
    }

    /** Counts a refusal by a prefix's quota, whose status code alone looks like an overload. */
    public void refusedByQuota() {
      overQuota.increment();
    }

    private void reportOverQuota(CounterWithCallback.Callback series) {
      long calls = overQuota.sum();
      if (calls > 0 || showsAllCodes) {
        series.call(calls, labels);
      }
    }

    private void reportHandled(CounterWithCallback.Callback series) {
      for (int code = 0; code < handledByCode.length; code++) {
        long calls = handledByCode[code].sum();
        if (calls > 0 || code == 0 || showsAllCodes) {
          series.call(calls, with(labels, CODES.get(code)));
        }
      }
    }
  }
}
