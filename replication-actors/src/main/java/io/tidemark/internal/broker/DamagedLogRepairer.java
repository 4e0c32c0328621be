package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.WireSerializer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a broker repairs partition logs whose files are corrupt or have lost records.
 *
 * <p>It first tries to fetch only the lost batches from other replicas ({@link LogRepairAttempts}).
 * If that is impossible, it replaces the whole log. The controller removes the replica from the
 * in-sync replicas (ISR) and the eligible leader replicas (ELR, former ISR members that may still
 * be elected), the log is moved to a quarantine folder, and the replica copies its leader's log
 * from the start.
 *
 * <p>Invariants: a log is quarantined only if this replica is in neither ISR nor ELR, and can get
 * the records back from another replica that leads or from a backup that is being restored. The
 * last replica with a partition's records therefore keeps them. While the replica stays on this
 * broker, the quarantined log is kept until the new log is in sync. If the disk is full, files
 * whose records the new log already has are deleted earlier.
 */
final class DamagedLogRepairer {
  /**
   * The interval at which file operations are repeated, because the replica may have to stop first,
   * and the disk may fail.
   */
  static final long RETRY_INTERVAL_NANOS = SECONDS.toNanos(1);

  /**
   * The maximum number of concurrent repairs, which bounds memory and disk space when a disk
   * damages many logs.
   */
  static final int MAX_RUNNING_REPAIRS = 4;

  /**
   * The maximum size of a response with repair batches, so that it does not delay other messages
   * between the brokers.
   */
  private static final int MAX_RESPONSE_BYTES = 512 << 10;

  private static final String REPLACEMENT_MESSAGE =
      "cannot be repaired, because %s. The broker replaces it as soon as another replica is in sync";

  private static final class Repair {
    private final LogRepairAttempts attempts;

    /** Whether the damage has stopped the replica. */
    private boolean isReplicaStopped;

    /**
     * Whether the replica stays online despite the damage, because its log still works and cannot
     * be repaired at present.
     */
    private boolean tolerated;

    private boolean needsReplacement;
    private boolean isBeingQuarantined;
    private long nextQuarantineNanos;
    private String lastLoggedResult = "";

    Repair(LogRepairAttempts attempts) {
      this.attempts = attempts;
    }
  }

  private final int self;
  private final Map<PartitionId, Repair> damaged = new LinkedHashMap<>();
  private final Set<PartitionId> quarantined;

  /** Logs that were repaired, but have not been recovered since. */
  private final Set<PartitionId> awaitingRecovery = new HashSet<>();

  private long nextTrimNanos;

  /**
   * @param quarantined replicas with a damaged log in the quarantine folder on this broker's disk
   */
  DamagedLogRepairer(int self, Collection<PartitionId> quarantined) {
    this.self = self;
    this.quarantined = new HashSet<>(quarantined);
  }

  /** Records that a log is damaged, and returns whether that was not known before. */
  boolean recordDamage(PartitionId partition) {
    return damaged.putIfAbsent(partition, new Repair(new LogRepairAttempts(self, partition)))
        == null;
  }

  /** Records that a replica has stopped because its log is damaged. */
  void recordStoppedByDamage(PartitionId partition) {
    Repair repair =
        damaged.computeIfAbsent(partition, id -> new Repair(new LogRepairAttempts(self, id)));
    repair.isReplicaStopped = true;
    repair.tolerated = false;
    // If a repaired log still cannot be recovered, repairing it again would loop forever.
    repair.needsReplacement |= awaitingRecovery.contains(partition);
  }

  void recordRecovery(PartitionId partition) {
    awaitingRecovery.remove(partition);
    Repair repair = damaged.get(partition);
    if (repair != null) {
      repair.isReplicaStopped = false;
    }
  }

  private boolean hasRepairMatching(PartitionId partition, Predicate<Repair> condition) {
    Repair repair = damaged.get(partition);
    return repair != null && condition.test(repair);
  }

  Set<PartitionId> damagedPartitions() {
    return damaged.keySet();
  }

  boolean isDamaged(PartitionId partition) {
    return damaged.containsKey(partition);
  }

  /**
   * Returns whether the replica should go offline, so that intact replicas lead and serve
   * consumers.
   */
  boolean shouldGoOffline(PartitionId partition) {
    return hasRepairMatching(partition, it -> !it.tolerated);
  }

  /** Returns whether the log cannot be repaired in place, and must be replaced as a whole. */
  boolean needsReplacement(PartitionId partition) {
    return hasRepairMatching(partition, it -> it.needsReplacement);
  }

  /** Returns whether the log is being moved to the quarantine folder. */
  boolean isBeingQuarantined(PartitionId partition) {
    return hasRepairMatching(partition, it -> it.isBeingQuarantined);
  }

  /**
   * Returns whether the replica must not start now, because its log's files are being repaired or
   * moved.
   */
  boolean blocksReplicaStart(PartitionId partition) {
    return hasRepairMatching(
        partition,
        repair ->
            repair.isBeingQuarantined
                || repair.attempts.needsReplicaStopped()
                || (repair.isReplicaStopped && repair.attempts.isRunning()));
  }

  /** Returns whether the replica must stop, so that its log can be repaired. */
  boolean needsReplicaStopped(PartitionId partition) {
    return hasRepairMatching(partition, it -> it.attempts.needsReplicaStopped());
  }

  /**
   * Returns whether the controller has removed this replica from ISR and ELR, and another one or a
   * backup can restore it.
   */
  boolean isSafeToReplace(PartitionId partition, MetadataImage image) {
    PartitionState state = image.partition(partition);
    return state != null
        && state.offline().contains(self)
        && (state.leader() != PartitionState.NO_LEADER || isRestoringFromBackup(partition, image))
        && state.leader() != self
        && !state.hasAllCommittedRecords(self);
  }

  /** Returns whether the log is being read from a backup, so that it has no records of its own. */
  static boolean isRestoringFromBackup(PartitionId partition, MetadataImage image) {
    return image.backups().isDownloading(partition.topicId());
  }

  /**
   * Starts or continues the repairs that are due, and disposes of quarantined logs that are no
   * longer needed. Returns the partitions whose logs begin to be replaced now.
   */
  List<PartitionId> advance(MetadataImage image, long nowNanos, List<BrokerEffect> effects) {
    List<PartitionId> newlyReplaced = new ArrayList<>();
    long runningRepairs = damaged.values().stream().filter(it -> it.attempts.isRunning()).count();
    for (Map.Entry<PartitionId, Repair> entry : damaged.entrySet()) {
      Repair repair = entry.getValue();
      PartitionState state = image.partition(entry.getKey());
      repair.needsReplacement |= isRestoringFromBackup(entry.getKey(), image);
      repair.attempts.updatePeers(image, nowNanos);
      if (repair.attempts.isRunning()) {
        repair.attempts.handleTimePassed(nowNanos, effects);
      } else if (repair.needsReplacement && isSafeToReplace(entry.getKey(), image)) {
        if (nowNanos >= repair.nextQuarantineNanos) {
          effects.add(new BrokerEffect.QuarantineLog(entry.getKey()));
          repair.nextQuarantineNanos = nowNanos + RETRY_INTERVAL_NANOS;
        }
        if (!repair.isBeingQuarantined) {
          repair.isBeingQuarantined = true;
          newlyReplaced.add(entry.getKey());
        }
      } else if (!repair.isBeingQuarantined
          && runningRepairs < MAX_RUNNING_REPAIRS
          && hasReplica(state, self)) {
        repair.attempts.startIfDue(nowNanos, effects);
        if (repair.attempts.isRunning()) {
          runningRepairs++;
        }
      }
    }
    disposeOfQuarantinedLogs(image, effects);
    return newlyReplaced;
  }

  /** Deletes the quarantined logs that are no longer needed, unless they may hold lost records. */
  private void disposeOfQuarantinedLogs(MetadataImage image, List<BrokerEffect> effects) {
    for (PartitionId partition : List.copyOf(quarantined)) {
      PartitionState state = image.partition(partition);
      boolean isReassigned = state != null && !hasReplica(state, self);
      boolean isBackInSync = state != null && state.isr().contains(self) && !isDamaged(partition);
      if (state != null && hasReplica(state, self) && mayHaveHadUncleanElection(state)) {
        keepForOperator(partition, image, effects);
      } else if (isBackInSync || isReassigned || image.isDeleted(partition)) {
        deleteQuarantined(partition, effects);
      }
    }
  }

  /**
   * Returns whether the partition may have had an unclean election. Being the leader and the only
   * in-sync replica also counts, because this broker may have missed the election's recovery phase.
   */
  private boolean mayHaveHadUncleanElection(PartitionState state) {
    return state.recovering() || (state.leader() == self && state.isr().size() == 1);
  }

  /**
   * Leaves a quarantined log to the operator after an unclean election. It may hold the last copy
   * of lost records, but cannot be used for repairs because their offsets are being reused.
   */
  private void keepForOperator(
      PartitionId partition, MetadataImage image, List<BrokerEffect> effects) {
    quarantined.remove(partition);
    effects.add(new BrokerEffect.KeepQuarantined(partition));
    String message =
        "The old log of %s on broker %s may have records that an unclean election has lost. The broker moves it to the folder 'kept' in its storage directory, and never deletes it";
    effects.add(BrokerEffect.Report.error(message.formatted(image.nameOf(partition), self)));
  }

  static boolean hasReplica(@Nullable PartitionState state, int broker) {
    return state != null && state.replicas().contains(broker);
  }

  /**
   * Handles the result of a repair step, and returns whether it has ended the attempt. If so, this
   * decides whether the log is repaired, is tried again later, or must be replaced.
   */
  boolean handleProgress(
      BrokerInput.RepairProgressed step,
      MetadataImage image,
      long nowNanos,
      List<BrokerEffect> effects) {
    PartitionId partition = step.partition();
    Repair repair = damaged.get(partition);
    if (repair == null
        || !repair.attempts.handleProgress(step.progress(), image, nowNanos, effects)) {
      return false;
    }
    String result;
    if (step.progress() instanceof RepairProgress.NeedsStop) {
      repair.isReplicaStopped = true;
      repair.tolerated = false;
      result = "has lost compacted records. Its replica stops until the broker has repaired it";
    } else if (step.progress() instanceof RepairProgress.Impossible impossible) {
      repair.needsReplacement = true;
      repair.tolerated = false;
      result = REPLACEMENT_MESSAGE.formatted(impossible.reason());
    } else if (step.progress() instanceof RepairProgress.Failed failed) {
      repair.tolerated = !repair.isReplicaStopped && !repair.needsReplacement;
      result = "cannot be repaired now: %s. The broker tries again".formatted(failed.reason());
    } else if (repair.attempts.hasSkippedRange()) {
      // Replace the log if the leader has compacted the missing range, or if the log cannot start
      // without a range that the leader lacks. Those records may have been deleted or never
      // committed, so waiting for them could take forever.
      repair.needsReplacement =
          repair.attempts.leaderCompactedSkippedRange()
              || (repair.isReplicaStopped && repair.attempts.leaderLacksSkippedRange());
      repair.tolerated = !repair.isReplicaStopped && !repair.needsReplacement;
      result =
          repair.needsReplacement
              ? REPLACEMENT_MESSAGE.formatted("no replica has the lost batches")
              : "lacks records that no replica has supplied. The broker keeps asking for them";
    } else {
      damaged.remove(partition);
      if (repair.isReplicaStopped) {
        awaitingRecovery.add(partition);
      }
      result = "is whole again";
    }
    if (!result.equals(repair.lastLoggedResult)) {
      repair.lastLoggedResult = result;
      String message = "Log of %s on broker %s %s".formatted(image.nameOf(partition), self, result);
      effects.add(new BrokerEffect.Report(isDamaged(partition), message));
    }
    return true;
  }

  /** Passes another broker's response with lost batches to the repair that has requested them. */
  void handleRangeResponse(
      BrokerInput.RangeFetched response,
      MetadataImage image,
      long nowNanos,
      List<BrokerEffect> effects) {
    Repair repair = damaged.get(response.partition());
    PartitionState state = image.partition(response.partition());
    if (repair != null && state != null) {
      repair.attempts.handleRangeResponse(response, state.leader(), nowNanos, effects);
    }
  }

  /**
   * Serves another broker's request for lost batches, but only if that broker has a replica of the
   * partition.
   */
  static void handleRangeRequest(
      BrokerInput.RangeRequested request, MetadataImage image, List<BrokerEffect> effects) {
    RegisteredBroker requester = image.brokers().get(request.brokerId());
    if (requester != null && hasReplica(image.partition(request.partition()), requester.id())) {
      int maxPayloadBytes = image.smallestMaxMessageBytes() - WireSerializer.OVERHEAD_BYTES;
      effects.add(
          new BrokerEffect.SupplyRange(
              request.partition(),
              requester,
              request.range(),
              Math.min(maxPayloadBytes, MAX_RESPONSE_BYTES)));
    }
  }

  /**
   * Trims the quarantined logs, because a full disk may have no space for both the old and the new
   * copy of a log.
   */
  void trimQuarantinedLogs(long nowNanos, List<BrokerEffect> effects) {
    if (nowNanos >= nextTrimNanos) {
      nextTrimNanos = nowNanos + RETRY_INTERVAL_NANOS;
      quarantined.stream()
          .filter(it -> !isDamaged(it))
          .forEach(it -> effects.add(new BrokerEffect.TrimQuarantined(it)));
    }
  }

  void recordQuarantined(PartitionId partition) {
    damaged.remove(partition);
    awaitingRecovery.remove(partition);
    quarantined.add(partition);
  }

  /** Cancels the repair of a replica that is being removed, and deletes its quarantined log. */
  void handleReplicaRemoved(PartitionId partition, List<BrokerEffect> effects) {
    damaged.remove(partition);
    awaitingRecovery.remove(partition);
    deleteQuarantined(partition, effects);
  }

  private void deleteQuarantined(PartitionId partition, List<BrokerEffect> effects) {
    if (quarantined.remove(partition)) {
      effects.add(new BrokerEffect.DeleteQuarantined(partition));
    }
  }
}
