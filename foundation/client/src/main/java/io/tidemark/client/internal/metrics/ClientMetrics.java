package io.tidemark.client.internal.metrics;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.metrics.LatencyRecorder;
import java.util.concurrent.atomic.LongAdder;

/**
 * Collects the statistics of all producers and consumers of an actor system. The client does not
 * depend on a metrics library, so clients count here, and the management module reads the values.
 * Clients count once per batch or fetch, never per successful record. This class is thread-safe.
 *
 * <p>Errors and durations have no labels and are never removed. An error often ends its client, so
 * a counter that went with the client would be gone before anybody had read it.
 */
public final class ClientMetrics implements Extension {
  private static final ExtensionId<ClientMetrics> ID =
      ExtensionIds.typed(system -> new ClientMetrics());

  /** The label value of the clients for which no separate counters are left. */
  public static final String OTHERS = "(others)";

  /** The labels of a consumer's counters. The group is empty for a consumer without a group. */
  public record ConsumerLabels(String group, String topic) {}

  private final LabelledCounters<String, ProducerCounters> producers =
      new LabelledCounters<>(OTHERS, ProducerCounters::new);
  private final LabelledCounters<ConsumerLabels, ConsumerCounters> consumers =
      new LabelledCounters<>(new ConsumerLabels(OTHERS, OTHERS), ConsumerCounters::new);
  private final LongAdder producerErrors = new LongAdder();
  private final LongAdder consumerErrors = new LongAdder();
  private final LatencyRecorder sendDurations = new LatencyRecorder();
  private final LatencyRecorder commitDurations = new LatencyRecorder();
  private final BufferUsage producerBuffers = new BufferUsage();
  private final BufferUsage fetchBuffers = new BufferUsage();

  private ClientMetrics() {}

  public static ClientMetrics get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Returns the producers' counters by topic. */
  public LabelledCounters<String, ProducerCounters> producers() {
    return producers;
  }

  /** Returns the consumers' counters by group and topic. */
  public LabelledCounters<ConsumerLabels, ConsumerCounters> consumers() {
    return consumers;
  }

  /** Returns the number of records that producers have rejected or failed to write. */
  public LongAdder producerErrors() {
    return producerErrors;
  }

  /** Returns the number of consumers and commits that have failed. */
  public LongAdder consumerErrors() {
    return consumerErrors;
  }

  /** Returns the times from the first record of a batch to the batch's acknowledgement. */
  public LatencyRecorder sendDurations() {
    return sendDurations;
  }

  /** Returns the durations of the consumers' successful offset commits. */
  public LatencyRecorder commitDurations() {
    return commitDurations;
  }

  /** Returns the use of {@code buffer-memory} by the open producers. */
  public BufferUsage producerBuffers() {
    return producerBuffers;
  }

  /** Returns the use of {@code fetch-memory} by the running clients. */
  public BufferUsage fetchBuffers() {
    return fetchBuffers;
  }
}
