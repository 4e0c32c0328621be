package io.tidemark.internal.controller;

import static io.tidemark.internal.invariant.Invariant.CONTROLLER_RESPONDS_AFTER_COMMIT;
import static io.tidemark.internal.invariant.Invariant.ONLY_LEADER_EXPANDS_ISR;
import static io.tidemark.internal.invariant.Invariant.PARTITION_EPOCHS_INCREASE;
import static io.tidemark.internal.invariant.Invariant.PARTITION_STATE_IS_CONSISTENT;
import static io.tidemark.internal.invariant.Invariant.REMOVAL_KEEPS_IN_SYNC_REPLICA;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Checks the records of one step of the active controller before they are appended to the metadata
 * log. Every node would act on a wrong partition state, and no restart could take it back.
 */
final class MetadataInvariants {
  private static final String CHANGE = "partition %s changes from %s to %s";

  private final MetadataImage image;

  /** The request that caused this step; null for other inputs. */
  private final @Nullable ControllerRequest request;

  private final Map<PartitionId, PartitionState> statesInBatch = new HashMap<>();
  private final Set<UUID> deletedTopics = new HashSet<>();

  private MetadataInvariants(MetadataImage image, ControllerInput input) {
    this.image = image;
    this.request =
        input instanceof ControllerInput.RequestReceived requested ? requested.request() : null;
  }

  /** Checks the effects of a step, given the metadata before that step. */
  static void checkStep(
      MetadataImage before, ControllerInput input, List<ControllerEffect> effects) {
    for (ControllerEffect effect : effects) {
      if (effect instanceof ControllerEffect.Append append) {
        MetadataInvariants batch = new MetadataInvariants(before, input);
        append.records().forEach(batch::checkRecord);
        batch.checkResponseWaits(append, effects);
      }
    }
  }

  /** Checks that the step does not respond to a request whose records it has only just appended. */
  private void checkResponseWaits(ControllerEffect.Append append, List<ControllerEffect> effects) {
    // The response to a heartbeat does not depend on the elections that the heartbeat causes.
    if (request != null && !(request instanceof ControllerRequest.Heartbeat)) {
      CONTROLLER_RESPONDS_AFTER_COMMIT.check(
          effects.stream().noneMatch(ControllerEffect.Reply.class::isInstance),
          "responding to %s while appending its records at offset %s",
          request.getClass().getSimpleName(),
          append.baseOffset());
    }
  }

  private void checkRecord(MetadataRecord record) {
    if (record instanceof MetadataRecord.TopicDeleted deleted) {
      // A restore replaces an empty topic, and may use the same topic ID.
      deletedTopics.add(deleted.topicId());
    }
    if (record instanceof MetadataRecord.PartitionChanged change) {
      PartitionId partition = change.partition();
      PartitionState after = change.state();
      PartitionState before = statesInBatch.getOrDefault(partition, image.partition(partition));
      statesInBatch.put(partition, after);
      PARTITION_STATE_IS_CONSISTENT.check(isConsistent(after), CHANGE, partition, before, after);
      if (before != null && !deletedTopics.contains(partition.topicId())) {
        PARTITION_EPOCHS_INCREASE.check(
            hasNewerEpochs(before, after), CHANGE, partition, before, after);
        ONLY_LEADER_EXPANDS_ISR.check(
            isElectionByLogs(before, after) || trustsOnlyCompleteReplicas(partition, before, after),
            CHANGE,
            partition,
            before,
            after);
        REMOVAL_KEEPS_IN_SYNC_REPLICA.check(
            removesReplicasSafely(before, after), CHANGE, partition, before, after);
      }
    }
  }

  /**
   * Returns whether a change removes only replicas that an earlier change has marked for removal,
   * and leaves a leader that was in sync before.
   */
  private static boolean removesReplicasSafely(PartitionState before, PartitionState after) {
    for (Integer replica : before.replicas()) {
      if (!after.replicas().contains(replica)
          && !(before.removing().contains(replica) && before.isr().contains(after.leader()))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns whether the ISR and the eligible leader replicas (ELR) are disjoint subsets of the
   * replicas, and the leader, if any, is in the ISR.
   */
  private static boolean isConsistent(PartitionState state) {
    return state.replicas().containsAll(state.isr())
        && state.replicas().containsAll(state.elr())
        && Collections.disjoint(state.isr(), state.elr())
        && (state.leader() == PartitionState.NO_LEADER || state.isr().contains(state.leader()));
  }

  private static boolean hasNewerEpochs(PartitionState before, PartitionState after) {
    boolean isSameLeadership =
        after.leader() == before.leader() && after.leaderEpoch() == before.leaderEpoch();
    return after.partitionEpoch() > before.partitionEpoch()
        && (isSameLeadership || after.leaderEpoch() > before.leaderEpoch());
  }

  /**
   * Returns whether a change to a partition without a leader has the shape of an election on
   * evidence that is not in the metadata. Either the controller has compared the replicas' logs and
   * elects a single replica, or the replicas have restored a backup.
   */
  private static boolean isElectionByLogs(PartitionState before, PartitionState after) {
    boolean hadNoCompleteReplica = before.isr().isEmpty() && before.elr().isEmpty();
    return before.leader() == PartitionState.NO_LEADER
        && (hadNoCompleteReplica || after.isr().equals(List.of(after.leader())));
  }

  /**
   * Returns whether each member of the new ISR and ELR was already in one of them, or was proposed
   * by the partition's leader. Any other replica may lack committed records.
   */
  private boolean trustsOnlyCompleteReplicas(
      PartitionId partition, PartitionState before, PartitionState after) {
    for (Integer replica : after.replicas()) {
      if (isElectable(replica, after)
          && !isElectable(replica, before)
          && !isProposed(replica, partition, before)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isElectable(Integer replica, PartitionState state) {
    return state.isr().contains(replica) || state.elr().contains(replica);
  }

  /**
   * Returns whether the partition's current leader has proposed this replica for the ISR in the
   * request. The request may also contain malformed proposals, with null in any field.
   */
  private boolean isProposed(int replica, PartitionId partition, PartitionState state) {
    return proposals().stream()
        .filter(it -> partition.equals(it.partition()) && it.isr() != null)
        .filter(
            it -> it.leaderId() == state.leader() && it.partitionEpoch() == state.partitionEpoch())
        .flatMap(it -> it.isr().stream())
        .anyMatch(member -> member != null && member.brokerId() == replica);
  }

  private List<AlterPartition> proposals() {
    if (request instanceof ControllerRequest.AlterPartitions batch) {
      return batch.proposals();
    }
    return request instanceof AlterPartition proposal ? List.of(proposal) : List.of();
  }
}
