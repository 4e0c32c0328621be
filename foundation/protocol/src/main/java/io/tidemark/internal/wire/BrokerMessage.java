package io.tidemark.internal.wire;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.version.SinceFeatureLevel;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of a node's broker actor. Clients and other nodes use it mainly to look up topics,
 * and to reach the controller and the group coordinators. Produce and fetch requests are {@link
 * ReplicaMessage}s instead.
 */
public sealed interface BrokerMessage {

  /** Messages that are only sent within a node. */
  non-sealed interface Local extends BrokerMessage {}

  /**
   * Requests a topic's metadata.
   *
   * @param topic null to get only the brokers
   */
  @ControlMessage.Name("describe-topic")
  record DescribeTopic(@Nullable String topic, ActorRef<TopicDescribed> replyTo)
      implements BrokerMessage, ControlMessage {}

  /**
   * The metadata of a topic and of the brokers, in response to {@link DescribeTopic}.
   *
   * @param error BROKER_NOT_AVAILABLE when this broker has no metadata yet; other brokers may have
   *     it. SERVICES_MISSING for the topic of consumer groups or transactions when no node can run
   *     their coordinators; the other fields are valid then
   * @param topicId null when this broker does not know the topic
   * @param maxBatchBytes maximum batch size that the topic and the transport of every broker accept
   * @param partitions the partitions by number; empty when this broker does not know the topic
   * @param brokers addresses of the registered brokers, by ID
   * @param unfenced IDs of the brokers that are available
   * @param metadataOffset how much of the metadata log this response reflects, by which a client
   *     orders the responses of different brokers; {@link MetadataOffsets#NONE} if the broker is
   *     not ready
   * @param pausesSideEffects whether consumers must wait, because the cluster was restored or
   *     forked and the operator has not finished that yet
   */
  @ControlMessage.Name("topic-described")
  record TopicDescribed(
      ErrorCode error,
      @Nullable String topic,
      @Nullable UUID topicId,
      int maxBatchBytes,
      List<PartitionState> partitions,
      Map<Integer, String> brokers,
      List<Integer> unfenced,
      int controllerId,
      long metadataOffset,
      @SinceFeatureLevel(value = 2, ignorable = true) boolean pausesSideEffects)
      implements ControlMessage, DeadLetterSuppression {

    /** Creates the response of a cluster whose side effects are not paused. */
    public TopicDescribed(
        ErrorCode error,
        @Nullable String topic,
        @Nullable UUID topicId,
        int maxBatchBytes,
        List<PartitionState> partitions,
        Map<Integer, String> brokers,
        List<Integer> unfenced,
        int controllerId,
        long metadataOffset) {
      this(
          error,
          topic,
          topicId,
          maxBatchBytes,
          partitions,
          brokers,
          unfenced,
          controllerId,
          metadataOffset,
          /* pausesSideEffects= */ false);
    }

    /** Explains an {@link #error} that a retry cannot remove, and says what to do. */
    public String explainError() {
      return error == ErrorCode.SERVICES_MISSING
          ? "consumer groups and transactions need the module tidemark-services, which no node of the cluster has. Add that dependency to the application of each node"
          : "this client is not authorized for the topic; add an ACL";
    }

    /** Creates the response of a broker that has just started and has no metadata yet. */
    public static TopicDescribed notReady(@Nullable String topic) {
      return failed(ErrorCode.BROKER_NOT_AVAILABLE, topic);
    }

    public static TopicDescribed failed(ErrorCode error, @Nullable String topic) {
      return failed(error, topic, MetadataOffsets.NONE);
    }

    /** Creates a rejection that follows from the metadata at this offset, such as from its ACLs. */
    public static TopicDescribed failed(
        ErrorCode error, @Nullable String topic, long metadataOffset) {
      return new TopicDescribed(
          error,
          topic,
          /* topicId= */ null,
          /* maxBatchBytes= */ 0,
          /* partitions= */ List.of(),
          /* brokers= */ Map.of(),
          /* unfenced= */ List.of(),
          /* controllerId= */ -1,
          metadataOffset);
    }
  }

  /**
   * Lists topics sorted by name, including internal ones.
   *
   * @param after last name in the previous response; empty for the first request
   */
  @ControlMessage.Name("list-topics")
  record ListTopics(String after, ActorRef<TopicsListed> replyTo)
      implements BrokerMessage, ControlMessage {
    public ListTopics {
      Objects.requireNonNull(after, "after");
    }
  }

  /**
   * One page of the cluster's topics.
   *
   * @param error BROKER_NOT_AVAILABLE when this broker has no metadata yet; other brokers may have
   *     it
   * @param topics topic IDs by name, at most {@link #MAX_TOPICS}; empty when there are no more
   * @param metadataOffset as in {@link TopicDescribed}
   */
  @ControlMessage.Name("topics-listed")
  record TopicsListed(ErrorCode error, Map<String, UUID> topics, long metadataOffset)
      implements ControlMessage {
    /** Limits the size of the response, because a name can have 249 characters. */
    public static final int MAX_TOPICS = 500;

    public static TopicsListed failed(ErrorCode error) {
      return new TopicsListed(error, Map.of(), MetadataOffsets.NONE);
    }
  }

  /** Requests the state of one of this broker's replicas. */
  @ControlMessage.Name("describe-replica")
  record DescribeReplica(PartitionId partition, ActorRef<ReplicaMessage.Described> replyTo)
      implements BrokerMessage, ControlMessage {
    public DescribeReplica {
      Objects.requireNonNull(partition, "partition");
    }
  }

  /**
   * The controller's request for the log end of one of this broker's replicas. There is no response
   * unless the replica runs, and either leads or knows that its partition has no leader.
   */
  @ControlMessage.Name("describe-log-end")
  record DescribeLogEnd(PartitionId partition, ActorRef<ReplicaMessage.LogEndDescribed> replyTo)
      implements BrokerMessage, ControlMessage {}

  /**
   * Forwards a request to the active controller. It is repeated until the controller responds or
   * the request times out.
   *
   * @param requestId returned with the response
   */
  @ControlMessage.Name("ask-controller")
  record AskController(
      long requestId, ControllerRequest request, ActorRef<ControllerAnswered> replyTo)
      implements BrokerMessage, ControlMessage {
    public AskController {
      Objects.requireNonNull(request, "request");
    }
  }

  /**
   * A request to a group's coordinator, which may run on this broker.
   *
   * @param requestId returned with the response
   */
  @ControlMessage.Name("ask-group")
  record AskGroup(long requestId, GroupRequest request, ActorRef<GroupAnswered> replyTo)
      implements BrokerMessage, ControlMessage {
    public AskGroup {
      Objects.requireNonNull(request, "request");
    }
  }

  /** The response of a group coordinator. */
  @ControlMessage.Name("group-answered")
  record GroupAnswered(long requestId, GroupResponse response) implements ControlMessage {}

  /**
   * Asks a broker for batches that the sender's replica has lost. The response goes to the sender's
   * registered address, and only if the sender has a replica of the partition.
   *
   * @param brokerId the sender
   * @param until the first offset after the range
   * @param epoch the leader epoch of all batches in the range
   * @param isCleaned whether the range is in the compacted part of the sender's log
   */
  @ControlMessage.Name("fetch-range")
  record FetchRange(
      PartitionId partition, int brokerId, long from, long until, int epoch, boolean isCleaned)
      implements BrokerMessage, ControlMessage {}

  /**
   * The batches with which a replica can repair its log, in response to {@link FetchRange}.
   *
   * @param brokerId the sender
   * @param from as in the request
   * @param batches the first batches of the range, as {@code MissingRange.parseResponse} reads
   *     them; empty when the sender has no intact copy
   * @param cleaned whether the sender's compaction may have removed the first batch
   */
  @ControlMessage.Name("range-fetched")
  @SuppressWarnings("ArrayRecordComponent")
  record RangeFetched(
      PartitionId partition, int brokerId, long from, byte[] batches, boolean cleaned)
      implements BrokerMessage, ControlMessage {
    @Override
    public String toString() {
      return "RangeFetched[partition=%s, brokerId=%s, from=%s, bytes=%s]"
          .formatted(partition, brokerId, from, batches.length);
    }
  }
}
