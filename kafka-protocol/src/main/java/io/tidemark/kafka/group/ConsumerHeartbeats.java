package io.tidemark.kafka.group;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.ErrorCode;
import io.tidemark.kafka.common.Client;
import io.tidemark.kafka.common.GroupCalls;
import io.tidemark.kafka.common.KafkaErrors;
import io.tidemark.kafka.common.Topics;
import io.tidemark.protocol.GroupRequest.Leave;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.Assigned;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.PartitionId;
import io.tidemark.security.Caller;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;

/**
 * Consumers with {@code group.protocol=consumer} (KIP-848). Their protocol and Tidemark's are of
 * the same kind: the coordinator assigns, and members report what they read.
 */
public final class ConsumerHeartbeats {
  /** In this protocol the brokers decide both, with these defaults in Kafka. */
  private static final int SESSION_TIMEOUT_MS = 45_000;

  private static final int HEARTBEAT_INTERVAL_MS = 5_000;

  /** For ever: Tidemark's versions of the assignment do what epochs are for. */
  private static final int MEMBER_EPOCH = 1;

  /** While partitions are on their way from one member to another. */
  private static final int SETTLING_INTERVAL_MS = 500;

  private final BrokerApi broker;
  private final GroupCalls groups;
  private final Members members;

  public ConsumerHeartbeats(BrokerApi broker, Members members) {
    this.broker = broker;
    this.groups = new GroupCalls(broker);
    this.members = members;
  }

  public void answer(
      ConsumerGroupHeartbeatRequest request, Client client, Consumer<AbstractResponse> answer) {
    Caller caller = client.caller();
    ConsumerGroupHeartbeatRequestData data = request.data();
    Consumer<ConsumerGroupHeartbeatResponseData> reply =
        response -> answer.accept(new ConsumerGroupHeartbeatResponse(response));
    String instance =
        data.instanceId() != null
            ? data.instanceId()
            : members.instanceOf(data.groupId(), data.memberId());
    if (!groups.mayRead(caller, data.groupId())) {
      reply.accept(failed(Errors.GROUP_AUTHORIZATION_FAILED, null));

    } else if (data.memberEpoch() != 0
        && members.refusal(data.groupId(), instance, data.memberId())
            == Errors.FENCED_INSTANCE_ID) {
      reply.accept(
          failed(Errors.FENCED_INSTANCE_ID, "another consumer has this group.instance.id"));
    } else if (data.memberEpoch()
        == ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
      // Its partitions wait for it until its session ends.
      reply.accept(left(data, ErrorCode.NONE));
    } else if (data.memberEpoch() < 0) {
      String id = Members.idOf(instance, data.memberId());
      members.remove(data.groupId(), id);
      groups.ask(
          caller, new Leave(data.groupId(), id), done -> reply.accept(left(data, done.error())));
    } else if (data.memberEpoch() == 0) {
      String id = data.memberId().isEmpty() ? UUID.randomUUID().toString() : data.memberId();
      Subscription nothing = new Subscription(List.of(), Set.of());
      GroupMember member =
          new GroupMember(
              data.groupId(), Members.idOf(instance, id), id, SESSION_TIMEOUT_MS, nothing);
      subscribe(member, data, caller);
      member.client = client;
      member.reportGeneration(MEMBER_EPOCH);
      groups.ask(
          caller,
          member.join(),
          joined -> {
            if (joined instanceof Assigned) {
              members.add(member);
            }
            reply.accept(toResponse(member, joined));
          });
    } else {
      GroupMember member =
          members.find(data.groupId(), instance, data.memberId(), data.memberEpoch());
      if (member == null) {
        // Perhaps the coordinator was elsewhere before: it joins again, under the same id.
        reply.accept(
            failed(Errors.FENCED_MEMBER_EPOCH, "the member is not known here; join again"));
        return;
      }
      subscribe(member, data, caller);
      // A client names all of it when an answer may have been lost.
      boolean isWhole = data.subscribedTopicNames() != null && data.topicPartitions() != null;
      groups.ask(
          caller,
          isWhole ? member.askAgain() : member.heartbeat(),
          groupResponse -> reply.accept(toResponse(member, groupResponse)));
    }
  }

  private static ConsumerGroupHeartbeatResponseData left(
      ConsumerGroupHeartbeatRequestData data, ErrorCode error) {
    return new ConsumerGroupHeartbeatResponseData()
        .setErrorCode(KafkaErrors.codeOf(error))
        .setMemberId(data.memberId())
        .setMemberEpoch(data.memberEpoch());
  }

  /** A field that is null has not changed. */
  private void subscribe(
      GroupMember member, ConsumerGroupHeartbeatRequestData data, Caller caller) {
    member.choice = member.choice.after(data);
    member.subscribe(
        new Subscription(
            member.choice.topics(broker, caller),
            data.topicPartitions() == null ? member.subscription().owned() : owned(data)));
  }

  private Set<PartitionId> owned(ConsumerGroupHeartbeatRequestData data) {
    Topics known = new Topics(broker.image());
    Set<PartitionId> owned = new HashSet<>();
    for (ConsumerGroupHeartbeatRequestData.TopicPartitions topic : data.topicPartitions()) {
      for (int partition : topic.partitions()) {
        PartitionId id = known.partition(null, topic.topicId(), partition);
        if (id != null) {
          owned.add(id);
        }
      }
    }
    return owned;
  }

  private static ConsumerGroupHeartbeatResponseData toResponse(
      GroupMember member, GroupResponse answer) {
    if (!(answer instanceof Assigned assigned)) {
      String message = answer instanceof GroupResponse.Failed failure ? failure.message() : null;
      return failed(Errors.forCode(KafkaErrors.codeOf(answer.error())), message);
    }
    boolean isNew = member.take(assigned);
    return new ConsumerGroupHeartbeatResponseData()
        .setMemberId(member.consumersId)
        .setMemberEpoch(MEMBER_EPOCH)
        .setHeartbeatIntervalMs(
            assigned.settled() && !member.hasToRevoke()
                ? HEARTBEAT_INTERVAL_MS
                : SETTLING_INTERVAL_MS)
        .setAssignment(isNew ? encode(member.assigned()) : null);
  }

  private static Assignment encode(List<AssignedPartition> partitions) {
    Map<UUID, TopicPartitions> topics = new HashMap<>();
    for (AssignedPartition each : partitions) {
      UUID id = each.partition().topicId();
      topics
          .computeIfAbsent(id, topic -> new TopicPartitions().setTopicId(Topics.idOf(id)))
          .partitions()
          .add(each.partition().partition());
    }
    return new Assignment().setTopicPartitions(List.copyOf(topics.values()));
  }

  private static ConsumerGroupHeartbeatResponseData failed(Errors error, String message) {
    return new ConsumerGroupHeartbeatResponseData()
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }
}
