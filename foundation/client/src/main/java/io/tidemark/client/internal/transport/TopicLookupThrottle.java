package io.tidemark.client.internal.transport;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * Limits the rate of a client's topic metadata requests, weighted by each topic's number of
 * partitions. This class is thread-safe.
 *
 * <p>While a producer or a partition reader waits for a response, it requests its topic's metadata
 * up to five times a second, in case the leader has changed. With thousands of partitions, that
 * load could keep a slow cluster from recovering.
 *
 * <p>Invariant: a caller gets the result of a lookup that started after its request, never a cached
 * one.
 */
public final class TopicLookupThrottle {
  /**
   * How many readers an operation on all partitions of a topic should start at once. Each new
   * reader looks the topic up, and only readers that wait at the same time share a delayed lookup.
   * With 1,000 partitions, a lookup is allowed every 200 ms, so groups of 16 readers would need 50
   * s.
   */
  public static final int CONCURRENT_READERS = 512;

  static final int PARTITIONS_PER_SECOND = 5_000;

  /** How much unused time the rate limit saves up for a burst of lookups. */
  private static final long MAX_BURST_NANOS = SECONDS.toNanos(1);

  /** The fixed cost of a lookup, expressed as a number of partitions. */
  private static final int REQUEST_COST_IN_PARTITIONS = 5;

  private static final int MAX_TOPICS = 20_000;

  private final Function<String, CompletionStage<TopicDescribed>> lookUp;
  private final LongFunction<Executor> delayedExecutor;
  private final Map<String, Integer> partitionCounts = new HashMap<>();
  private final Map<String, CompletionStage<TopicDescribed>> delayedLookups = new HashMap<>();
  private long nextPermitAt;

  /**
   * Creates a throttle around the function that performs the lookups.
   *
   * @param lookUp starts a lookup, and must not block
   * @param delayedExecutor returns an executor that delays its tasks by the given number of
   *     nanoseconds
   */
  TopicLookupThrottle(
      Function<String, CompletionStage<TopicDescribed>> lookUp,
      LongFunction<Executor> delayedExecutor) {
    this.lookUp = lookUp;
    this.delayedExecutor = delayedExecutor;
  }

  /**
   * Starts a lookup now or when the rate limit allows it. The first lookup of a topic is never
   * delayed, and others may use one second's budget in a burst.
   *
   * @param now monotonic time in nanoseconds
   */
  synchronized CompletionStage<TopicDescribed> request(String topic, long now) {
    CompletionStage<TopicDescribed> delayedLookup = delayedLookups.get(topic);
    if (delayedLookup != null) {
      return delayedLookup;
    }
    Integer partitionCount = partitionCounts.get(topic);
    if (partitionCounts.isEmpty() || now - nextPermitAt > MAX_BURST_NANOS) {
      nextPermitAt = now - MAX_BURST_NANOS;
    }
    if (partitionCount == null) {
      return startLookup(topic);
    }
    long delayNanos = nextPermitAt - now;
    nextPermitAt +=
        SECONDS.toNanos(REQUEST_COST_IN_PARTITIONS + partitionCount) / PARTITIONS_PER_SECOND;
    if (delayNanos <= 0) {
      return startLookup(topic);
    }
    CompletableFuture<String> trigger = new CompletableFuture<>();
    delayedLookup = trigger.thenCompose(this::startLookup);
    delayedLookups.put(topic, delayedLookup);
    delayedExecutor.apply(delayNanos).execute(() -> trigger.complete(topic));
    return delayedLookup;
  }

  private synchronized CompletionStage<TopicDescribed> startLookup(String topic) {
    delayedLookups.remove(topic);
    if (partitionCounts.size() >= MAX_TOPICS) {
      partitionCounts.clear();
    }
    partitionCounts.putIfAbsent(topic, 0);
    return lookUp.apply(topic).thenApply(metadata -> recordPartitionCount(topic, metadata));
  }

  private synchronized TopicDescribed recordPartitionCount(String topic, TopicDescribed metadata) {
    partitionCounts.replace(topic, metadata.partitions().size());
    return metadata;
  }
}
