package io.tidemark.client.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Lets a client's partition readers share one metadata request for their topic. A reader that waits
 * for a response checks five times a second whether its leader has changed, and each lookup
 * describes all partitions, so the cost would otherwise grow quadratically with their number. This
 * class is thread-safe.
 */
public final class SharedTopicLookups {
  /**
   * Readers share a lookup for this long after it has started. So they may learn of a new leader
   * this much later.
   */
  public static final long SHARING_WINDOW_NANOS = MILLISECONDS.toNanos(20);

  private record Lookup(long startedAt, CompletionStage<TopicDescribed> response) {}

  private final Map<String, Lookup> recentLookups = new HashMap<>();

  /**
   * Returns the topic's lookup that began within the last 20 ms, or starts a new lookup if there is
   * none.
   *
   * @param now monotonic time in nanoseconds
   * @param startLookup starts a new lookup, and must not block
   */
  synchronized CompletionStage<TopicDescribed> getOrStart(
      String topic, long now, Supplier<CompletionStage<TopicDescribed>> startLookup) {
    recentLookups.values().removeIf(it -> now - it.startedAt() >= SHARING_WINDOW_NANOS);
    return recentLookups
        .computeIfAbsent(topic, it -> new Lookup(now, startLookup.get()))
        .response();
  }
}
