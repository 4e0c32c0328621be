package io.tidemark.kafka.group;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.kafka.common.Client;
import io.tidemark.kafka.common.GroupCalls;
import io.tidemark.kafka.common.KafkaErrors;
import io.tidemark.kafka.common.Steps;
import io.tidemark.kafka.common.Topics;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.ClassicMembership;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupRequest.DeleteGroup;
import io.tidemark.protocol.GroupRequest.DeleteOffsets;
import io.tidemark.protocol.GroupRequest.DescribeGroup;
import io.tidemark.protocol.GroupRequest.ListGroups;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.GroupResponse.GroupDescribed;
import io.tidemark.protocol.GroupResponse.GroupsListed;
import io.tidemark.protocol.GroupResponse.ListedGroup;
import io.tidemark.protocol.GroupResponse.ListedMember;
import io.tidemark.protocol.MemberIds;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import io.tidemark.security.Caller;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteGroupsResponse;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetDeleteResponse;

/** Lists, describes and deletes groups. Kafka's tools see all of them as classic groups. */
public final class GroupAdminRequests {
  private static final String TYPE = "classic";

  /** Before this version, an unknown group is no error (KIP-1043). */
  private static final int NOT_FOUND_VERSION = 6;

  private final int brokerId;
  private final BrokerApi broker;
  private final Members members;
  private final GroupCalls groups;

  public GroupAdminRequests(int brokerId, BrokerApi broker, Members members) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.members = members;
    this.groups = new GroupCalls(broker);
  }

  private CompletableFuture<GroupResponse> ask(Caller caller, GroupRequest request) {
    CompletableFuture<GroupResponse> answer = new CompletableFuture<>();
    groups.ask(caller, request, answer::complete);
    return answer;
  }

  /** Lists the groups of this broker's coordinators; clients ask each broker. */
  public CompletableFuture<AbstractResponse> list(ListGroupsRequest request, Caller caller) {
    var response = new ListGroupsResponseData();
    boolean seesAll = broker.allows(caller, Access.cluster(Operation.DESCRIBE));
    Consumer<ListedGroup> found =
        group -> {
          String state = nameOf(group.state());
          if (matches(request.data().statesFilter(), state)
              && matches(request.data().typesFilter(), TYPE)
              && (seesAll || broker.allows(caller, Access.group(Operation.DESCRIBE, group.id())))) {
            response
                .groups()
                .add(
                    new ListGroupsResponseData.ListedGroup()
                        .setGroupId(group.id())
                        .setProtocolType(group.protocolType())
                        .setGroupState(state)
                        .setGroupType(TYPE));
          }
        };
    Steps steps = new Steps();
    MetadataImage image = broker.image();
    for (PartitionId partition : image.partitionsOf(TopicName.GROUPS)) {
      if (image.partition(partition).leader() == brokerId) {
        steps.add(
            () -> list(partition.partition(), "", found),
            isComplete -> {
              if (!isComplete) {
                response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code());
              }
            });
      }
    }
    return steps.then(() -> new ListGroupsResponse(response));
  }

  private CompletableFuture<Boolean> list(
      int partition, String after, Consumer<ListedGroup> found) {
    return ask(Caller.APPLICATION, new ListGroups(partition, after))
        .thenCompose(
            response -> {
              if (!(response instanceof GroupsListed page)) {
                return CompletableFuture.completedFuture(false);
              }
              page.groups().forEach(found);
              return page.more()
                  ? list(partition, page.groups().get(page.groups().size() - 1).id(), found)
                  : CompletableFuture.completedFuture(true);
            });
  }

  private static boolean matches(List<String> filter, String value) {
    return filter.isEmpty() || filter.stream().anyMatch(value::equalsIgnoreCase);
  }

  private static String nameOf(GroupState state) {
    return org.apache.kafka.common.GroupState.valueOf(state.name()).toString();
  }

  public CompletableFuture<AbstractResponse> describe(
      DescribeGroupsRequest request, Caller caller) {
    var response = new DescribeGroupsResponseData();
    Steps steps = new Steps();
    for (String id : new LinkedHashSet<>(request.data().groups())) {
      steps.add(
          () -> ask(caller, new DescribeGroup(id)),
          found -> response.groups().add(describe(id, found, request.version())));
    }
    return steps.then(() -> new DescribeGroupsResponse(response));
  }

  private DescribedGroup describe(String id, GroupResponse response, short version) {
    DescribedGroup described = new DescribedGroup().setGroupId(id).setGroupState("Dead");
    if (!(response instanceof GroupDescribed group)) {
      boolean isError =
          version >= NOT_FOUND_VERSION || response.error() != ErrorCode.GROUP_ID_NOT_FOUND;
      return isError ? described.setErrorCode(KafkaErrors.codeOf(response.error())) : described;
    }
    group.members().forEach(it -> described.members().add(describe(id, it)));
    group.classicMembers().forEach(it -> described.members().add(describe(it, group.protocol())));
    return described
        .setGroupState(nameOf(group.state()))
        .setProtocolType(group.protocolType())
        .setProtocolData(group.protocol());
  }

  private static DescribedGroupMember describe(
      ClassicMembership.Assigned assigned, String protocol) {
    ClassicMembership member = assigned.member();
    return named(member.id())
        .setClientId(member.clientId())
        .setClientHost("/" + member.host())
        .setMemberMetadata(member.metadata(protocol).map(ByteBuffer::array).orElse(new byte[0]))
        .setMemberAssignment(assigned.assignment().array());
  }

  private DescribedGroupMember describe(String groupId, ListedMember member) {
    Map<UUID, Topic> topics = broker.image().topicsById();
    List<AssignedPartition> held =
        member.partitions().stream()
            .filter(it -> topics.containsKey(it.topicId()))
            .map(it -> new AssignedPartition(it, topics.get(it.topicId()).name(), -1, -1))
            .toList();
    var subscription =
        new ConsumerProtocolSubscription()
            .setTopics(held.stream().map(AssignedPartition::topic).distinct().toList());
    Optional<Client> client = members.clientOf(groupId, member.id());
    return named(member.id())
        .setClientId(client.map(Client::id).orElse("tidemark"))
        .setClientHost(client.map(it -> "/" + it.caller().host()).orElse("-"))
        .setMemberMetadata(MessageUtil.toVersionPrefixedBytes((short) 0, subscription))
        .setMemberAssignment(Subscription.encode(held));
  }

  private static DescribedGroupMember named(String id) {
    return new DescribedGroupMember().setMemberId(id).setGroupInstanceId(MemberIds.instanceOf(id));
  }

  public CompletableFuture<AbstractResponse> delete(DeleteGroupsRequest request, Caller caller) {
    var response = new DeleteGroupsResponseData();
    Steps steps = new Steps();
    for (String id : new LinkedHashSet<>(request.data().groupsNames())) {
      steps.add(
          () -> ask(caller, new DeleteGroup(id)),
          done ->
              response
                  .results()
                  .add(
                      new DeletableGroupResult()
                          .setGroupId(id)
                          .setErrorCode(KafkaErrors.codeOf(done.error()))));
    }
    return steps.then(() -> new DeleteGroupsResponse(response));
  }

  public CompletableFuture<AbstractResponse> deleteOffsets(
      OffsetDeleteRequest request, Caller caller) {
    var response = new OffsetDeleteResponseData();
    Steps steps = new Steps();
    Topics topics = new Topics(broker.image());
    for (OffsetDeleteRequestTopic topic : request.data().topics()) {
      var answered = new OffsetDeleteResponseTopic().setName(topic.name());
      response.topics().add(answered);
      Map<PartitionId, OffsetDeleteResponsePartition> known = new HashMap<>();
      for (OffsetDeleteRequestPartition each : topic.partitions()) {
        var partition =
            new OffsetDeleteResponsePartition()
                .setPartitionIndex(each.partitionIndex())
                .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        answered.partitions().add(partition);
        Optional.ofNullable(topics.partition(topic.name(), Uuid.ZERO_UUID, each.partitionIndex()))
            .ifPresent(id -> known.put(id, partition));
      }
      steps.add(
          () ->
              ask(caller, new DeleteOffsets(request.data().groupId(), List.copyOf(known.keySet()))),
          done -> {
            switch (done.error()) {
              case NONE, GROUP_SUBSCRIBED_TO_TOPIC, TOPIC_AUTHORIZATION_FAILED ->
                  known.values().forEach(it -> it.setErrorCode(done.error().code()));
              default -> response.setErrorCode(KafkaErrors.codeOf(done.error()));
            }
          });
    }
    return steps.then(() -> new OffsetDeleteResponse(response));
  }
}
