package io.tidemark.cluster.internal.replica;

import akka.Done;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.broker.actor.LogFileOperations;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.FileHandlePool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Performs the broker actor's file operations on replica logs: repairing damaged ranges, reading
 * batches for another replica's repair, and deleting logs or quarantining them (setting their files
 * aside). These operations run on a blocking dispatcher, so that a slow disk does not delay the
 * broker's heartbeats.
 */
public final class ReplicaFiles implements LogFileOperations {
  /**
   * Runs file operations one at a time, so that they leave threads and disk bandwidth for readers.
   */
  private final class SerialExecutor {
    private CompletionStage<?> lastOperation = CompletableFuture.completedFuture(null);

    /** Runs the work after all earlier work has finished, whether that has succeeded or failed. */
    synchronized <T> CompletionStage<T> submit(FileHandlePool.FileOperation<T> work) {
      CompletionStage<T> result =
          lastOperation.handleAsync(
              (earlier, failure) -> {
                try {
                  return work.run();
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              },
              blockingExecutor);
      lastOperation = result.thenRun(() -> {});
      return result;
    }

    CompletionStage<Void> run(DiskOperation step) {
      return submit(
              () -> {
                step.run();
                return Done.done();
              })
          .thenRun(() -> {});
    }
  }

  private final LocalStorage storage;
  private final int brokerId;
  private final Executor blockingExecutor;
  private final SerialExecutor changes = new SerialExecutor();
  private final SerialExecutor readsForPeers = new SerialExecutor();

  /**
   * The repair steps in progress. Reading bad sectors can be very slow, so only operations on the
   * same log wait for them.
   */
  private final Map<PartitionId, CompletionStage<?>> repairSteps = new ConcurrentHashMap<>();

  public ReplicaFiles(LocalStorage storage, int brokerId, Executor blockingExecutor) {
    this.storage = storage;
    this.brokerId = brokerId;
    this.blockingExecutor = blockingExecutor;
  }

  private String persistenceIdOf(PartitionId partition) {
    return PartitionReplica.persistenceId(partition, brokerId);
  }

  @Override
  public CompletionStage<RepairProgress> repair(
      PartitionId partition, ReplacementBatches batches, boolean isStopped) {
    CompletionStage<RepairProgress> step =
        afterRepairStep(partition)
            .thenApplyAsync(
                none -> storage.repairer().runStep(persistenceIdOf(partition), batches, isStopped),
                blockingExecutor);
    repairSteps.put(partition, step);
    return step.whenComplete((progress, failure) -> repairSteps.remove(partition, step));
  }

  /**
   * Returns a stage that completes normally when the partition's current repair step, if any, has
   * finished.
   */
  private CompletionStage<Void> afterRepairStep(PartitionId partition) {
    return repairSteps
        .getOrDefault(partition, CompletableFuture.completedFuture(null))
        .handle((progress, failure) -> null);
  }

  @Override
  public CompletionStage<Void> keepQuarantined(PartitionId partition) {
    return changes.run(() -> storage.keepQuarantined(persistenceIdOf(partition)));
  }

  @Override
  public CompletionStage<byte[]> readRange(
      PartitionId partition, MissingRange range, int maxBytes) {
    return readsForPeers.submit(
        () -> storage.repairer().readBatches(persistenceIdOf(partition), range, maxBytes));
  }

  @Override
  public boolean mayHaveCompacted(PartitionId partition, MissingRange range) {
    return storage.repairer().mayHaveCompacted(persistenceIdOf(partition), range);
  }

  @Override
  public CompletionStage<Void> quarantine(PartitionId partition) {
    return afterRepairStep(partition)
        .thenCompose(none -> changes.run(() -> storage.quarantineLog(persistenceIdOf(partition))));
  }

  @Override
  public CompletionStage<Void> erase(PartitionId partition) {
    return afterRepairStep(partition)
        .thenCompose(none -> changes.run(() -> storage.deleteLog(persistenceIdOf(partition))));
  }

  @Override
  public CompletionStage<Void> deleteQuarantined(PartitionId partition) {
    return changes.run(() -> storage.deleteQuarantined(persistenceIdOf(partition)));
  }

  @Override
  public CompletionStage<Void> trimQuarantined(PartitionId partition) {
    return changes.run(() -> storage.trimQuarantined(persistenceIdOf(partition)));
  }

  @Override
  public void setDamageListener(BiConsumer<PartitionId, String> listener) {
    storage.setDamageListener(
        (persistenceId, damage) -> {
          String reason =
              "%s in %s at position %s"
                  .formatted(damage.description(), damage.file(), damage.position());
          parsePartitions(brokerId, List.of(persistenceId))
              .forEach(partition -> listener.accept(partition, reason));
        });
  }

  @Override
  public BrokerInput.DiskChecked checkDisk() {
    return new BrokerInput.DiskChecked(
        storage.busyNanos(), storage.diskFullMessage() != null, storage.freeBytes());
  }

  @Override
  public List<PartitionId> quarantinedPartitions() {
    try {
      return parsePartitions(brokerId, storage.quarantinedLogs());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + storage.directory().path(), e);
    }
  }

  /**
   * Returns the partitions of the persistence IDs that name this broker's replicas, leaving out the
   * metadata log.
   */
  public static List<PartitionId> parsePartitions(int brokerId, List<String> persistenceIds) {
    Pattern idPattern =
        Pattern.compile("([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})-([0-9]{1,9})@" + brokerId);
    return persistenceIds.stream()
        .map(idPattern::matcher)
        .filter(Matcher::matches)
        .map(id -> new PartitionId(UUID.fromString(id.group(1)), Integer.parseInt(id.group(2))))
        .filter(partition -> !partition.equals(PartitionId.METADATA))
        .toList();
  }
}
