package io.tidemark.kafka.admin;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.PartitionState;
import io.tidemark.kafka.common.AuthorizedOperations;
import io.tidemark.kafka.common.Topics;
import io.tidemark.kafka.partition.MetadataRequests;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import io.tidemark.security.Caller;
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

/** Describes partitions in pages, with their eligible leader replicas (KIP-966). */
public final class TopicDescriptions {
  private static final int MAX_PARTITIONS = 2_000;

  private final BrokerApi broker;

  public TopicDescriptions(BrokerApi broker) {
    this.broker = broker;
  }

  public void answer(
      DescribeTopicPartitionsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    MetadataImage image = broker.image();
    Predicate<String> isVisible =
        name -> broker.allows(caller, Access.topic(Operation.DESCRIBE, name));
    TreeSet<String> names = new TreeSet<>();
    request.data().topics().forEach(it -> names.add(it.name()));
    if (names.isEmpty()) {
      image.topicsByName().keySet().stream().filter(isVisible).forEach(names::add);
    }
    var cursor =
        Objects.requireNonNullElseGet(
            request.data().cursor(), DescribeTopicPartitionsRequestData.Cursor::new);
    var response = new DescribeTopicPartitionsResponseData();
    int left = Math.max(1, Math.min(MAX_PARTITIONS, request.data().responsePartitionLimit()));
    for (String name : names.tailSet(cursor.topicName())) {
      var described = new DescribeTopicPartitionsResponseTopic().setName(name);
      response.topics().add(described);
      Topic topic = image.topicsByName().get(name);
      if (topic == null || !isVisible.test(name)) {
        described.setErrorCode(
            (isVisible.test(name)
                    ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                    : Errors.TOPIC_AUTHORIZATION_FAILED)
                .code());
        continue;
      }
      described.setTopicId(Topics.idOf(topic)).setIsInternal(TopicName.isInternal(name));
      described.setTopicAuthorizedOperations(AuthorizedOperations.ofTopic(broker, caller, name));
      int next = name.equals(cursor.topicName()) ? Math.max(0, cursor.partitionIndex()) : 0;
      for (; next < topic.partitions() && left > 0; next++, left--) {
        described.partitions().add(describe(new PartitionId(topic.id(), next), image));
      }
      if (next < topic.partitions()) {
        response.setNextCursor(
            new DescribeTopicPartitionsResponseData.Cursor()
                .setTopicName(name)
                .setPartitionIndex(next));
        break;
      }
    }
    answer.accept(new DescribeTopicPartitionsResponse(response));
  }

  private static DescribeTopicPartitionsResponsePartition describe(
      PartitionId id, MetadataImage image) {
    PartitionState state = image.partition(id);
    return new DescribeTopicPartitionsResponsePartition()
        .setPartitionIndex(id.partition())
        .setLeaderId(state.leader())
        .setLeaderEpoch(state.leaderEpoch())
        .setReplicaNodes(state.replicas())
        .setIsrNodes(state.isr())
        .setEligibleLeaderReplicas(state.elr())
        .setLastKnownElr(List.of())
        .setOfflineReplicas(MetadataRequests.offline(state, image));
  }
}
