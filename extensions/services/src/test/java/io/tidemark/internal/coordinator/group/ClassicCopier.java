package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.KafkaGroupSimulation.REBALANCE_MS;
import static io.tidemark.internal.coordinator.group.KafkaGroupSimulation.SESSION_MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerProtocol;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.ClassicHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.RemoveMember;
import io.tidemark.internal.protocol.group.GroupRequest.ReserveMemberId;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Joined;
import io.tidemark.internal.protocol.group.GroupResponse.Synced;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/** Kafka's classic consumer. An eager one revokes all its partitions before it joins (KIP-429). */
final class ClassicCopier extends SimulatedCopier {
  private static final String TOPIC = GroupSimulation.TOPIC;

  private final boolean isCooperative;
  private String id = "";
  private int generation = -1;
  private boolean leads;
  private boolean mustJoin = true;
  private boolean isWaiting;
  private long heartbeatAt;

  ClassicCopier(KafkaGroupSimulation world, String name, String instance, boolean isCooperative) {
    super(world, name, instance);
    this.isCooperative = isCooperative;
  }

  /** The metadata of a consumer of the simulated topic. */
  static ByteBuffer subscription(Collection<PartitionId> owned) {
    byte[] topic = TOPIC.getBytes(StandardCharsets.UTF_8);
    ByteBuffer out = ByteBuffer.allocate(100).putShort((short) 1);
    out.putInt(1).putShort((short) topic.length).put(topic).putInt(-1);
    out.putInt(1).putShort((short) topic.length).put(topic).putInt(owned.size());
    owned.forEach(it -> out.putInt(it.partition()));
    return out.flip();
  }

  @Override
  CommitOffsets commitOf(List<CommittedOffset> offsets) {
    return CommitOffsets.ofKafka(GROUP, id, generation, offsets);
  }

  @Override
  boolean step() {
    mustJoin |= leads && world.assignedPartitions != sim.partitions;
    if (isWaiting) {
      return !mustJoin && !isLeaving;
    }
    if (!mustJoin && !isLeaving) {
      if (sim.now >= heartbeatAt) {
        heartbeatAt = sim.now + HEARTBEAT_NANOS;
        sendGroupRequest(
            new ClassicHeartbeat(GROUP, id, generation), REQUEST_TIMEOUT_MS, done -> {});
      }
      return true;
    }
    if (drain()) {
      drop(isCooperative && !isLeaving ? revoking : positions.keySet());
      if (!isLeaving) {
        join();
      } else if (instanceId != null) {
        exit();
      } else {
        isWaiting = true;
        send(new RemoveMember(GROUP, id), REQUEST_TIMEOUT_MS, done -> exit());
      }
    }
    return false;
  }

  private void sendGroupRequest(
      GroupRequest request, int timeoutMs, Consumer<GroupResponse> success) {
    isWaiting = true;
    send(
        request,
        timeoutMs,
        response -> {
          isWaiting = false;
          if (response.error() == ErrorCode.NONE) {
            success.accept(response);
          } else if (!response.error().isRetriable()) {
            handleRejection(response);
          }
        });
  }

  private void handleRejection(GroupResponse response) {
    mustJoin = true;
    switch (response.error()) {
      case REBALANCE_IN_PROGRESS -> {}
      case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> {
        if (generation >= 0) {
          handleExpulsion(response);
        }
        generation = -1;
        id = response.error() == ErrorCode.UNKNOWN_MEMBER_ID ? "" : id;
      }
      case FENCED_INSTANCE_ID -> {
        // Its predecessor of the other protocol may not have got through to say goodbye.
        if (generation >= 0) {
          handleExpulsion(response);
        }
        exit();
      }
      default -> throw new AssertionError(name + " got " + response);
    }
  }

  private void join() {
    String requestedId =
        id.isEmpty()
            ? ClassicMemberIds.newMemberId(name, new UUID(0, sim.random.nextLong()), instanceId)
            : id;
    if (id.isEmpty() && instanceId == null) {
      sendGroupRequest(
          new ReserveMemberId(GROUP, requestedId), REQUEST_TIMEOUT_MS, done -> id = requestedId);
      return;
    }
    var protocol = new ClassicMembership.Protocol("modulo", subscription(positions.keySet()));
    var member =
        new ClassicMembership(
            requestedId, name, "host", SESSION_MS, REBALANCE_MS, List.of(protocol));
    sendGroupRequest(
        new JoinGroup(GROUP, id.isEmpty(), ConsumerProtocol.TYPE, member),
        REBALANCE_MS + REQUEST_TIMEOUT_MS,
        response -> {
          Joined joined = (Joined) response;
          id = requestedId;
          generation = joined.generation();
          leads = joined.leaderId().equals(id);
          sendGroupRequest(
              new SyncGroup(
                  GROUP,
                  id,
                  generation,
                  leads && !joined.skipAssignment() ? assign(joined) : Map.of()),
              REBALANCE_MS + REQUEST_TIMEOUT_MS,
              synced -> applyAssignment((Synced) synced));
        });
  }

  /** A partition that another member still owns is assigned in the next generation. */
  private Map<String, ByteBuffer> assign(Joined joined) {
    Map<String, List<Integer>> owned = new HashMap<>();
    joined
        .members()
        .forEach(
            (member, metadata) ->
                owned.put(
                    member,
                    ConsumerProtocol.decodeSubscription(metadata)
                        .orElseThrow()
                        .owned()
                        .get(TOPIC)));
    List<String> members = owned.keySet().stream().sorted().toList();
    Map<String, ByteBuffer> all = new HashMap<>();
    for (int i = 0; i < members.size(); i++) {
      List<Integer> numbers = new ArrayList<>();
      for (int each = i; each < sim.partitions; each += members.size()) {
        int number = each;
        if (owned.get(members.get(i)).contains(number)
            || owned.values().stream().noneMatch(it -> it.contains(number))) {
          numbers.add(number);
        }
      }
      all.put(members.get(i), ConsumerProtocol.encodeAssignment(Map.of(TOPIC, numbers)));
    }
    world.assignedPartitions = sim.partitions;
    return all;
  }

  private void applyAssignment(Synced synced) {
    List<PartitionId> assigned =
        ConsumerProtocol.decodeAssignment(synced.assignment())
            .getOrDefault(TOPIC, List.of())
            .stream()
            .map(it -> new PartitionId(GroupSimulation.TOPIC_ID, it))
            .toList();
    assigned.forEach(this::own);
    positions.keySet().stream().filter(it -> !assigned.contains(it)).forEach(revoking::add);
    mustJoin = !revoking.isEmpty();
  }
}
