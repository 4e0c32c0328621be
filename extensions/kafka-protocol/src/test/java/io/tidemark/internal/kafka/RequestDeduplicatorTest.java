package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.junit.jupiter.api.Test;

class RequestDeduplicatorTest {
  private static OffsetFetchRequestTopics topicWithPartitions(String name, Integer... partitions) {
    return new OffsetFetchRequestTopics()
        .setName(name)
        .setPartitionIndexes(new ArrayList<>(Arrays.asList(partitions)));
  }

  private static OffsetFetchRequestGroup group(String id, List<OffsetFetchRequestTopics> topics) {
    return new OffsetFetchRequestGroup().setGroupId(id).setTopics(topics);
  }

  @Test
  void duplicate_groups_and_partitions_are_removed_from_an_offset_fetch_request() {
    var request = new OffsetFetchRequestData();
    request
        .groups()
        .add(
            group(
                "a",
                List.of(
                    topicWithPartitions("t", 0, 0, 1),
                    topicWithPartitions("u", 0),
                    topicWithPartitions("t", 1, 2))));
    request.groups().add(group("b", List.of(topicWithPartitions("t", 0))));
    request.groups().add(group("a", null));

    RequestDeduplicator.removeDuplicates(request);

    assertEquals(
        List.of(
            group(
                "a",
                List.of(
                    topicWithPartitions("t", 0, 1),
                    topicWithPartitions("u", 0),
                    topicWithPartitions("t", 2))),
            group("b", List.of(topicWithPartitions("t", 0)))),
        request.groups());
  }

  @Test
  void a_produce_request_with_a_duplicate_partition_is_rejected_instead_of_deduplicated() {
    var request = new ProduceRequestData();
    for (int i = 0; i < 2; i++) {
      request.topicData().add(new TopicProduceData().setName("t"));
    }
    request.topicData().forEach(it -> it.partitionData().add(new PartitionProduceData()));

    assertThrows(
        InvalidRequestException.class, () -> RequestDeduplicator.removeDuplicates(request));
  }

  /** Kafka's own collection would take days. */
  @Test
  void a_requests_topic_collection_accepts_60_000_equal_keys_quickly_and_finds_the_first() {
    var topics = new ProduceRequestData().topicData();
    TopicProduceData first = new TopicProduceData().setName("a");
    first.partitionData().add(new PartitionProduceData());

    assertTimeoutPreemptively(
        Duration.ofMinutes(1),
        () -> {
          topics.add(first);
          for (int i = 0; i < 60_000; i++) {
            topics.add(new TopicProduceData().setName("a"));
          }
        });

    assertEquals(first, topics.find("a", first.topicId()));
    topics.add(new TopicProduceData().setName("b"));
    assertEquals(1, topics.findAll("b", first.topicId()).size());
    topics.removeIf(it -> it == first);
    assertEquals(List.of(), topics.find("a", first.topicId()).partitionData());
  }

  @Test
  void duplicate_partitions_are_removed_from_an_offset_delete_request() {
    var request = new OffsetDeleteRequestData().setGroupId("group");
    for (int i = 0; i < 3; i++) {
      var topic = new OffsetDeleteRequestTopic().setName("orders");
      topic.partitions().add(new OffsetDeleteRequestPartition().setPartitionIndex(7));
      request.topics().add(topic);
    }

    RequestDeduplicator.removeDuplicates(request);

    assertEquals(
        List.of(1, 0, 0), request.topics().stream().map(it -> it.partitions().size()).toList());
  }
}
