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

  private final Map<String, Integer> lookUps = new HashMap<>();
  private final TreeMap<Long, Runnable> timers = new TreeMap<>();
  private final List<CompletableFuture<TopicDescribed>> answers = new ArrayList<>();
  private long now;
  private final TopicLookupThrottle paced =
      new TopicLookupThrottle(this::lookUp, nanos -> task -> timers.put(now + nanos, task));

  private CompletionStage<TopicDescribed> lookUp(String topic) {
    lookUps.merge(topic, 1, Integer::sum);
    
    List<PartitionState> partitions = Collections.nCopies(TOPIC_SIZE, ONLY_ON_BROKER_1);
    return CompletableFuture.completedFuture(
        new TopicDescribed(ErrorCode.NONE, topic, /* topicId= */ null, /* maxBatchBytes= */ 0, partitions, /* brokers= */ Map.of(), /* unfenced= */ List.of(), /* controllerId= */ 1));
  }

  /** As producers do whose records wait. */
  private void askFiveTimesASecond(int topics, int seconds) {
    for (int round = 0; round < 5 * seconds; round++) {
      for (int topic = 0; topic < topics; topic++) {
        answers.add(paced.get("t" + topic, now).toCompletableFuture());
      }
      pass(200);
    }
  }

  private void pass(long millis) {
    now += millis * MS;
    while (!timers.isEmpty() && timers.firstKey() <= now) {
      timers.pollFirstEntry().getValue().run();
    }
  }

  @Test
  void lookups_of_a_few_topics_are_not_throttled() {
    askFiveTimesASecond(8, 10);

    assertEquals(Collections.nCopies(8, 50), List.copyOf(lookUps.values()));
    assertTrue(timers.isEmpty());
  }

  @Test
  void lookups_of_10000_partitions_are_throttled_fairly_and_all_complete() {
    askFiveTimesASecond(100, 20);
    pass(3_000);

    int described = TOPIC_SIZE * lookUps.values().stream().mapToInt(it -> it).sum();
    assertThat(described)
        .as(described + " partitions")
        .isLessThanOrEqualTo(26 * TopicLookupThrottle.PARTITIONS_PER_SECOND);
    assertThat(Collections.min(lookUps.values())).as(lookUps::toString).isGreaterThanOrEqualTo(9);
    assertTrue(answers.stream().allMatch(CompletableFuture::isDone));
  }
}
