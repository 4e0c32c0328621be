package io.tidemark.internal.kafka.group;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.AuthorizedOperations;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupRequest.DescribeGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.DescribedConsumer;
import io.tidemark.internal.protocol.group.GroupResponse.GroupDescribed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import io.tidemark.internal.security.Caller;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.Member;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupDescribeResponse;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;

/**
 * Handles the two Kafka requests that describe a consumer group's members and assignments, using
 * data from the group coordinator on this node. DescribeGroups works for every group, including
 * groups of Tidemark's own consumers. ConsumerGroupDescribe works only for groups with members that
 * use {@code group.protocol=consumer} (KIP-848); for other groups, clients fall back to
 * DescribeGroups.
 */
public final class DescribeGroupsRequests {
  /**
   * The first DescribeGroups version that reports an unknown group as an error, and has a field for
   * the message (KIP-1043). Kafka's codec throws if that field is set for an older version.
   */
  private static final int FIRST_VERSION_WITH_ERROR_DETAILS = 6;

  /** This and the next two constants are Kafka's member type codes (KIP-1099). */
  private static final byte NATIVE = -1;

  private static final byte CLASSIC = 0;
  private static final byte CONSUMER = 1;

  private final BrokerApi broker;
  private final GroupCoordinatorGateway coordinator;

  public DescribeGroupsRequests(BrokerApi broker) {
    this.broker = broker;
    this.coordinator = new GroupCoordinatorGateway(broker);
  }

  /**
   * Returns Kafka's name for the group's state.
   *
   * @param consumerEpoch positive for the names of the consumer protocol (KIP-848), or 0 for the
   *     classic names
   */
  static String kafkaStateNameOf(GroupState state, int consumerEpoch) {
    boolean isRebalancing = state != GroupState.STABLE && state != GroupState.EMPTY;
    if (consumerEpoch > 0 && isRebalancing) {
      return org.apache.kafka.common.GroupState.RECONCILING.toString();
    }
    return org.apache.kafka.common.GroupState.valueOf(state.name()).toString();
  }

  public CompletableFuture<AbstractResponse> handleDescribeGroups(
      DescribeGroupsRequest request, Caller caller) {
    var response = new DescribeGroupsResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (String groupId : new LinkedHashSet<>(request.data().groups())) {
      steps.add(
          () -> coordinator.send(caller, new DescribeGroup(groupId)),
          result -> {
            DescribedGroup group = toClassicDescription(result, request).setGroupId(groupId);
            if (group.errorCode() == 0 && request.data().includeAuthorizedOperations()) {
              group.setAuthorizedOperations(AuthorizedOperations.ofGroup(broker, caller, groupId));
            }
            response.groups().add(group);
          });
    }
    return steps.runAll(() -> new DescribeGroupsResponse(response));
  }

  private DescribedGroup toClassicDescription(
      GroupResponse response, DescribeGroupsRequest request) {
    DescribedGroup described = new DescribedGroup().setGroupState("Dead");
    if (!(response instanceof GroupDescribed group)) {
      if (request.version() >= FIRST_VERSION_WITH_ERROR_DETAILS) {
        described
            .setErrorCode(KafkaErrors.codeOf(response.error(), request))
            .setErrorMessage(GroupCoordinatorGateway.errorMessageOf(response));
      } else if (response.error() != ErrorCode.GROUP_ID_NOT_FOUND) {
        described.setErrorCode(KafkaErrors.codeOf(response.error(), request));
      }
      return described;
    }
    Map<String, ClassicMembership.Assigned> classicMembersById = new HashMap<>();
    group.classicMembers().forEach(it -> classicMembersById.put(it.member().id(), it));
    for (Member member : membersOf(group)) {
      var describedMember =
          new DescribedGroupMember()
              .setMemberId(member.memberId())
              .setGroupInstanceId(member.instanceId())
              .setClientId(member.clientId())
              .setClientHost(member.clientHost());
      ClassicMembership.Assigned classicMember = classicMembersById.get(member.memberId());
      described
          .members()
          .add(
              classicMember == null
                  ? encodeAsClassicAssignment(describedMember, member)
                  : copyClassicAssignment(describedMember, classicMember, group));
    }
    return described
        .setGroupState(kafkaStateNameOf(group.state(), 0))
        .setProtocolType(group.protocolType())
        .setProtocolData(group.protocol());
  }

  /**
   * Fills in a classic member's subscription and assignment, which the coordinator keeps in the
   * clients' own encoding.
   */
  private static DescribedGroupMember copyClassicAssignment(
      DescribedGroupMember described,
      ClassicMembership.Assigned classicMember,
      GroupDescribed group) {
    return described
        .setMemberMetadata(
            classicMember
                .member()
                .metadata(group.protocol())
                .map(ByteBuffer::array)
                .orElse(new byte[0]))
        .setMemberAssignment(classicMember.assignment().array());
  }

  /**
   * Fills in the subscription and assignment of a member that does not use the classic protocol, by
   * encoding its assigned partitions as a classic consumer would.
   */
  private static DescribedGroupMember encodeAsClassicAssignment(
      DescribedGroupMember described, Member member) {
    Map<String, List<Integer>> assigned = new TreeMap<>();
    member
        .assignment()
        .topicPartitions()
        .forEach(it -> assigned.put(it.topicName(), it.partitions()));
    var subscription = new ConsumerProtocolSubscription().setTopics(List.copyOf(assigned.keySet()));
    return described
        .setMemberMetadata(MessageUtil.toVersionPrefixedBytes((short) 0, subscription))
        .setMemberAssignment(ConsumerProtocol.encodeAssignment(assigned).array());
  }

  public CompletableFuture<AbstractResponse> handleConsumerGroupDescribe(
      ConsumerGroupDescribeRequest request, Caller caller) {
    var response = new ConsumerGroupDescribeResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (String groupId : new LinkedHashSet<>(request.data().groupIds())) {
      steps.add(
          () -> coordinator.send(caller, new DescribeGroup(groupId)),
          result -> {
            var group = toConsumerDescription(result, request, caller).setGroupId(groupId);
            if (group.errorCode() == 0 && request.data().includeAuthorizedOperations()) {
              group.setAuthorizedOperations(AuthorizedOperations.ofGroup(broker, caller, groupId));
            }
            response.groups().add(group);
          });
    }
    return steps.runAll(() -> new ConsumerGroupDescribeResponse(response));
  }

  private ConsumerGroupDescribeResponseData.DescribedGroup toConsumerDescription(
      GroupResponse response, ConsumerGroupDescribeRequest request, Caller caller) {
    var described = new ConsumerGroupDescribeResponseData.DescribedGroup();
    if (!(response instanceof GroupDescribed group)) {
      return described
          .setErrorCode(KafkaErrors.codeOf(response.error(), request))
          .setErrorMessage(GroupCoordinatorGateway.errorMessageOf(response));
    }
    if (group.consumerEpoch() == 0) {
      // This error makes the client fall back to DescribeGroups.
      return described
          .setErrorCode(Errors.GROUP_ID_NOT_FOUND.code())
          .setErrorMessage("the group has no members with group.protocol=consumer");
    }
    List<Member> members = membersOf(group);
    if (!members.stream()
        .flatMap(it -> Stream.of(it.assignment(), it.targetAssignment()))
        .flatMap(it -> it.topicPartitions().stream())
        .allMatch(
            it ->
                broker.authorize(
                    caller, RequiredPermission.topic(Operation.DESCRIBE, it.topicName())))) {
      return described
          .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
          .setErrorMessage("the group reads topics that this client may not describe");
    }
    return described
        .setGroupState(kafkaStateNameOf(group.state(), group.consumerEpoch()))
        .setGroupEpoch(group.consumerEpoch())
        .setAssignmentEpoch(group.consumerEpoch())
        .setAssignorName(group.protocol())
        .setMembers(members);
  }

  /** Describes all members of a group, whichever protocol they use, sorted by member ID. */
  private List<Member> membersOf(GroupDescribed group) {
    Map<String, Member> membersById = new TreeMap<>();
    for (ListedMember describedMember : group.members()) {
      Assignment assigned = toAssignment(describedMember.partitions());
      membersById.put(
          describedMember.id(),
          new Member()
              .setMemberId(describedMember.id())
              .setMemberType(NATIVE)
              .setClientId("tidemark")
              .setClientHost("-")
              .setAssignment(assigned)
              .setTargetAssignment(assigned));
    }
    for (ClassicMembership.Assigned describedMember : group.classicMembers()) {
      requireMember(membersById, describedMember.member().id())
          .setMemberType(CLASSIC)
          .setInstanceId(ClassicMemberIds.instanceIdOf(describedMember.member().id()))
          .setClientId(describedMember.member().clientId())
          .setClientHost("/" + describedMember.member().host());
    }
    for (DescribedConsumer describedMember : group.consumers()) {
      requireMember(membersById, describedMember.member().id())
          .setMemberType(CONSUMER)
          .setInstanceId(
              describedMember.member().instanceId().isEmpty()
                  ? null
                  : describedMember.member().instanceId())
          .setClientId(describedMember.member().clientId())
          .setClientHost("/" + describedMember.member().host())
          .setRackId(
              describedMember.member().rack().isEmpty() ? null : describedMember.member().rack())
          .setMemberEpoch(describedMember.epoch())
          .setSubscribedTopicNames(describedMember.member().topics())
          .setSubscribedTopicRegex(describedMember.member().pattern())
          .setTargetAssignment(toAssignment(describedMember.target()));
    }
    return List.copyOf(membersById.values());
  }

  private static Member requireMember(Map<String, Member> membersById, String memberId) {
    Member member = membersById.get(memberId);
    if (member == null) {
      throw new IllegalStateException(
          "the coordinator has described member '%s' without listing it".formatted(memberId));
    }
    return member;
  }

  /** Converts partitions to Kafka's assignment, omitting those of deleted topics. */
  private Assignment toAssignment(List<PartitionId> partitions) {
    List<TopicPartitions> topics = new ArrayList<>();
    for (var entry : TopicResolver.partitionIndexesByTopic(partitions).entrySet()) {
      TopicImage topic = broker.image().topicsById().get(entry.getKey());
      if (topic != null) {
        topics.add(
            new TopicPartitions()
                .setTopicId(TopicResolver.kafkaUuidOf(topic))
                .setTopicName(topic.name())
                .setPartitions(entry.getValue()));
      }
    }
    return new Assignment().setTopicPartitions(topics);
  }
}
