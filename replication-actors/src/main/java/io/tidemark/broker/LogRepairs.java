package io.tidemark.broker;

import io.tidemark.common.PartitionState;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Restores this broker's damaged logs. First the controller removes the replica from ISR and ELR.
 * The replica then stops, its log is moved to a separate folder, and it starts again with an empty
 * log that it copies from its leader. When it is in sync, the old log is deleted. A pure core.
 *
 * <p>Invariant: a log is moved only while another replica leads, and this one is neither in sync
 * nor eligible. So the last replica with a partition's records always keeps them.
 */
final class LogRepairs {
  /** Interval for retries, because the replica may have to stop first, and the disk may fail. */
  static final long AGAIN_NANOS = 1_000_000_000;

  private static final class Repair {
    private boolean begun;
    private long dueAt;
  }

  private final int self;
  private final Map<PartitionId, Repair> damaged = new HashMap<>();
  private final Set<PartitionId> quarantined;

  /**
   * @param quarantined replicas with a damaged log in the separate folder on this broker's disk
   */
  LogRepairs(int self, Collection<PartitionId> quarantined) {
    this.self = self;
    this.quarantined = new HashSet<>(quarantined);
  }

  /** Returns whether the damage was unknown before. */
  boolean found(PartitionId partition) {
    return damaged.putIfAbsent(partition, new Repair()) == null;
  }

  boolean isDamaged(PartitionId partition) {
    return damaged.containsKey(partition);
  }

  /** Returns whether the replica must not run now. */
  boolean hasBegun(PartitionId partition) {
    Repair repair = damaged.get(partition);
    return repair != null && repair.begun;
  }

  /**
   * Returns whether the controller has removed this replica from ISR and ELR, and another one can
   * restore it.
   */
  boolean isAbandoned(PartitionState state) {
    return state != null
        && state.offline().contains(self)
        && isLedByAnother(state)
        && !state.isr().contains(self)
        && !state.elr().contains(self);
  }

  private boolean isLedByAnother(PartitionState state) {
    return state.leader() != PartitionState.NO_LEADER && state.leader() != self;
  }

  /** Returns the replicas whose repair begins now. */
  List<PartitionId> step(MetadataImage image, long now, List<BrokerEffect> out) {
    List<PartitionId> beginning = new ArrayList<>();
    damaged.forEach(
        (partition, repair) -> {
          if (now >= repair.dueAt && isAbandoned(image.partition(partition))) {
            out.add(new BrokerEffect.QuarantineLog(partition));
            repair.dueAt = now + AGAIN_NANOS;
            if (!repair.begun) {
              repair.begun = true;
              beginning.add(partition);
            }
          }
        });
    for (PartitionId partition : List.copyOf(quarantined)) {
      PartitionState state = image.partition(partition);
      boolean isReplaced =
          state != null && (state.isr().contains(self) || !state.replicas().contains(self));
      if (isReplaced || image.isDeleted(partition)) {
        deleteQuarantined(partition, out);
      }
    }
    return beginning;
  }

  /**
   * Deletes old logs when the disk is full, because a full disk has no space for their
   * replacements.
   *
   * @return the replicas whose old logs are deleted now, because another replica has all records
   */
  List<PartitionId> makeRoom(MetadataImage image, List<BrokerEffect> out) {
    List<PartitionId> unneeded =
        quarantined.stream()
            .filter(it -> image.partition(it) != null && isLedByAnother(image.partition(it)))
            .toList();
    unneeded.forEach(it -> deleteQuarantined(it, out));
    return unneeded;
  }

  void isQuarantined(PartitionId partition) {
    damaged.remove(partition);
    quarantined.add(partition);
  }

  /** The replica and its log were deleted. */
  void removed(PartitionId partition, List<BrokerEffect> out) {
    damaged.remove(partition);
    deleteQuarantined(partition, out);
  }

  private void deleteQuarantined(PartitionId partition, List<BrokerEffect> out) {
    if (quarantined.remove(partition)) {
      out.add(new BrokerEffect.DeleteQuarantined(partition));
    }
  }
}
