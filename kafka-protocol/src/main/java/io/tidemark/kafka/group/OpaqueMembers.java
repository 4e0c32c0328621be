package io.tidemark.kafka.group;

import io.tidemark.broker.BrokerApi;
import io.tidemark.kafka.common.Client;
import io.tidemark.kafka.common.GroupCalls;
import io.tidemark.kafka.common.KafkaErrors;
import io.tidemark.protocol.ClassicMembership;
import io.tidemark.protocol.GroupRequest.ClassicHeartbeat;
import io.tidemark.protocol.GroupRequest.JoinGroup;
import io.tidemark.protocol.GroupRequest.SyncGroup;
import io.tidemark.protocol.GroupResponse.Joined;
import io.tidemark.protocol.GroupResponse.Synced;
import io.tidemark.protocol.MemberIds;
import io.tidemark.security.Caller;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.SyncGroupResponse;

/**
 * Members that assign their group's work themselves: Kafka Connect, Kafka Streams, Schema Registry.
 * All their state is at the coordinator.
 */
final class OpaqueMembers {
  static final String CONSUMERS = "consumer";

  static final String LEADER = "tidemark";

  /** Kafka Streams is a consumer that assigns under this name. */
  private static final String STREAMS = "stream";

  private static final Duration REBALANCE =
      Duration.ofMillis(ClassicMembership.MAX_REBALANCE_TIMEOUT_MS);

  private final GroupCalls groups;

  OpaqueMembers(BrokerApi broker) {
    this.groups = new GroupCalls(broker);
  }

  static boolean includes(JoinGroupRequestData data) {
    return !data.protocolType().equals(CONSUMERS) || data.protocols().find(STREAMS) != null;
  }

  void join(JoinGroupRequest request, Client client, Consumer<AbstractResponse> answer) {
    JoinGroupRequestData data = request.data();
    boolean isNew = data.memberId().isEmpty();
    String id =
        isNew ? MemberIds.opaque(UUID.randomUUID(), data.groupInstanceId()) : data.memberId();
    var protocols =
        data.protocols().stream()
            .map(it -> new ClassicMembership.Protocol(it.name(), ByteBuffer.wrap(it.metadata())))
            .toList();
    var member =
        new ClassicMembership(
            id,
            client.id(),
            client.caller().host(),
            data.sessionTimeoutMs(),
            data.rebalanceTimeoutMs(),
            protocols);
    groups.ask(
        client.caller(),
        new JoinGroup(data.groupId(), isNew, data.protocolType(), member),
        REBALANCE,
        result -> {
          JoinGroupResponseData response =
              result instanceof Joined joined
                  ? encode(joined, request).setMemberId(id)
                  : new JoinGroupResponseData()
                      .setErrorCode(KafkaErrors.codeOf(result.error()))
                      .setMemberId(data.memberId());
          answer.accept(new JoinGroupResponse(response, request.version()));
        });
  }

  @SuppressWarnings("ByteBufferBackingArray") // The buffer wraps a whole array.
  private static JoinGroupResponseData encode(Joined joined, JoinGroupRequest request) {
    var response =
        new JoinGroupResponseData()
            .setGenerationId(joined.generation())
            .setProtocolType(request.data().protocolType())
            .setProtocolName(joined.protocol());
    if (joined.skipAssignment()
        && !JoinGroupRequest.supportsSkippingAssignment(request.version())) {
      return response.setLeader(LEADER);
    }
    joined
        .members()
        .forEach(
            (id, metadata) ->
                response
                    .members()
                    .add(
                        new JoinGroupResponseMember()
                            .setMemberId(id)
                            .setGroupInstanceId(MemberIds.instanceOf(id))
                            .setMetadata(metadata.array())));
    return response.setLeader(joined.leaderId()).setSkipAssignment(joined.skipAssignment());
  }

  void sync(SyncGroupRequestData data, Caller caller, Consumer<AbstractResponse> answer) {
    Map<String, ByteBuffer> assignments = new HashMap<>();
    data.assignments()
        .forEach(it -> assignments.put(it.memberId(), ByteBuffer.wrap(it.assignment())));
    groups.ask(
        caller,
        new SyncGroup(data.groupId(), data.memberId(), data.generationId(), assignments),
        REBALANCE,
        result -> {
          var response =
              new SyncGroupResponseData().setErrorCode(KafkaErrors.codeOf(result.error()));
          if (result instanceof Synced synced) {
            response
                .setProtocolType(data.protocolType())
                .setProtocolName(data.protocolName())
                .setAssignment(synced.assignment().array());
          }
          answer.accept(new SyncGroupResponse(response));
        });
  }

  void heartbeat(HeartbeatRequestData data, Caller caller, Consumer<Errors> answer) {
    groups.ask(
        caller,
        new ClassicHeartbeat(data.groupId(), data.memberId(), data.generationId()),
        result -> answer.accept(Errors.forCode(KafkaErrors.codeOf(result.error()))));
  }
}
