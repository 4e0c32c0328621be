package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that real nodes apply the replication settings of their configuration, by timing how long
 * a new replica takes to catch up. The throttle delays only the fetch after a response, and with
 * the default fetch size the whole log would fit into one response. Catching up is therefore slow
 * only if both {@code throttled-rate} and {@code fetch-max-bytes} reach the replicas.
 */
@Tag("long")
class ReplicationSettingsClusterTest {
  private static final String TOPIC = "orders";
  private static final int LEADER = 1;
  private static final int THROTTLED_FOLLOWER = 2;
  private static final String THROTTLE =
      "tidemark.replication { throttled-rate = 10000, fetch-max-bytes = 5000 }";

  @RegisterExtension
  final TidemarkTestKit cluster =
      TidemarkTestKit.threeNodes().withSettings(id -> id == THROTTLED_FOLLOWER ? THROTTLE : "");

  @Test
  void throttled_rate_limits_how_fast_a_follower_catches_up() {
    await(cluster.client().createTopic(TOPIC, 1, 1, Map.of()));
    assignAndAwaitInSync(List.of(LEADER));
    var producer =
        Producer.create(
            ProducerSettings.create(cluster.client(), Serializer.string(), Serializer.string()));
    for (int i = 0; i < 9; i++) {
      await(producer.send(new ProducerRecord<>(TOPIC, 0, "key", "x".repeat(5_000))));
    }

    long start = System.nanoTime();
    assignAndAwaitInSync(List.of(LEADER, THROTTLED_FOLLOWER));

    // 40,000 bytes precede the last fetch, and the throttle allows a first burst of 10,000.
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(3));
  }

  private void assignAndAwaitInSync(List<Integer> replicas) {
    await(cluster.client().admin().reassignPartition(TOPIC, 0, replicas));
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .dontCatchUncaughtExceptions()
        .ignoreExceptions()
        .untilAsserted(
            () ->
                assertThat(await(cluster.client().describeTopic(TOPIC)).partitions().get(0).isr())
                    .hasSameElementsAs(replicas));
  }
}
