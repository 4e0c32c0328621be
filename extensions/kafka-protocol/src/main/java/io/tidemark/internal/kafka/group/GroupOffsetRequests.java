package io.tidemark.internal.kafka.group;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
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

/**
 * Handles Kafka's OffsetCommit and OffsetFetch requests, with which consumers save and load their
 * positions. It resolves the topics, and leaves storing the offsets to the group coordinator on
 * this node.
 */
public final class GroupOffsetRequests {
  /** The maximum length of the metadata that is committed with an offset, as in Kafka's {@code offset.metadata.max.bytes}. */
  static final int MAX_METADATA_LENGTH = 4_096;

  /** The first OffsetCommit version that supports the member epoch errors of KIP-848. */
  private static final int MEMBER_EPOCH_VERSION = 9;

  private final BrokerApi broker;
  private final GroupCoordinatorGateway groups;

  public GroupOffsetRequests(BrokerApi broker) {
    this.broker = broker;
    this.groups = new GroupCoordinatorGateway(broker);
  }

  public void commit(
      OffsetCommitRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    OffsetCommitRequestData data = request.data();
    OffsetCommitResponseData response = new OffsetCommitResponseData();
    List<CommittedOffset> offsets = new ArrayList<>();
    List<OffsetCommitResponsePartition> known = new ArrayList<>();
    TopicResolver topics = new TopicResolver(broker.image());
    for (OffsetCommitRequestTopic topic : data.topics()) {
      OffsetCommitResponseTopic topicResponse =
          new OffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      response.topics().add(topicResponse);
      for (OffsetCommitRequestPartition each : topic.partitions()) {
        OffsetCommitResponsePartition partition =
            new OffsetCommitResponsePartition().setPartitionIndex(each.partitionIndex());
        topicResponse.partitions().add(partition);
        PartitionId id = topics.partition(topic.name(), topic.topicId(), each.partitionIndex());
        String metadata = each.committedMetadata() == null ? "" : each.committedMetadata();
        if (id == null) {
          partition.setErrorCode(TopicResolver.unknown(topic.name()).code());
        } else if (metadata.length() > MAX_METADATA_LENGTH) {
          partition.setErrorCode(Errors.OFFSET_METADATA_TOO_LARGE.code());
        } else {
          offsets.add(
              new CommittedOffset(
                  id, each.committedOffset(), each.committedLeaderEpoch(), metadata));
          known.add(partition);
        }
      }
    }
    if (offsets.isEmpty()) {
      answer.accept(new OffsetCommitResponse(response));
      return;
    }
    // Send all offsets in a single request, so that a later commit on the same connection cannot
    // overtake some of them.
    groups.ask(
        caller,
        CommitOffsets.ofKafka(
                data.groupId(), data.memberId(), data.generationIdOrMemberEpoch(), offsets)
            .sentBy(data.groupInstanceId(), request.version() < MEMBER_EPOCH_VERSION),
        done -> {
          known.forEach(partition -> partition.setErrorCode(GroupCoordinatorGateway.codeOf(done)));
          answer.accept(new OffsetCommitResponse(response));
        });
  }

  public void fetch(OffsetFetchRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    List<OffsetFetchRequestGroup> asked = request.groups();
    List<OffsetFetchResponseGroup> found =
        asked.stream().map(it -> new OffsetFetchResponseGroup().setGroupId(it.groupId())).toList();
    ResponseCountdown answers =
        new ResponseCountdown(
            asked.size(),
            () -> answer.accept(new OffsetFetchResponse.Builder(found).build(request.version())));
    for (int i = 0; i < asked.size(); i++) {
      OffsetFetchRequestGroup group = asked.get(i);
      OffsetFetchResponseGroup response = found.get(i);
      groups.ask(
          caller,
          new FetchOffsets(group.groupId()),
          offsets -> {
            if (offsets instanceof OffsetsFetched fetched) {
              put(group, fetched.offsets(), response);
              if (request.requireStable()) {
                markUnstable(new HashSet<>(fetched.unstable()), response);
              }
            } else {
              response.setErrorCode(GroupCoordinatorGateway.codeOf(offsets));
            }
            answers.answered();
          });
    }
  }

  /** Adds the committed offsets of the requested partitions to the response, or all the group's offsets if the client has requested them all. */
  private void put(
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
                          .setTopicId(TopicResolver.idOf(topic)))
              .partitions()
              .add(partition(offset.partition().partition(), offset));
        }
      }
      response.topics().addAll(topics.values());
      return;
    }
    TopicResolver known = new TopicResolver(image);
    for (OffsetFetchRequestTopics topic : group.topics()) {
      OffsetFetchResponseTopics topicResponse =
          new OffsetFetchResponseTopics().setName(topic.name()).setTopicId(topic.topicId());
      response.topics().add(topicResponse);
      for (int index : topic.partitionIndexes()) {
        PartitionId id = known.partition(topic.name(), topic.topicId(), index);
        topicResponse.partitions().add(partition(index, byPartition.get(id)));
      }
    }
  }

  /**
   * Replaces each offset that an open transaction may still change with an error, which makes the
   * client retry (KIP-447).
   */
  private void markUnstable(Set<PartitionId> unstable, OffsetFetchResponseGroup response) {
    TopicResolver known = new TopicResolver(broker.image());
    for (OffsetFetchResponseTopics topic : response.topics()) {
      for (OffsetFetchResponsePartitions each : topic.partitions()) {
        PartitionId id = known.partition(topic.name(), topic.topicId(), each.partitionIndex());
        if (id != null && unstable.contains(id)) {
          each.setCommittedOffset(-1).setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code());
        }
      }
    }
  }

  /** Builds one partition's entry in an OffsetFetch response. A missing offset is reported as -1, because an error would make Kafka Streams shut down. */
  private static OffsetFetchResponsePartitions partition(int index, @Nullable CommittedOffset offset) {
    OffsetFetchResponsePartitions partition =
        new OffsetFetchResponsePartitions().setPartitionIndex(index).setMetadata("");
    if (offset == null) { return partition.setCommittedOffset(-1); } return partition
            .setCommittedOffset(offset.offset())
            .setCommittedLeaderEpoch(offset.leaderEpoch())
            .setMetadata(offset.metadata());
  }
}
