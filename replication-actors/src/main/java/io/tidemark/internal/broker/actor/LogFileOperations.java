package io.tidemark.internal.broker.actor;

import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.protocol.PartitionId;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/**
 * The file operations with which a broker repairs and deletes partition logs, or quarantines a
 * corrupt log by moving it to a separate folder. They run on background threads, so that a hanging
 * disk cannot block the broker's actor.
 */
public interface LogFileOperations {
  /**
   * Runs the next step of a log's repair. An error is returned as the step's result, and does not
   * fail the stage.
   *
   * @param batches the batches that were fetched for the range that the previous step found missing
   * @param isStopped whether the replica is stopped, so that the repair has exclusive access to the
   *     log
   */
  CompletionStage<RepairProgress> repair(
      PartitionId partition, ReplacementBatches batches, boolean isStopped);

  /**
   * Reads the first intact batches of a range that another replica has lost, from the current or
   * the quarantined log. The result is empty if there are none.
   */
  CompletionStage<byte[]> readRange(PartitionId partition, MissingRange range, int maxBytes);

  /** Returns whether compaction may have removed the range's first batch. Does not block. */
  boolean mayHaveCompacted(PartitionId partition, MissingRange range);

  /**
   * Moves the log of a stopped replica to a quarantine folder, so that the replica next starts with
   * an empty log.
   */
  CompletionStage<Void> quarantine(PartitionId partition);

  /** Deletes the log of a stopped replica, with its snapshots and folders. */
  CompletionStage<Void> erase(PartitionId partition);

  /** Moves a quarantined log to a folder that only the operator empties. */
  CompletionStage<Void> keepQuarantined(PartitionId partition);

  /** Deletes a quarantined log. */
  CompletionStage<Void> deleteQuarantined(PartitionId partition);

  /** Deletes those files of a quarantined log whose records the new log has. */
  CompletionStage<Void> trimQuarantined(PartitionId partition);

  /**
   * Sets the listener that is told when the background verification of checksums finds a corrupt
   * log. The listener must not block.
   */
  void setDamageListener(BiConsumer<PartitionId, String> listener);

  /**
   * Returns the free disk space, and how long the oldest unfinished write has lasted. This does not
   * block, even while the disk hangs.
   */
  BrokerInput.DiskChecked checkDisk();

  /** Returns the partitions that have a quarantined log. */
  List<PartitionId> quarantinedPartitions();
}
