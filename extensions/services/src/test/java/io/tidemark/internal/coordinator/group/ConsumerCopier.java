package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;
import static io.tidemark.internal.coordinator.group.KafkaGroupSimulation.REBALANCE_MS;
import static io.tidemark.internal.coordinator.group.KafkaGroupSimulation.SESSION_MS;

import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.ConsumerHeartbeat;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.ConsumerAssigned;
import java.util.List;
import java.util.Objects;

/** Kafka's consumer of KIP-848. It sends only what has changed, and all fields after an error. */
final class ConsumerCopier extends SimulatedCopier {
  private int epoch = ConsumerHeartbeat.JOIN;
  private boolean sendsAll = true;
  private boolean hasChanged;
  private boolean isWaiting;
  private long heartbeatAt;
  private long revokeAt;

  ConsumerCopier(KafkaGroupSimulation world, String name, String instanceId) {
    super(world, name, instanceId);
  }

  @Override
  CommitOffsets commitOf(List<CommittedOffset> offsets) {
    return CommitOffsets.ofKafka(GROUP, name, epoch, offsets);
  }

  @Override
  boolean step() {
    if (isLeaving && !isWaiting && drain()) {
      drop(positions.keySet());
      isWaiting = true;
      int last = instanceId == null ? ConsumerHeartbeat.LEAVE : ConsumerHeartbeat.LEAVE_STATIC;
      send(heartbeat(last), REQUEST_TIMEOUT_MS, done -> exit());
    }
    boolean revokes = !revoking.isEmpty() && sim.now >= revokeAt;
    if (revokes && drain()) {
      drop(revoking);
      hasChanged = true;
    }
    if (!isWaiting && (hasChanged || sendsAll || sim.now >= heartbeatAt)) {
      heartbeatAt = sim.now + HEARTBEAT_NANOS;
      isWaiting = true;
      send(heartbeat(epoch), REQUEST_TIMEOUT_MS, this::handleHeartbeatResponse);
      hasChanged = false;
      sendsAll = false;
    }
    return !isLeaving && !revokes;
  }

  private ConsumerHeartbeat heartbeat(int memberEpoch) {
    var member =
        new ConsumerMembership(
            name,
            Objects.requireNonNullElse(instanceId, ""),
            name,
            "host",
            sendsAll ? REBALANCE_MS : -1,
            null,
            sendsAll ? List.of(GroupSimulation.TOPIC) : null,
            null);
    var owned = sendsAll || hasChanged ? List.copyOf(positions.keySet()) : null;
    return new ConsumerHeartbeat(GROUP, member, memberEpoch, owned, SESSION_MS);
  }

  private void handleHeartbeatResponse(GroupResponse response) {
    isWaiting = false;
    if (response instanceof ConsumerAssigned assigned) {
      epoch = assigned.epoch();
      if (assigned.partitions() != null) {
        assigned.partitions().forEach(this::own);
        revoking.addAll(positions.keySet());
        assigned.partitions().forEach(revoking::remove);
        // Some take longer than they may.
        boolean hangs = !world.isCalm && sim.random.nextInt(10) == 0;
        revokeAt = sim.now + sim.random.nextInt(hangs ? 2 * REBALANCE_MS : 300) * MS;
        hasChanged = true;
      }
      return;
    }
    sendsAll = true;
    switch (response.error()) {
      case NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, REQUEST_TIMED_OUT -> {}
      case UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH -> {
        handleExpulsion(response);
        epoch = ConsumerHeartbeat.JOIN;
      }
      case FENCED_INSTANCE_ID -> {
        handleExpulsion(response);
        exit();
      }
      // Its predecessor has not got through to say goodbye.
      case UNRELEASED_INSTANCE_ID -> exit();
      default -> throw new AssertionError(name + " got " + response);
    }
  }
}
