package io.tidemark.internal.kafka.group;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.ResponseCountdown;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import io.tidemark.internal.security.Caller;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponseTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles Kafka's OffsetCommit and OffsetFetch requests, with which consumers save and load their
 * positions. It resolves the topics, and leaves storing the offsets to the group coordinator on
 * this node.
 */
public final class GroupOffsetRequests {
  /**
   * The maximum length of the metadata that is committed with an offset, as in Kafka's {@code
   * offset.metadata.max.bytes}.
   */
  static final int MAX_METADATA_LENGTH = 4_096;

  /** The first OffsetCommit version that supports the member epoch errors of KIP-848. */
  private static final int FIRST_VERSION_WITH_MEMBER_EPOCH = 9;

  private final BrokerApi broker;
  private final GroupCoordinatorGateway coordinator;

  public GroupOffsetRequests(BrokerApi broker) {
    this.broker = broker;
    this.coordinator = new GroupCoordinatorGateway(broker);
  }

  public void handleOffsetCommit(
      OffsetCommitRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    OffsetCommitRequestData data = request.data();
    OffsetCommitResponseData response = new OffsetCommitResponseData();
    List<CommittedOffset> offsets = new ArrayList<>();
    List<OffsetCommitResponsePartition> validPartitions = new ArrayList<>();
    TopicResolver topics = new TopicResolver(broker.image());
    for (OffsetCommitRequestTopic topic : data.topics()) {
      OffsetCommitResponseTopic topicResponse =
          new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      response.topics().add(topicResponse);
      for (OffsetCommitRequestPartition partitionRequest : topic.partitions()) {
        OffsetCommitResponsePartition partition =
            new OffsetCommitResponsePartition()
                .setPartitionIndex(partitionRequest.partitionIndex());
        topicResponse.partitions().add(partition);
        PartitionId id =
            topics.findPartition(topic.name(), topic.topicId(), partitionRequest.partitionIndex());
        String metadata =
            partitionRequest.committedMetadata() == null
                ? ""
                : partitionRequest.committedMetadata();
        if (id == null) {
          partition.setErrorCode(TopicResolver.unknownPartitionError(topic.name()).code());
        } else if (metadata.length() > MAX_METADATA_LENGTH) {
          partition.setErrorCode(Errors.OFFSET_METADATA_TOO_LARGE.code());
        } else {
          offsets.add(
              new CommittedOffset(
                  id,
                  partitionRequest.committedOffset(),
                  partitionRequest.committedLeaderEpoch(),
                  metadata));
          validPartitions.add(partition);
        }
      }
    }
    if (offsets.isEmpty()) {
      respond.accept(new OffsetCommitResponse(response));
      return;
    }
    // Send all offsets in a single request, so that a later commit on the same connection cannot
    // overtake some of them.
    coordinator.send(
        caller,
        CommitOffsets.ofKafka(
                data.groupId(), data.memberId(), data.generationIdOrMemberEpoch(), offsets)
            .withKafkaSender(
                data.groupInstanceId(), request.version() < FIRST_VERSION_WITH_MEMBER_EPOCH),
        result -> {
          validPartitions.forEach(
              partition -> partition.setErrorCode(KafkaErrors.codeOf(result.error(), request)));
          respond.accept(new OffsetCommitResponse(response));
        });
  }

  public void handleOffsetFetch(
      OffsetFetchRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    List<OffsetFetchRequestGroup> groupRequests = request.groups();
    List<OffsetFetchResponseGroup> groupResponses =
        groupRequests.stream()
            .map(it -> new OffsetFetchResponseGroup().setGroupId(it.groupId()))
            .toList();
    ResponseCountdown countdown =
        new ResponseCountdown(
            groupRequests.size(),
            () ->
                respond.accept(
                    new OffsetFetchResponse.Builder(groupResponses).build(request.version())));
    for (int i = 0; i < groupRequests.size(); i++) {
      OffsetFetchRequestGroup group = groupRequests.get(i);
      OffsetFetchResponseGroup response = groupResponses.get(i);
      coordinator.send(
          caller,
          new FetchOffsets(group.groupId()),
          offsets -> {
            if (offsets instanceof OffsetsFetched fetched) {
              addOffsets(group, fetched.offsets(), response);
              if (request.requireStable()) {
                markUnstable(new HashSet<>(fetched.unstable()), response);
              }
            } else {
              response.setErrorCode(KafkaErrors.codeOf(offsets.error(), request));
            }
            countdown.countDown();
          });
    }
  }

  /**
   * Adds the committed offsets of the requested partitions to the response, or all the group's
   * offsets if the client has requested them all.
   */
  private void addOffsets(
      OffsetFetchRequestGroup group,
      List<CommittedOffset> offsets,
      OffsetFetchResponseGroup response) {
    Map<PartitionId, CommittedOffset> byPartition = new HashMap<>();
    offsets.forEach(offset -> byPartition.put(offset.partition(), offset));
    MetadataImage image = broker.image();
    if (OffsetFetchRequest.requestAllOffsets(group)) {
      Map<String, OffsetFetchResponseTopics> topics = new TreeMap<>();
      for (CommittedOffset offset : offsets) {
        TopicImage topic = image.topicsById().get(offset.partition().topicId());
        if (topic != null) {
          topics
              .computeIfAbsent(
                  topic.name(),
                  name ->
                      new OffsetFetchResponseTopics()
                          .setName(name)
                          .setTopicId(TopicResolver.kafkaUuidOf(topic)))
              .partitions()
              .add(toPartitionResponse(offset.partition().partition(), offset));
        }
      }
      response.topics().addAll(topics.values());
      return;
    }
    TopicResolver resolver = new TopicResolver(image);
    for (OffsetFetchRequestTopics topic : group.topics()) {
      OffsetFetchResponseTopics topicResponse =
          new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
      response.topics().add(topicResponse);
      for (int index : topic.partitionIndexes()) {
        PartitionId id = resolver.findPartition(topic.name(), topic.topicId(), index);
        topicResponse.partitions().add(toPartitionResponse(index, byPartition.get(id)));
      }
    }
  }

  /**
   * Replaces each offset that an open transaction may still change with an error, which makes the
   * client retry (KIP-447).
   */
  private void markUnstable(Set<PartitionId> unstable, OffsetFetchResponseGroup response) {
    TopicResolver resolver = new TopicResolver(broker.image());
    for (OffsetFetchResponseTopics topic : response.topics()) {
      for (OffsetFetchResponsePartitions partition : topic.partitions()) {
        PartitionId id =
            resolver.findPartition(topic.name(), topic.topicId(), partition.partitionIndex());
        if (id != null && unstable.contains(id)) {
          partition.setCommittedOffset(-1).setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code());
        }
      }
    }
  }

  /**
   * Builds one partition's entry in an OffsetFetch response. A missing offset is reported as -1,
   * because an error would make Kafka Streams shut down.
   */
  private static OffsetFetchResponsePartitions toPartitionResponse(
      int index, @Nullable CommittedOffset offset) {
    OffsetFetchResponsePartitions partition =
        new OffsetFetchResponsePartitions().setPartitionIndex(index).setMetadata("");
    if (offset == null) {
      return partition.setCommittedOffset(-1);
    }
    return partition
        .setCommittedOffset(offset.offset())
        .setCommittedLeaderEpoch(offset.leaderEpoch())
        .setMetadata(offset.metadata());
  }
}
