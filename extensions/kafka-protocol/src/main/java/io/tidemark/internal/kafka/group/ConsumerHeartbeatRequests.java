package io.tidemark.internal.kafka.group;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.kafka.common.UntrustedRegex;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.GroupRequest.ConsumerHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.PatternMatched;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.ConsumerAssigned;
import io.tidemark.internal.security.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles ConsumerGroupHeartbeat, with which Kafka consumers that use {@code
 * group.protocol=consumer} (KIP-848) join a group and receive their partitions.
 *
 * <p>The group coordinator on this node computes the assignments. If a consumer subscribes with a
 * regular expression, this class matches it against the topics for which the consumer has the
 * DESCRIBE permission, except internal topics, and passes the result to the coordinator.
 */
public final class ConsumerHeartbeatRequests {
  /**
   * The members' session timeout, which the broker chooses in this protocol. The value is Kafka's
   * default.
   */
  private static final int SESSION_TIMEOUT_MS = 45_000;

  /**
   * The members' heartbeat interval, which is the same as for Tidemark's own consumers. It is short
   * because a member learns of a new assignment only from a heartbeat response.
   */
  private static final int HEARTBEAT_INTERVAL_MS = 1_000;

  /** A shorter heartbeat interval, used while partitions move between members. */
  private static final int RECONCILING_INTERVAL_MS = 200;

  private final BrokerApi broker;
  private final GroupCoordinatorGateway coordinator;

  public ConsumerHeartbeatRequests(BrokerApi broker) {
    this.broker = broker;
    this.coordinator = new GroupCoordinatorGateway(broker);
  }

  public void handleConsumerGroupHeartbeat(
      ConsumerGroupHeartbeatRequest request,
      KafkaClientIdentity client,
      Consumer<AbstractResponse> respond) {
    Caller caller = client.caller();
    ConsumerGroupHeartbeatRequestData data = request.data();
    if (data.subscribedTopicRegex() != null
        && broker.allows(caller, RequiredPermission.group(Operation.READ, data.groupId()))) {
      UntrustedRegex.compile(data.subscribedTopicRegex()); // Throws if the pattern is invalid.
    }
    var member =
        new ConsumerMembership(
            // In version 0, the broker generates the member ID.
            data.memberId().isEmpty() ? UUID.randomUUID().toString() : data.memberId(),
            Objects.requireNonNullElse(data.instanceId(), ""),
            client.id(),
            caller.host(),
            data.rebalanceTimeoutMs(),
            data.serverAssignor(),
            data.subscribedTopicNames(),
            data.subscribedTopicRegex(),
            Objects.requireNonNullElse(data.rackId(), ""));
    var heartbeat =
        new ConsumerHeartbeat(
            data.groupId(), member, data.memberEpoch(), ownedPartitions(data), SESSION_TIMEOUT_MS);
    coordinator.send(
        caller,
        heartbeat,
        result -> handleCoordinatorResponse(request, heartbeat, result, caller, respond));
  }

  /** Returns the partitions that the member owns, or null if they are unchanged. */
  private @Nullable List<PartitionId> ownedPartitions(ConsumerGroupHeartbeatRequestData data) {
    if (data.topicPartitions() == null) {
      return null;
    }
    TopicResolver resolver = new TopicResolver(broker.image());
    List<PartitionId> owned = new ArrayList<>();
    for (var topic : data.topicPartitions()) {
      topic.partitions().stream()
          .map(it -> resolver.findPartition(null, topic.topicId(), it))
          .filter(Objects::nonNull)
          .forEach(owned::add);
    }
    return owned;
  }

  /**
   * Sends the heartbeat response. If the metadata has changed since the member's subscription
   * pattern was last matched, it first sends the matching topics to the coordinator.
   */
  private void handleCoordinatorResponse(
      ConsumerGroupHeartbeatRequest request,
      ConsumerHeartbeat heartbeat,
      GroupResponse result,
      Caller caller,
      Consumer<AbstractResponse> respond) {
    MetadataImage image = broker.image();
    if (!(result instanceof ConsumerAssigned assigned)
        || assigned.pattern().isEmpty()
        || assigned.matchedAt() == image.nextOffset()) {
      respond.accept(toHeartbeatResponse(request, heartbeat, result, false));
      return;
    }
    List<String> topics =
        image.topicsByName().keySet().stream()
            .filter(it -> !TopicName.isInternal(it))
            .filter(it -> broker.allows(caller, RequiredPermission.topic(Operation.DESCRIBE, it)))
            .filter(UntrustedRegex.compile(assigned.pattern()))
            .sorted()
            .toList();
    coordinator.send(
        caller,
        new PatternMatched(
            heartbeat.groupId(),
            heartbeat.member().id(),
            assigned.pattern(),
            topics,
            image.nextOffset()),
        matchResult ->
            respond.accept(
                toHeartbeatResponse(
                    request,
                    heartbeat,
                    matchResult.error() == ErrorCode.NONE ? assigned : matchResult,
                    true)));
  }

  /**
   * Converts the coordinator's response to a ConsumerGroupHeartbeat response.
   *
   * @param isNewlyMatched whether the member's subscription pattern was just matched against the
   *     topics, so that its assignment may be about to change
   */
  private static AbstractResponse toHeartbeatResponse(
      ConsumerGroupHeartbeatRequest request,
      ConsumerHeartbeat heartbeat,
      GroupResponse result,
      boolean isNewlyMatched) {
    var response =
        new ConsumerGroupHeartbeatResponseData()
            .setErrorCode(KafkaErrors.codeOf(result.error(), request));
    if (result instanceof GroupResponse.Failed failure) {
      response.setErrorMessage(failure.message());
    } else {
      response.setMemberId(heartbeat.member().id()).setMemberEpoch(heartbeat.epoch());
    }
    if (result instanceof ConsumerAssigned assigned) {
      response
          .setMemberEpoch(assigned.epoch())
          .setHeartbeatIntervalMs(
              assigned.settled() && !isNewlyMatched
                  ? HEARTBEAT_INTERVAL_MS
                  : RECONCILING_INTERVAL_MS)
          .setAssignment(
              assigned.partitions() == null ? null : toAssignment(assigned.partitions()));
    }
    return new ConsumerGroupHeartbeatResponse(response);
  }

  private static Assignment toAssignment(List<PartitionId> partitions) {
    List<TopicPartitions> topics = new ArrayList<>();
    TopicResolver.partitionIndexesByTopic(partitions)
        .forEach(
            (id, indexes) ->
                topics.add(
                    new TopicPartitions()
                        .setTopicId(TopicResolver.kafkaUuidOf(id))
                        .setPartitions(indexes)));
    return new Assignment().setTopicPartitions(topics);
  }
}
