package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.client.ReplicaDescription;
import io.tidemark.client.TopicDescription;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LogRepairTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.threeNodes().withSettings("tidemark.storage.scrub-interval = 1s");

  @Test
  void a_damaged_log_is_refilled_from_another_replica_without_client_errors() throws IOException {
    TIDEMARK.createTopic("orders", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "orders")) {
      TestNodes.await(numbers.write(50));
      TIDEMARK.awaitInSync("orders");
      int damaged = TIDEMARK.leader("orders", 0);
      TopicDescription topic = TestNodes.await(TIDEMARK.client().describeTopic("orders"));
      Path directory = FlippedBit.directoryOf(TIDEMARK, damaged);
      TIDEMARK.stop(damaged);
      FlippedBit.in(directory, topic.topicId());

      TIDEMARK.restart(damaged);
      TestNodes.await(numbers.write(50));
      TIDEMARK.awaitInSync("orders");

      ReplicaDescription filled =
          TestNodes.await(TIDEMARK.client().admin().describeReplica(topic, 0, damaged));
      assertNull(filled.failure());
      assertEquals(100, filled.endOffset());
      numbers.assertAllThere();
    }
  }

  @Test
  void damage_in_unread_data_is_found_and_repaired() throws IOException {
    TIDEMARK.createTopic("events", 1);
    try (Numbers numbers = new Numbers(TIDEMARK, "events")) {
      TestNodes.await(numbers.write(50));
      TopicDescription topic = TestNodes.await(TIDEMARK.client().describeTopic("events"));
      int damaged = TIDEMARK.leader("events", 0);
      Path directory = FlippedBit.directoryOf(TIDEMARK, damaged);

      FlippedBit.in(directory, topic.topicId());

      TIDEMARK.awaitOtherLeader("events", 0, damaged);
      TIDEMARK.awaitInSync("events");
      numbers.assertAllThere();
    }
  }

  @Test
  void a_leader_that_cannot_read_a_record_hands_over_and_is_filled_again() throws IOException {
    TestNodes.await(TIDEMARK.client().createTopic("sales", 1, 2, Map.of()));
    TIDEMARK.awaitInSync("sales");
    try (Numbers numbers = new Numbers(TIDEMARK, "sales")) {
      TestNodes.await(numbers.write(50));
      TopicDescription topic = TestNodes.await(TIDEMARK.client().describeTopic("sales"));
      int damaged = TIDEMARK.leader("sales", 0);
      Path directory = FlippedBit.directoryOf(TIDEMARK, damaged);
      TIDEMARK.stop(damaged);
      int other = TIDEMARK.awaitOtherLeader("sales", 0, damaged);
      TIDEMARK.restart(damaged);
      TIDEMARK.awaitInSync("sales");
      TIDEMARK.stop(other);
      assertEquals(damaged, TIDEMARK.awaitOtherLeader("sales", 0, other));
      TIDEMARK.restart(other);
      TIDEMARK.awaitInSync("sales");
      FlippedBit.in(directory, topic.topicId());

      numbers.assertAllThere();

      assertEquals(other, TIDEMARK.awaitOtherLeader("sales", 0, damaged));
      TIDEMARK.awaitInSync("sales");
      numbers.assertAllThere();
    }
  }
}
