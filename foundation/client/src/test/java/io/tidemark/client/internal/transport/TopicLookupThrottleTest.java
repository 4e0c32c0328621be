package io.tidemark.client.internal.transport;

import static io.tidemark.client.ClientFixtures.ONLY_ON_BROKER_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class TopicLookupThrottleTest {
  private static final long MS = 1_000_000;
  private static final int TOPIC_SIZE = 100;

  private final Map<String, Integer> lookups = new HashMap<>();
  private final TreeMap<Long, Runnable> timers = new TreeMap<>();
  private final List<CompletableFuture<TopicDescribed>> responses = new ArrayList<>();
  private long now;
  private final TopicLookupThrottle throttle =
      new TopicLookupThrottle(this::lookUp, nanos -> task -> timers.put(now + nanos, task));

  private CompletionStage<TopicDescribed> lookUp(String topic) {
    lookups.merge(topic, 1, Integer::sum);

    List<PartitionState> partitions = Collections.nCopies(TOPIC_SIZE, ONLY_ON_BROKER_1);
    return CompletableFuture.completedFuture(
        new TopicDescribed(
            ErrorCode.NONE,
            topic,
            /* topicId= */ null,
            /* maxBatchBytes= */ 0,
            partitions,
            /* brokers= */ Map.of(),
            /* unfenced= */ List.of(),
            /* controllerId= */ 1,
            /* metadataOffset= */ 1));
  }

  /** As producers do whose records wait. */
  private void lookUpFiveTimesASecond(int topics, int seconds) {
    for (int round = 0; round < 5 * seconds; round++) {
      for (int topic = 0; topic < topics; topic++) {
        responses.add(throttle.request("t" + topic, now).toCompletableFuture());
      }
      advanceMillis(200);
    }
  }

  private void advanceMillis(long millis) {
    now += millis * MS;
    while (!timers.isEmpty() && timers.firstKey() <= now) {
      timers.pollFirstEntry().getValue().run();
    }
  }

  @Test
  void lookups_of_a_few_topics_are_not_throttled() {
    lookUpFiveTimesASecond(8, 10);

    assertEquals(Collections.nCopies(8, 50), List.copyOf(lookups.values()));
    assertTrue(timers.isEmpty());
  }

  @Test
  void lookups_of_10000_partitions_are_throttled_fairly_and_all_complete() {
    lookUpFiveTimesASecond(100, 20);
    advanceMillis(3_000);

    int described = TOPIC_SIZE * lookups.values().stream().mapToInt(it -> it).sum();
    assertThat(described)
        .as(described + " partitions")
        .isLessThanOrEqualTo(26 * TopicLookupThrottle.PARTITIONS_PER_SECOND);
    assertThat(Collections.min(lookups.values())).as(lookups::toString).isGreaterThanOrEqualTo(9);
    assertTrue(responses.stream().allMatch(CompletableFuture::isDone));
  }
}
