package io.tidemark.internal.kafka.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.GroupRequest.ClassicHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.RemoveMember;
import io.tidemark.internal.protocol.group.GroupRequest.ReserveMemberId;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Joined;
import io.tidemark.internal.protocol.group.GroupResponse.Synced;
import io.tidemark.internal.security.Caller;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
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
 * Handles JoinGroup, SyncGroup, Heartbeat and LeaveGroup, the requests of Kafka's classic group
 * rebalance protocol, which consumers, Kafka Connect and Kafka Streams use. It translates them for
 * the group coordinator on this node, and keeps no state of its own.
 */
public final class ClassicMembershipRequests {
  /**
   * How long a JoinGroup or SyncGroup request may wait for the other members before the client is
   * told to retry.
   */
  private static final Duration REBALANCE_TIMEOUT = Duration.ofMinutes(30);

  private final GroupCoordinatorGateway coordinator;

  public ClassicMembershipRequests(BrokerApi broker) {
    this.coordinator = new GroupCoordinatorGateway(broker);
  }

  public void handleJoinGroup(
      JoinGroupRequest request, KafkaClientIdentity client, Consumer<AbstractResponse> respond) {
    JoinGroupRequestData data = request.data();
    boolean isNew = data.memberId().isEmpty();
    String memberId =
        isNew
            ? ClassicMemberIds.newMemberId(client.id(), UUID.randomUUID(), data.groupInstanceId())
            : data.memberId();
    Consumer<GroupResponse> onResult =
        result -> {
          JoinGroupResponseData response;
          if (result.error() == ErrorCode.NONE) {
            response = toJoinResponse(result, request).setMemberId(memberId);
          } else {
            response =
                new JoinGroupResponseData()
                    .setErrorCode(KafkaErrors.codeOf(result.error(), request))
                    .setMemberId(data.memberId());
          }
          respond.accept(new JoinGroupResponse(response, request.version()));
        };
    // A new member first gets its ID and then joins again, so that a retry does not add a second
    // member (KIP-394).
    if (isNew && JoinGroupRequest.requiresKnownMemberId(data, request.version())) {
      coordinator.send(client.caller(), new ReserveMemberId(data.groupId(), memberId), onResult);
      return;
    }
    var member =
        new ClassicMembership(
            memberId,
            client.id(),
            client.caller().host(),
            data.sessionTimeoutMs(),
            // Version 0 of JoinGroup has no rebalance timeout.
            data.rebalanceTimeoutMs() < 0 ? data.sessionTimeoutMs() : data.rebalanceTimeoutMs(),
            data.protocols().stream()
                .map(
                    it -> new ClassicMembership.Protocol(it.name(), ByteBuffer.wrap(it.metadata())))
                .toList());
    coordinator.send(
        client.caller(),
        new JoinGroup(data.groupId(), isNew, data.protocolType(), member),
        REBALANCE_TIMEOUT,
        onResult);
  }

  /**
   * Converts a successful response of the coordinator to a JoinGroup response. If the coordinator
   * has only reserved a member ID, MEMBER_ID_REQUIRED tells the client to join again with that ID.
   */
  @SuppressWarnings("ByteBufferBackingArray") // The buffer wraps a whole array.
  private static JoinGroupResponseData toJoinResponse(
      GroupResponse result, JoinGroupRequest request) {
    if (!(result instanceof Joined joined)) {
      return new JoinGroupResponseData().setErrorCode(Errors.MEMBER_ID_REQUIRED.code());
    }
    var response =
        new JoinGroupResponseData()
            .setGenerationId(joined.generation())
            .setProtocolType(request.data().protocolType())
            .setProtocolName(joined.protocol());
    if (joined.skipAssignment()
        && !JoinGroupRequest.supportsSkippingAssignment(request.version())) {
      // An older client would compute a new assignment if it learned that it leads the group.
      return response.setLeader(Joined.NO_LEADER);
    }
    for (var member : joined.members().entrySet()) {
      response
          .members()
          .add(
              new JoinGroupResponseMember()
                  .setMemberId(member.getKey())
                  .setGroupInstanceId(ClassicMemberIds.instanceIdOf(member.getKey()))
                  .setMetadata(member.getValue().array()));
    }
    return response.setLeader(joined.leaderId()).setSkipAssignment(joined.skipAssignment());
  }

  public void handleSyncGroup(
      SyncGroupRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    SyncGroupRequestData data = request.data();
    Map<String, ByteBuffer> assignments = new HashMap<>();
    data.assignments()
        .forEach(it -> assignments.put(it.memberId(), ByteBuffer.wrap(it.assignment())));
    coordinator.send(
        caller,
        new SyncGroup(data.groupId(), data.memberId(), data.generationId(), assignments),
        REBALANCE_TIMEOUT,
        result -> {
          var response =
              new SyncGroupResponseData().setErrorCode(KafkaErrors.codeOf(result.error(), request));
          if (result instanceof Synced synced) {
            response
                .setProtocolType(data.protocolType())
                .setProtocolName(data.protocolName())
                .setAssignment(synced.assignment().array());
          }
          respond.accept(new SyncGroupResponse(response));
        });
  }

  public void handleHeartbeat(
      HeartbeatRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    HeartbeatRequestData data = request.data();
    coordinator.send(
        caller,
        new ClassicHeartbeat(data.groupId(), data.memberId(), data.generationId()),
        result ->
            respond.accept(
                new HeartbeatResponse(
                    new HeartbeatResponseData()
                        .setErrorCode(KafkaErrors.codeOf(result.error(), request)))));
  }

  public CompletableFuture<AbstractResponse> handleLeaveGroup(
      LeaveGroupRequest request, Caller caller) {
    List<MemberResponse> memberResponses = new ArrayList<>();
    List<Errors> groupError = new ArrayList<>(List.of(Errors.NONE));
    SequentialRequests steps = new SequentialRequests();
    for (MemberIdentity member : request.members()) {
      String memberId =
          ClassicMemberIds.memberOrInstanceId(member.memberId(), member.groupInstanceId());
      steps.add(
          () -> coordinator.send(caller, new RemoveMember(request.data().groupId(), memberId)),
          result -> {
            switch (result.error()) {
              case NONE, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID ->
                  memberResponses.add(
                      new MemberResponse()
                          .setMemberId(member.memberId())
                          .setGroupInstanceId(member.groupInstanceId())
                          .setErrorCode(KafkaErrors.codeOf(result.error(), request)));
              default ->
                  groupError.set(0, Errors.forCode(KafkaErrors.codeOf(result.error(), request)));
            }
          });
    }
    return steps.runAll(
        () -> new LeaveGroupResponse(memberResponses, groupError.get(0), 0, request.version()));
  }
}
