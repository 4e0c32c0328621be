package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.decision.ControllerRejections.refuse;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerRequest.StepAside;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Done;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Lets the controller take individual replicas out of service when their broker reports a storage
 * problem but keeps running, and bring them back afterwards (KIP-112, KIP-858).
 *
 * <p>An offline replica is treated as if its broker was fenced. If it was the leader, its leader
 * epoch ends and it may never lead that epoch again, because followers may have records that its
 * log has lost. A new epoch also starts when a replica comes back. Its log may be shorter than
 * before, so a fetch that it sent earlier must be ignored.
 */
public final class OfflineReplicas {
  private OfflineReplicas() {}

  /** Handles a broker's report of replicas whose logs have failed, are damaged, or work again, and elects new leaders where necessary. */
  public static ControllerResponse report(ReportReplicas request, MetadataBatchBuilder changes) {
    int id = request.brokerId();
    if (!isCurrent(id, request.brokerEpoch(), changes.image())) {
      return stale(id, request.brokerEpoch());
    }
    if (isMalformed(request.offline())
        || isMalformed(request.damaged())
        || isMalformed(request.online())) {
      return refuse(
          ErrorCode.INVALID_REQUEST,
          "invalid replica report from broker %s: a list is missing or has more than %s replicas",
          id,
          ReportReplicas.MAX_REPLICAS);
    }
    for (PartitionId partition : request.offline()) {
      PartitionState state = changes.image().partition(partition);
      if (state != null && state.replicas().contains(id) && !state.offline().contains(id)) {
        takeOffline(partition, id, changes);
      }
    }
    request.damaged().forEach(partition -> markDamaged(partition, id, changes));
    for (PartitionId partition : request.online()) {
      PartitionState state = changes.image().partition(partition);
      if (state != null && state.offline().contains(id)) {
        setOffline(partition, id, /* isOffline= */ false, changes);
        changes.reelect(partition, PartitionLeaderElection::electNewLeader);
      }
    }
    return new Done(ErrorCode.NONE);
  }

  /**
   * Takes a degraded broker's leader replicas offline where another in-sync replica can take over.
   * The controller decides this, because several brokers of one partition may ask at the same time.
   */
  public static ControllerResponse stepAside(StepAside request, MetadataBatchBuilder changes) {
    if (!isCurrent(request.brokerId(), request.brokerEpoch(), changes.image())) {
      return stale(request.brokerId(), request.brokerEpoch());
    }
    for (PartitionId partition : changes.image().partitionsOn(request.brokerId())) {
      if (handsOver(request, partition, changes.image())) {
        takeOffline(partition, request.brokerId(), changes);
      }
    }
    return new Done(ErrorCode.NONE);
  }

  /** Returns whether a degraded broker's request to give up its leaderships would move the leadership of this partition. */
  public static boolean handsOver(StepAside request, PartitionId partition, MetadataImage image) {
    PartitionState state = image.requirePartition(partition); return state.leader() == request.brokerId()
        && hasOtherInSyncReplica(image, partition, request.brokerId())
        && (!request.keepsMinInsync() || state.isr().size() > minInsync(image, partition));
  }

  public static int minInsync(MetadataImage image, PartitionId partition) {
    int replicas = image.requirePartition(partition).replicationFactor();
    return image.requireTopic(partition.topicId()).config().minIsr(replicas);
  }

  private static boolean isCurrent(int id, long brokerEpoch, MetadataImage image) {
    RegisteredBroker broker = image.brokers().get(id);
    return broker != null && broker.epoch() == brokerEpoch;
  }

  private static ControllerResponse stale(int id, long brokerEpoch) {
    return refuse(
        ErrorCode.STALE_BROKER_EPOCH,
        "broker %s reports replicas with epoch %s, which is not its current epoch",
        id,
        brokerEpoch);
  }

  private static void takeOffline(PartitionId partition, int id, MetadataBatchBuilder changes) {
    setOffline(partition, id, /* isOffline= */ true, changes);
    changes.reelect(partition, (election, now) -> election.leave(now, Set.of(id), Loss.NOTHING));
  }

  /**
   * Takes a replica with a damaged log offline and removes it from the ISR and the eligible leader
   * replicas, so that it may replace its log. Nothing happens unless another live replica is in
   * sync, because the damaged log may be the last copy of committed records.
   */
  private static void markDamaged(PartitionId partition, int id, MetadataBatchBuilder changes) {
    if (hasOtherInSyncReplica(changes.image(), partition, id)) { PartitionState state = changes.image().requirePartition(partition);
      if (!state.offline().contains(id)) {
        setOffline(partition, id, /* isOffline= */ true, changes);
      }
      changes.reelect(
          partition, (election, now) -> election.leave(now, Set.of(id), Loss.WHOLE_LOG));
    }
  }

  /** Returns whether the broker has a replica of the partition, and another live broker is in its ISR. */
  public static boolean hasOtherInSyncReplica(
      MetadataImage image, PartitionId partition, int broker) {
    PartitionState state = image.partition(partition);
    return state != null
        && state.replicas().contains(broker)
        && state.isr().stream()
            .filter(member -> member != broker)
            .anyMatch(member -> image.requireBroker(member).eligible());
  }

  private static void setOffline(
      PartitionId partition, int id, boolean isOffline, MetadataBatchBuilder to) {
    PartitionState state = to.image().requirePartition(partition);
    List<Integer> offline = new ArrayList<>(state.offline());
    offline.remove((Integer) id);
    if (isOffline) {
      offline.add(id);
    }
    to.add(new PartitionChanged(partition, state.withOffline(offline)));
  }

  private static boolean isMalformed(List<PartitionId> partitions) {
    return partitions == null
        || partitions.size() > ReportReplicas.MAX_REPLICAS
        || partitions.stream().anyMatch(Objects::isNull);
  }
}
