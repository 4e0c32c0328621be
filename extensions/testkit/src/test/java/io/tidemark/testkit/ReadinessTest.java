package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whether {@link Tidemark#isReady} tells a rolling deployment when it may stop the next node. */
@Tag("long")
class ReadinessTest {
  /** At this rate, the test's backlog takes most of an hour. */
  private static final String THROTTLE =
      "tidemark.replication { throttled-rate = 1000, fetch-max-bytes = 5000 }";

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final AtomicReference<String> settingsOfNode3 = new AtomicReference<>("");
  private final TidemarkTestKit kit =
      TidemarkTestKit.threeNodes().withSettings(id -> id == 3 ? settingsOfNode3.get() : "");

  @Test
  void a_restarted_node_serves_requests_but_is_not_ready_until_its_replicas_are_in_sync() {
    try (var _ = kit.start()) {
      kit.createTopic("readings", 1);
      kit.stop(3);
      write(30);

      Tidemark lagging = restartNode3(THROTTLE);
      await(lagging.whenReady());
      assertThat(lagging.isReady()).isFalse();
      Awaitility.await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(lagging.reasonNotReady())
                      .hasValue(
                          "Node 3 is not ready: it waits for its replicas to catch up with their leaders"));
      assertThat(inSyncReplicas(lagging)).doesNotContain(3);

      kit.stop(3);
      Tidemark caughtUp = restartNode3("");
      Awaitility.await().atMost(TIMEOUT).until(caughtUp::isReady);
      assertThat(caughtUp.reasonNotReady()).isEmpty();
      assertThat(inSyncReplicas(caughtUp)).contains(3);

      kit.stop(2);
      write(1);
    }
  }

  private Tidemark restartNode3(String settings) {
    settingsOfNode3.set(settings);
    kit.restart(3);
    return Tidemark.get(kit.node(3));
  }

  private void write(int records) {
    var producer =
        Producer.create(
            ProducerSettings.create(kit.client(), Serializer.string(), Serializer.bytes()));
    for (int i = 0; i < records; i++) {
      await(producer.send(new ProducerRecord<>("readings", "van", new byte[100_000])));
    }
  }

  private static List<Integer> inSyncReplicas(Tidemark node) {
    return await(node.client().describeTopic("readings")).partitions().getFirst().isr();
  }
}
