package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.KafkaGroupSimulation.SESSION_MS;

import io.tidemark.client.internal.core.consumer.GroupMemberCore;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect;
import io.tidemark.client.internal.core.consumer.GroupMemberSettings;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.util.List;

/** A native member among Kafka's consumers. It always copies in transactions. */
final class NativeCopier extends SimulatedCopier {
  private final GroupMemberCore core;

  NativeCopier(KafkaGroupSimulation world, String name) {
    super(world, name, null);
    core =
        GroupMemberCore.transactional(
            new GroupMemberSettings(
                GROUP,
                name,
                List.of(GroupSimulation.TOPIC),
                /* heartbeatIntervalMs= */ 500,
                SESSION_MS,
                /* drainTimeoutMs= */ 60_000,
                /* commitTimeoutMs= */ 60_000));
  }

  @Override
  boolean usesTransactions() {
    return true;
  }

  @Override
  CommitOffsets commitOf(List<CommittedOffset> offsets) {
    return core.membership().withOffsets(offsets);
  }

  @Override
  boolean step() {
    execute(isLeaving ? core.leave(sim.now) : core.handleTimePassed(sim.now));
    if (!isInTransaction()) {
      for (PartitionId partition : List.copyOf(revoking)) {
        drop(List.of(partition));
        execute(core.handlePartitionStopped(partition, null, sim.now));
      }
    }
    return !isGone();
  }

  private void execute(List<GroupMemberEffect> effects) {
    effects.forEach(this::execute);
  }

  private void execute(GroupMemberEffect effect) {
    if (effect instanceof GroupMemberEffect.FindCoordinator) {
      int leader = sim.leader;
      int epoch = sim.epoch;
      sim.send(() -> whenAwake(() -> execute(core.handleCoordinatorFound(leader, epoch, sim.now))));
    } else if (effect instanceof GroupMemberEffect.Send send) {
      sim.sendRequest(
          send.broker(),
          send.request(),
          response ->
              whenAwake(() -> execute(core.handleResponse(send.requestId(), response, sim.now))));
    } else if (effect instanceof GroupMemberEffect.Start start) {
      positions.put(start.partition().partition(), Math.max(0, start.partition().offset()));
    } else if (effect instanceof GroupMemberEffect.Revoke revoke) {
      revoking.add(revoke.partition());
    } else if (effect instanceof GroupMemberEffect.Rejected rejected && !isLeaving) {
      // The last heartbeat of a leaving member may arrive after its goodbye.
      handleExpulsion(new Failed(rejected.error(), rejected.toString()));
    } else if (effect instanceof GroupMemberEffect.Left) {
      exit();
    }
  }
}
