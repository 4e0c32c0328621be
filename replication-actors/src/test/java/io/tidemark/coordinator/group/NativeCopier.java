package io.tidemark.coordinator.group;

import static io.tidemark.coordinator.group.KafkaGroupSimulation.SESSION_MS;

import io.tidemark.client.core.GroupMember;
import io.tidemark.client.core.MemberEffect;
import io.tidemark.client.core.MemberSettings;
import io.tidemark.protocol.CommittedOffset;
import io.tidemark.protocol.GroupRequest.CommitOffsets;
import io.tidemark.protocol.GroupResponse.Failed;
import io.tidemark.protocol.PartitionId;
import java.util.List;

/** A native member among Kafka's consumers. It always copies in transactions. */
final class NativeCopier extends SimulatedCopier {
  private final GroupMember core;

  NativeCopier(KafkaGroupSimulation world, String name) {
    super(world, name, null);
    core =
        GroupMember.transactional(
            new MemberSettings(
                GROUP, name, List.of(GroupSimulation.TOPIC), 500, SESSION_MS, 60_000, 60_000));
  }

  @Override
  boolean usesTransactions() {
    return true;
  }

  @Override
  CommitOffsets commitOf(List<CommittedOffset> offsets) {
    return core.membership().with(offsets);
  }

  @Override
  boolean step() {
    perform(isLeaving ? core.leave(sim.now) : core.timePassed(sim.now));
    if (!isInTransaction()) {
      for (PartitionId partition : List.copyOf(revoking)) {
        drop(List.of(partition));
        perform(core.stopped(partition, null, sim.now));
      }
    }
    return !isGone();
  }

  private void perform(List<MemberEffect> effects) {
    effects.forEach(this::perform);
  }

  private void perform(MemberEffect effect) {
    if (effect instanceof MemberEffect.FindCoordinator) {
      int leader = sim.leader;
      int epoch = sim.epoch;
      sim.send(() -> whenAwake(() -> perform(core.coordinatorFound(leader, epoch, sim.now))));
    } else if (effect instanceof MemberEffect.Send send) {
      sim.ask(
          send.broker(),
          send.request(),
          response -> whenAwake(() -> perform(core.answered(send.requestId(), response, sim.now))));
    } else if (effect instanceof MemberEffect.Start start) {
      positions.put(start.partition().partition(), Math.max(0, start.partition().offset()));
    } else if (effect instanceof MemberEffect.Revoke revoke) {
      revoking.add(revoke.partition());
    } else if (effect instanceof MemberEffect.Refused refused && !isLeaving) {
      // The last heartbeat of a leaving member may arrive after its goodbye.
      expelled(new Failed(refused.error(), refused.toString()));
    } else if (effect instanceof MemberEffect.Left) {
      end();
    }
  }
}
