package io.conclave.metrics;

import io.conclave.metrics.Metrics.Value;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot;
import io.prometheus.metrics.model.snapshots.UnknownSnapshot.UnknownDataPointSnapshot;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;

/** The base of each group of metrics: registers its metrics in the member's registry. */
abstract class Declarations {
  final PrometheusRegistry registry;

  Declarations(PrometheusRegistry registry) {
    this.registry = registry;
  }

  final Value gauge(String name, String help, String... labels) {
    return gauge(new Value(), name, help, labels);
  }

  /** Shows {@code value} as a gauge. A value may have several names. */
  final Value gauge(Value value, String name, String help, String... labels) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .callback(callback -> value.collect(callback::call))
        .register(registry);
    return value;
  }

  final Value total(String name, String help, String... labels) {
    return total(new Value(), name, help, labels);
  }

  /** Shows {@code value} as a counter. A value may have several names. */
  final Value total(Value value, String name, String help, String... labels) {
    totals(callback -> value.collect(callback::call), name, help, labels);
    return value;
  }

  /** Registers a counter whose series {@code series} reports at each scrape. */
  final void totals(
      Consumer<CounterWithCallback.Callback> series, String name, String help, String... labels) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .callback(series)
        .register(registry);
  }

  final Counter counter(String name, String help, String... labels) {
    return Counter.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .withoutExemplars()
        .register(registry);
  }

  /** Registers a counter without labels, for a path on which every instruction matters. */
  final LongAdder adder(String name, String help) {
    LongAdder adder = new LongAdder();
    total(name, help).read(adder::sum);
    return adder;
  }

  /**
   * Registers a counter whose name does not end in {@code _total}. It is shown without a type,
   * because the library would append that suffix to the name of a counter.
   */
  final LongAdder untypedAdder(String name, String help) {
    LongAdder adder = new LongAdder();
    register(
        new MetricMetadata(name, help),
        metadata ->
            new UnknownSnapshot(
                metadata, List.of(new UnknownDataPointSnapshot(adder.sum(), Labels.EMPTY, null))));
    return adder;
  }

  /** Registers a histogram in seconds, with the buckets of most histograms of etcd. */
  final Histogram durations(String name, String help) {
    return durations(0.001, 14, name, help);
  }

  /** Registers a histogram in seconds, with buckets whose bounds double, as etcd's do. */
  final Histogram durations(double first, int buckets, String name, String help, String... labels) {
    return histogram(name, help, labels)
        .classicExponentialUpperBounds(first, 2, buckets)
        .register(registry);
  }

  /** Returns the builder of a histogram, which has Prometheus's default buckets. */
  static Histogram.Builder histogram(String name, String help, String... labels) {
    return Histogram.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .classicOnly()
        .withoutExemplars();
  }

  /** Shows a histogram under a second name. */
  final void alias(Histogram histogram, String name) {
    register(
        new MetricMetadata(name, histogram.collect().getMetadata().getHelp()),
        metadata -> new HistogramSnapshot(metadata, histogram.collect().getDataPoints()));
  }

  private void register(MetricMetadata metadata, Function<MetricMetadata, MetricSnapshot> read) {
    Collector collector = () -> read.apply(metadata);
    registry.register(collector);
  }
}
