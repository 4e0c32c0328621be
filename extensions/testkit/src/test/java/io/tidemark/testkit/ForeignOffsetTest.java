package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscription;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.serialization.Deserializer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers whose offsets were copied from a cluster with higher leader epochs. */
@Tag("long")
class ForeignOffsetTest {
  private static final String TOPIC = "orders";
  private static final int FOREIGN_EPOCH = 99;

  @Test
  void
      an_offset_with_the_leader_epoch_of_another_cluster_triggers_the_reset_policy_and_later_commits_work(
          @TempDir Path dir) {
    try (LocalCluster cluster = new LocalCluster(dir, Map.of())) {
      await(cluster.client().createTopic(TOPIC, 1, 3, Map.of()));
      NumberedRecords records = cluster.records(TOPIC, 1);
      await(records.write(10));

      var earliest = firstOffsetRead(cluster, OffsetReset.EARLIEST);
      var latest = firstOffsetRead(cluster, OffsetReset.LATEST);
      var failing = firstOffsetRead(cluster, OffsetReset.FAIL);
      var assigned = firstOffsetReadWithManualAssignment(cluster);

      assertThatThrownBy(() -> await(assigned))
          .hasStackTraceContaining("comes from another cluster");
      assertThat(await(earliest)).isZero();
      assertCommitted(cluster, OffsetReset.EARLIEST, 1);
      assertThatThrownBy(() -> await(failing))
          .hasStackTraceContaining("comes from another cluster");
      assertCommitted(cluster, OffsetReset.LATEST, 10);
      await(records.write(1));
      assertThat(await(latest)).isEqualTo(10);
      assertCommitted(cluster, OffsetReset.LATEST, 11);
    }
  }

  private static void assertCommitted(LocalCluster cluster, OffsetReset policy, long offset) {
    cluster.awaitAssert(
        () -> {
          var group = await(cluster.client().admin().describeGroup(policy.name()));
          assertThat(group.partitions().get(new TopicPartition(TOPIC, 0)).committed())
              .isEqualTo(offset);
        });
  }

  private static CompletionStage<Long> firstOffsetRead(LocalCluster cluster, OffsetReset policy) {
    commitForeignOffset(cluster, policy.name());
    var settings =
        ConsumerSettings.create(cluster.client(), Deserializer.string(), Deserializer.string())
            .withGroupId(policy.name())
            .withOffsetReset(policy);
    return Consumer.committableSource(settings, Subscriptions.topics(TOPIC))
        .take(1)
        .mapAsync(1, it -> it.committableOffset().commit().thenApply(done -> it.record().offset()))
        .runWith(Sink.head(), cluster.node(1));
  }

  private static CompletionStage<Long> firstOffsetReadWithManualAssignment(LocalCluster cluster) {
    var settings =
        ConsumerSettings.create(cluster.client(), Deserializer.string(), Deserializer.string())
            .withOffsetReset(OffsetReset.EARLIEST);
    var assignment =
        new Subscription.Assignment(
            Map.of(new TopicPartition(TOPIC, 0), new StartPosition.At(5, FOREIGN_EPOCH)));
    return Consumer.plainSource(settings, assignment)
        .map(record -> record.offset())
        .runWith(Sink.head(), cluster.node(1));
  }

  private static void commitForeignOffset(LocalCluster cluster, String group) {
    // This creates the internal topic for offsets.
    cluster.client().admin().describeGroup(group);
    var partition = new PartitionId(await(cluster.client().describeTopic(TOPIC)).topicId(), 0);
    var commit =
        new CommitOffsets(
            group,
            /* memberId= */ "",
            /* generation= */ 0,
            /* version= */ 0,
            /* sequence= */ 0,
            List.of(new CommittedOffset(partition, 5, FOREIGN_EPOCH)));
    cluster.awaitAssert(
        () -> {
          TestProbe<GroupAnswered> responses = TestProbe.create(cluster.clientSystem());
          for (int id = 1; id <= 3; id++) {
            cluster
                .connections()
                .tell(cluster.addressOf(id), new AskGroup(id, commit, responses.getRef()));
          }
          assertThat(responses.receiveSeveralMessages(3))
              .anyMatch(it -> it.response().error() == ErrorCode.NONE);
        });
  }
}
