package io.tidemark.internal.kafka.admin;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.AuthorizedOperations;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.kafka.partition.MetadataRequests;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.security.Caller;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeTopicPartitionsRequest;
import org.apache.kafka.common.requests.DescribeTopicPartitionsResponse;

/**
 * Handles Kafka's DescribeTopicPartitions request (KIP-966) from this node's metadata. The response
 * lists the leader, replicas, ISR and eligible leader replicas of up to 2,000 partitions, with a
 * cursor for the next page.
 */
public final class DescribeTopicPartitionsRequests {
  private static final int MAX_PARTITIONS = 2_000;

  private final BrokerApi broker;

  public DescribeTopicPartitionsRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void handleDescribeTopicPartitions(
      DescribeTopicPartitionsRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    MetadataImage image = broker.image();
    Predicate<String> isVisible =
        name -> broker.allows(caller, RequiredPermission.topic(Operation.DESCRIBE, name));
    TreeSet<String> names = new TreeSet<>();
    request.data().topics().forEach(it -> names.add(it.name()));
    if (names.isEmpty()) {
      image.topicsByName().keySet().stream().filter(isVisible).forEach(names::add);
    }
    var cursor =
        Objects.requireNonNullElseGet(
            request.data().cursor(), DescribeTopicPartitionsRequestData.Cursor::new);
    var response = new DescribeTopicPartitionsResponseData();
    int remainingPartitions =
        Math.max(1, Math.min(MAX_PARTITIONS, request.data().responsePartitionLimit()));
    for (String name : names.tailSet(cursor.topicName())) {
      var topicResponse = new DescribeTopicPartitionsResponseTopic().setName(name);
      response.topics().add(topicResponse);
      TopicImage topic = image.topicsByName().get(name);
      if (topic == null || !isVisible.test(name)) {
        // An unauthorized client must not learn whether the topic exists.
        Errors error =
            isVisible.test(name)
                ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                : Errors.TOPIC_AUTHORIZATION_FAILED;
        topicResponse.setErrorCode(error.code());
        continue;
      }
      topicResponse
          .setTopicId(TopicResolver.kafkaUuidOf(topic))
          .setIsInternal(TopicName.isInternal(name));
      topicResponse.setTopicAuthorizedOperations(
          AuthorizedOperations.ofTopic(broker, caller, name));
      int partitionIndex =
          name.equals(cursor.topicName()) ? Math.max(0, cursor.partitionIndex()) : 0;
      for (;
          partitionIndex < topic.partitions() && remainingPartitions > 0;
          partitionIndex++, remainingPartitions--) {
        topicResponse
            .partitions()
            .add(describePartition(new PartitionId(topic.id(), partitionIndex), image));
      }
      if (partitionIndex < topic.partitions()) {
        response.setNextCursor(
            new DescribeTopicPartitionsResponseData.Cursor()
                .setTopicName(name)
                .setPartitionIndex(partitionIndex));
        break;
      }
    }
    respond.accept(new DescribeTopicPartitionsResponse(response));
  }

  private static DescribeTopicPartitionsResponsePartition describePartition(
      PartitionId id, MetadataImage image) {
    PartitionState state = image.requirePartition(id);
    return new DescribeTopicPartitionsResponsePartition()
        .setPartitionIndex(id.partition())
        .setLeaderId(MetadataRequests.availableLeader(state, image))
        .setLeaderEpoch(state.leaderEpoch())
        .setReplicaNodes(state.replicas())
        .setIsrNodes(state.isr())
        .setEligibleLeaderReplicas(state.elr())
        .setLastKnownElr(List.of())
        .setOfflineReplicas(MetadataRequests.offlineReplicas(state, image));
  }
}
