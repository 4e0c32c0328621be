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
final class TopicLookupThrottle {
  static final int PARTITIONS_PER_SECOND = 5_000;

  /** How much unused time the rate limit saves up for a burst of lookups. */
private static final long MAX_BURST_NANOS = SECONDS.toNanos(1);

  /** The fixed cost of a lookup, expressed as a number of partitions. */
  private static final int REQUEST_PARTITIONS = 5;

  private static final int MAX_TOPICS = 20_000;

  private final Function<String, CompletionStage<TopicDescribed>> lookUp;
  private final LongFunction<Executor> later;
  private final Map<String, Integer> sizes = new HashMap<>();
  private final Map<String, CompletionStage<TopicDescribed>> waiting = new HashMap<>();
  private long freeAt;

  /**
   * Creates a throttle around the function that performs the lookups.
   *
   * @param lookUp starts a lookup, and must not block
   * @param later returns an executor that delays its tasks by the given number of nanoseconds
   */
  TopicLookupThrottle(
      Function<String, CompletionStage<TopicDescribed>> lookUp, LongFunction<Executor> later) {
    this.lookUp = lookUp;
    this.later = later;
  }

  /**
   * Starts a lookup now or when the rate limit allows it. The first lookup of a topic is never
   * delayed, and others may use one second's budget in a burst.
   *
   * @param now monotonic time in nanoseconds
   */
  synchronized CompletionStage<TopicDescribed> get(String topic, long now) {
    CompletionStage<TopicDescribed> next = waiting.get(topic);
    if (next != null) {
      return next;
    }
    Integer size = sizes.get(topic);
    if (sizes.isEmpty() || now - freeAt > MAX_BURST_NANOS) {
      freeAt = now - MAX_BURST_NANOS;
    }
    if (size == null) {
      return start(topic);
    }
    long wait = freeAt - now;
    freeAt += SECONDS.toNanos(REQUEST_PARTITIONS + size) / PARTITIONS_PER_SECOND;
    if (wait <= 0) {
      return start(topic);
    }
    CompletableFuture<String> due = new CompletableFuture<>();
    next = due.thenCompose(this::start);
    waiting.put(topic, next);
    later.apply(wait).execute(() -> due.complete(topic));
    return next;
  }

  private synchronized CompletionStage<TopicDescribed> start(String topic) {
    waiting.remove(topic);
    if (sizes.size() >= MAX_TOPICS) {
      sizes.clear();
    }
    sizes.putIfAbsent(topic, 0);
    return lookUp.apply(topic).thenApply(found -> remember(topic, found));
  }

  private synchronized TopicDescribed remember(String topic, TopicDescribed found) {
    sizes.replace(topic, found.partitions().size());
    return found;
  }
}
