package io.tidemark.kafka.group;

import io.tidemark.broker.BrokerApi;
import io.tidemark.common.ErrorCode;
import io.tidemark.kafka.common.Client;
import io.tidemark.kafka.common.Countdown;
import io.tidemark.kafka.common.GroupCalls;
import io.tidemark.kafka.common.KafkaErrors;
import io.tidemark.kafka.common.Topics;
import io.tidemark.protocol.GroupRequest.Leave;
import io.tidemark.protocol.GroupRequests;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.Assigned;
import io.tidemark.protocol.MemberIds;
import io.tidemark.security.Caller;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.requests.SyncGroupResponse;

/**
 * Consumers join and leave groups by Kafka's classic protocol. There, one member assigns the
 * partitions for all. Here each member learns that another one does, which does not exist, and gets
 * the coordinator's assignment. Members that must assign themselves are passed to {@link
 * OpaqueMembers}.
 */
public final class MembershipRequests {

  /** The longest wait for partitions that other members have to release first. */
  private static final long SETTLE_NANOS = 2_000_000_000L;

  private static final Duration PAUSE = Duration.ofMillis(100);

  private final GroupCalls groups;
  private final BrokerApi broker;
  private final Members members;
  private final OpaqueMembers opaque;

  public MembershipRequests(BrokerApi broker, Members members) {
    this.broker = broker;
    this.members = members;
    this.opaque = new OpaqueMembers(broker);
    this.groups = new GroupCalls(broker);
  }

  public void join(JoinGroupRequest request, Client client, Consumer<AbstractResponse> answer) {
    if (OpaqueMembers.includes(request.data())) {
      opaque.join(request, client, answer);
      return;
    }
    Caller caller = client.caller();
    JoinGroupRequestData data = request.data();
    String id = data.memberId().isEmpty() ? "consumer-" + UUID.randomUUID() : data.memberId();
    Consumer<JoinGroupResponseData> reply =
        response ->
            answer.accept(new JoinGroupResponse(response.setMemberId(id), request.version()));
    Errors refusal = refusal(request);
    if (refusal != Errors.NONE) {
      reply.accept(failedToJoin(refusal));
      return;
    }
    JoinGroupRequestProtocol protocol = data.protocols().iterator().next();
    Subscription subscription;
    try {
      subscription = Subscription.read(protocol.metadata(), new Topics(broker.image()));
    } catch (RuntimeException e) {
      reply.accept(failedToJoin(Errors.INCONSISTENT_GROUP_PROTOCOL));
      return;
    }
    GroupMember member =
        new GroupMember(
            data.groupId(),
            Members.idOf(data.groupInstanceId(), id),
            id,
            data.sessionTimeoutMs(),
            subscription);
    member.client = client;
    // The first answer has the new assignment. The second request releases all other partitions.
    groups.ask(
        caller,
        member.join(),
        joined -> {
          if (joined instanceof Assigned assigned) {
            member.take(assigned);
            groups.ask(
                caller,
                member.heartbeat(),
                afterRevocation -> joined(member, protocol.name(), afterRevocation, reply));
          } else {
            reply.accept(failedToJoin(Errors.forCode(KafkaErrors.codeOf(joined.error()))));
          }
        });
  }

  private Errors refusal(JoinGroupRequest request) {
    JoinGroupRequestData data = request.data();
    if (data.protocols().isEmpty()) {
      return Errors.INCONSISTENT_GROUP_PROTOCOL;
    }
    if (data.sessionTimeoutMs() < GroupRequests.MIN_SESSION_TIMEOUT_MS
        || data.sessionTimeoutMs() > GroupRequests.MAX_SESSION_TIMEOUT_MS) {
      return Errors.INVALID_SESSION_TIMEOUT;
    }
    if (data.memberId().isEmpty()) {
      // A client that never gets the answer then leaves no member behind.
      return JoinGroupRequest.requiresKnownMemberId(data, request.version())
          ? Errors.MEMBER_ID_REQUIRED
          : Errors.NONE;
    }
    Errors known = members.refusal(data.groupId(), data.groupInstanceId(), data.memberId());
    return known == Errors.FENCED_INSTANCE_ID ? known : Errors.NONE;
  }

  private void joined(
      GroupMember member,
      String protocol,
      GroupResponse answer,
      Consumer<JoinGroupResponseData> reply) {
    if (!(answer instanceof Assigned assigned)) {
      reply.accept(failedToJoin(Errors.forCode(KafkaErrors.codeOf(answer.error()))));
      return;
    }
    member.take(assigned);
    int generation = member.reportGeneration();
    members.add(member);
    reply.accept(
        new JoinGroupResponseData()
            .setGenerationId(generation)
            .setProtocolType(OpaqueMembers.CONSUMERS)
            .setProtocolName(protocol)
            .setLeader(OpaqueMembers.LEADER));
  }

  private static JoinGroupResponseData failedToJoin(Errors error) {
    return new JoinGroupResponseData().setErrorCode(error.code()).setGenerationId(-1);
  }

  public void sync(SyncGroupRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    SyncGroupRequestData data = request.data();
    if (MemberIds.isOpaque(data.memberId())) {
      opaque.sync(data, caller, answer);
      return;
    }
    GroupMember member =
        members.find(data.groupId(), data.groupInstanceId(), data.memberId(), data.generationId());
    if (member == null) {
      answer.accept(sync(members.refusal(data.groupId(), data.groupInstanceId(), data.memberId())));
    } else {
      settle(request, member, caller, System.nanoTime() + SETTLE_NANOS, answer);
    }
  }

  private void settle(
      SyncGroupRequest request,
      GroupMember member,
      Caller caller,
      long deadline,
      Consumer<AbstractResponse> answer) {
    groups.ask(
        caller,
        member.heartbeat(),
        response -> {
          if (!(response instanceof Assigned assigned)) {
            answer.accept(sync(Errors.forCode(KafkaErrors.codeOf(response.error()))));
            return;
          }
          member.take(assigned);
          boolean isLate = System.nanoTime() - deadline >= 0;
          if (assigned.settled() || member.hasToRevoke() || isLate) {
            answer.accept(
                new SyncGroupResponse(
                    new SyncGroupResponseData()
                        .setProtocolType(OpaqueMembers.CONSUMERS)
                        .setProtocolName(request.data().protocolName())
                        .setAssignment(Subscription.encode(member.assigned()))));
          } else {
            groups.after(PAUSE, () -> settle(request, member, caller, deadline, answer));
          }
        });
  }

  private static SyncGroupResponse sync(Errors error) {
    return new SyncGroupResponse(new SyncGroupResponseData().setErrorCode(error.code()));
  }

  public void heartbeat(
      HeartbeatRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    HeartbeatRequestData data = request.data();
    Consumer<Errors> reply =
        error ->
            answer.accept(
                new HeartbeatResponse(new HeartbeatResponseData().setErrorCode(error.code())));
    if (MemberIds.isOpaque(data.memberId())) {
      opaque.heartbeat(data, caller, reply);
      return;
    }
    GroupMember member =
        members.find(data.groupId(), data.groupInstanceId(), data.memberId(), data.generationId());
    if (member == null) {
      // Perhaps the coordinator was elsewhere before: it joins again, under the same id.
      reply.accept(members.refusal(data.groupId(), data.groupInstanceId(), data.memberId()));
      return;
    }
    groups.ask(
        caller,
        member.heartbeat(),
        response -> {
          if (response instanceof Assigned assigned) {
            reply.accept(
                member.applyAssignment(assigned) ? Errors.REBALANCE_IN_PROGRESS : Errors.NONE);
          } else {
            reply.accept(Errors.forCode(KafkaErrors.codeOf(response.error())));
          }
        });
  }

  public void leave(LeaveGroupRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    List<MemberIdentity> leaving = request.members();
    List<MemberResponse> left =
        leaving.stream()
            .map(
                it ->
                    new MemberResponse()
                        .setMemberId(it.memberId())
                        .setGroupInstanceId(it.groupInstanceId()))
            .toList();
    Countdown answers =
        new Countdown(
            leaving.size(),
            () -> answer.accept(new LeaveGroupResponse(left, Errors.NONE, 0, request.version())));
    String groupId = request.data().groupId();
    for (int i = 0; i < leaving.size(); i++) {
      String memberId = Members.idOf(leaving.get(i).groupInstanceId(), leaving.get(i).memberId());
      MemberResponse response = left.get(i);
      if (groups.mayRead(caller, groupId)) {
        members.remove(groupId, memberId);
      }
      groups.ask(
          caller,
          new Leave(groupId, memberId),
          done -> {
            if (done.error() != ErrorCode.NONE) {
              response.setErrorCode(KafkaErrors.codeOf(done.error()));
            }
            answers.answered();
          });
    }
  }
}
