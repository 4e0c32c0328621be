package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tidemark.client.internal.metrics.BufferUsage;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.client.internal.metrics.ClientMetrics.ConsumerLabels;
import io.tidemark.client.internal.metrics.ConsumerCounters;
import io.tidemark.client.internal.metrics.LabelledCounters;
import io.tidemark.client.internal.metrics.ProducerCounters;
import io.tidemark.internal.metrics.LatencyRecorder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;

/**
 * Registers Micrometer meters for the producers and consumers of an actor system. The meters only
 * read the counters that the clients keep anyway, so no client ever calls the registry.
 *
 * <p>Invariant: after {@link #update}, a topic or group has meters only if a running client uses
 * it.
 */
public final class ClientMeters {
  private final MeterRegistry registry;
  private final List<Runnable> updates;

  public ClientMeters(MeterRegistry registry, ClientMetrics metrics) {
    this.registry = registry;
    counter("producer.errors", "Failed records", Tags.empty(), metrics.producerErrors());
    counter(
        "consumer.errors", "Failed consumers and commits", Tags.empty(), metrics.consumerErrors());
    registerBuffer("producer", "buffer-memory", metrics.producerBuffers());
    registerBuffer("consumer", "fetch-memory", metrics.fetchBuffers());
    this.updates =
        List.of(
            timer(
                    "producer.send.duration",
                    "Times until a batch is acknowledged",
                    metrics.sendDurations())
                ::update,
            timer("consumer.commit.duration", "Durations of commits", metrics.commitDurations())
                ::update,
            new LabelledMeters<>(metrics.producers(), this::registerProducer)::update,
            new LabelledMeters<>(metrics.consumers(), this::registerConsumer)::update);
    update();
  }

  /** Copies the new durations, and follows the clients that have started or stopped. */
  public void update() {
    updates.forEach(Runnable::run);
  }

  private List<Meter> registerProducer(String topic, ProducerCounters counters) {
    Tags tags = Tags.of("topic", topic);
    return List.of(
        counter("producer.records", "Acknowledged records", tags, counters.records()),
        counter("producer.bytes", "Size of the acknowledged batches", tags, counters.bytes()));
  }

  private List<Meter> registerConsumer(ConsumerLabels labels, ConsumerCounters counters) {
    Tags tags = Tags.of("group", labels.group(), "topic", labels.topic());
    return List.of(
        counter("consumer.records", "Records that were read", tags, counters.records()),
        counter("consumer.bytes", "Size of the fetched batches", tags, counters.bytes()),
        counter("consumer.skipped.records", "Dropped bad records", tags, counters.skipped()),
        counter("consumer.dead.letters", "Dead-lettered records", tags, counters.deadLetters()));
  }

  private Meter counter(String name, String description, Tags tags, LongAdder count) {
    return FunctionCounter.builder("tidemark." + name, count, LongAdder::sum)
        .tags(tags)
        .description(description)
        .register(registry);
  }

  private LatencyTimer timer(String name, String description, LatencyRecorder durations) {
    return new LatencyTimer(
        registry, Timer.builder("tidemark." + name).description(description), durations::snapshot);
  }

  private void registerBuffer(String client, String setting, BufferUsage buffers) {
    Gauge.builder("tidemark." + client + ".buffer.used", buffers, BufferUsage::usedBytes)
        .baseUnit("bytes")
        .description("Used " + setting + ", in total")
        .register(registry);
    Gauge.builder("tidemark." + client + ".buffer.used.ratio", buffers, BufferUsage::highestRatio)
        .description("Used fraction of the fullest " + setting)
        .register(registry);
  }

  /** Keeps one set of meters for each set of counters that is in use. */
  private final class LabelledMeters<L, C> {
    private final LabelledCounters<L, C> source;
    private final BiFunction<L, C, List<Meter>> register;
    private final Map<Map.Entry<L, C>, List<Meter>> meters = new HashMap<>();

    LabelledMeters(LabelledCounters<L, C> source, BiFunction<L, C, List<Meter>> register) {
      this.source = source;
      this.register = register;
    }

    void update() {
      Map<L, C> current = source.snapshot();
      // Remove first: a restarted client has new counters under the same labels, for which the
      // registry would otherwise return the old meters.
      for (var entries = meters.entrySet().iterator(); entries.hasNext(); ) {
        var entry = entries.next();
        if (!current.entrySet().contains(entry.getKey())) {
          entry.getValue().forEach(registry::remove);
          entries.remove();
        }
      }
      current.forEach(
          (labels, counters) ->
              meters.computeIfAbsent(
                  Map.entry(labels, counters), _ -> register.apply(labels, counters)));
    }
  }
}
