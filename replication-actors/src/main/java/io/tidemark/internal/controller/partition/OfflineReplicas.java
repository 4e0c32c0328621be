package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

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

  /**
   * Handles a broker's report of replicas whose logs have failed, are damaged, or work again, and
   * elects new leaders where necessary.
   */
  public static ControllerResponse handleReport(
      ReportReplicas request, MetadataBatchBuilder changes) {
    int brokerId = request.brokerId();
    if (!isCurrentBrokerEpoch(brokerId, request.brokerEpoch(), changes.image())) {
      return rejectStaleBrokerEpoch(brokerId, request.brokerEpoch());
    }
    if (isMalformed(request.offline())
        || isMalformed(request.damaged())
        || isMalformed(request.online())) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "invalid replica report from broker %s: a list is missing or has more than %s replicas",
          brokerId,
          ReportReplicas.MAX_REPLICAS);
    }
    for (PartitionId partition : request.offline()) {
      PartitionState state = changes.image().partition(partition);
      if (state != null
          && state.replicas().contains(brokerId)
          && !state.offline().contains(brokerId)) {
        takeOffline(partition, brokerId, changes);
      }
    }
    request.damaged().forEach(partition -> markDamaged(partition, brokerId, changes));
    for (PartitionId partition : request.online()) {
      PartitionState state = changes.image().partition(partition);
      if (state != null && state.offline().contains(brokerId)) {
        changes.reelect(
            partition, (election, current) -> election.handleReplicaReturn(current, brokerId));
        setOffline(partition, brokerId, /* isOffline= */ false, changes);
        changes.reelect(partition, PartitionLeaderElection::bumpLeaderEpoch);
      }
    }
    return new Done(ErrorCode.NONE);
  }

  /**
   * Takes a degraded broker's leader replicas offline where another in-sync replica can take over.
   * The controller decides this, because several brokers of one partition may ask at the same time.
   * If the controller fails before the last partition, the broker asks its successor for the rest.
   */
  public static ControllerResponse handleStepAside(
      StepAside request, MetadataBatchBuilder changes) {
    if (!isCurrentBrokerEpoch(request.brokerId(), request.brokerEpoch(), changes.image())) {
      return rejectStaleBrokerEpoch(request.brokerId(), request.brokerEpoch());
    }
    for (PartitionId partition : changes.image().partitionsOn(request.brokerId())) {
      changes.addStep(
          batch -> {
            if (wouldMoveLeadership(request, partition, batch.image())) {
              takeOffline(partition, request.brokerId(), batch);
            }
          });
    }
    return new Done(ErrorCode.NONE);
  }

  /**
   * Returns whether a degraded broker's request to give up its leaderships would move the
   * leadership of this partition.
   */
  public static boolean wouldMoveLeadership(
      StepAside request, PartitionId partition, MetadataImage image) {
    PartitionState state = image.requirePartition(partition);
    return state.leader() == request.brokerId()
        && hasOtherInSyncReplica(image, partition, request.brokerId())
        && (!request.keepsMinInsync() || state.isr().size() > minIsr(image, partition));
  }

  public static int minIsr(MetadataImage image, PartitionId partition) {
    int replicas = image.requirePartition(partition).replicationFactor();
    return image.requireTopic(partition.topicId()).config().minIsr(replicas);
  }

  private static boolean isCurrentBrokerEpoch(int brokerId, long brokerEpoch, MetadataImage image) {
    RegisteredBroker broker = image.brokers().get(brokerId);
    return broker != null && broker.epoch() == brokerEpoch;
  }

  private static ControllerResponse rejectStaleBrokerEpoch(int brokerId, long brokerEpoch) {
    return reject(
        ErrorCode.STALE_BROKER_EPOCH,
        "broker %s reports replicas with epoch %s, which is not its current epoch",
        brokerId,
        brokerEpoch);
  }

  private static void takeOffline(
      PartitionId partition, int brokerId, MetadataBatchBuilder changes) {
    setOffline(partition, brokerId, /* isOffline= */ true, changes);
    changes.reelect(
        partition,
        (election, current) -> election.removeFromIsr(current, Set.of(brokerId), Loss.NOTHING));
  }

  /**
   * Takes a replica with a damaged log offline and removes it from the ISR and the eligible leader
   * replicas, so that it may replace its log. Nothing happens unless another live replica is in
   * sync, because the damaged log may be the last copy of committed records.
   */
  private static void markDamaged(
      PartitionId partition, int brokerId, MetadataBatchBuilder changes) {
    if (hasOtherInSyncReplica(changes.image(), partition, brokerId)) {
      PartitionState state = changes.image().requirePartition(partition);
      if (!state.offline().contains(brokerId)) {
        setOffline(partition, brokerId, /* isOffline= */ true, changes);
      }
      changes.reelect(
          partition,
          (election, current) -> election.removeFromIsr(current, Set.of(brokerId), Loss.WHOLE_LOG));
    }
  }

  /**
   * Returns whether the broker has a replica of the partition, and another live broker that may
   * lead it is in its ISR.
   */
  public static boolean hasOtherInSyncReplica(
      MetadataImage image, PartitionId partition, int broker) {
    PartitionState state = image.partition(partition);
    return state != null
        && state.replicas().contains(broker)
        && state.isr().stream()
            .filter(
                member -> member != broker && image.mayLead(member, image.topicNameOf(partition)))
            .anyMatch(member -> image.requireBroker(member).isEligible());
  }

  private static void setOffline(
      PartitionId partition, int brokerId, boolean isOffline, MetadataBatchBuilder changes) {
    PartitionState state = changes.image().requirePartition(partition);
    List<Integer> offline = new ArrayList<>(state.offline());
    offline.remove(/* element */ (Integer) brokerId);
    if (isOffline) {
      offline.add(brokerId);
    }
    changes.add(new PartitionChanged(partition, state.withOffline(offline)));
  }

  private static boolean isMalformed(List<PartitionId> partitions) {
    return partitions == null
        || partitions.size() > ReportReplicas.MAX_REPLICAS
        || partitions.stream().anyMatch(Objects::isNull);
  }
}
