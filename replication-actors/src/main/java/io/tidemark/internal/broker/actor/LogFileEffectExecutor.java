package io.tidemark.internal.broker.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.partition.actor.BackgroundLogger;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Repairs, quarantines and deletes log files as the broker's decision logic requests, and exchanges
 * lost batches with other brokers. The file operations run in the background so that they cannot
 * delay heartbeats, and their results return to the broker's actor as messages. A log is moved or
 * deleted only after its replica has stopped.
 */
final class LogFileEffectExecutor {
  private static final Logger LOG = EscapingLogger.of(NodeLoggerNames.BROKER);

  /**
   * The limit on concurrent reads for other brokers' repairs. Further requests are dropped, and
   * their senders retry or ask another broker.
   */
  static final int MAX_CONCURRENT_READS = 16;

  private final int self;
  private final LogFileOperations disk;
  private final LocalReplicas localReplicas;
  private final ActorContext<BrokerMessage> context;
  private final Function<PartitionId, String> partitionNames;

  /** The ranges being read for other brokers. Only the actor adds to this set. */
  private final Set<BrokerEffect.SupplyRange> rangeReads = ConcurrentHashMap.newKeySet();

  /**
   * The file operations that are running, so that an effect which the core repeats is not started
   * twice.
   */
  private final Set<BrokerEffect> inProgress = new HashSet<>();

  /**
   * The label under which each failure was reported. Clearing it needs the same label, which could
   * otherwise change when the topic's name becomes known.
   */
  private final Map<BrokerEffect, String> failureLabels = new HashMap<>();

  /**
   * Tells the broker's actor that a background file operation has finished.
   *
   * @param result the input for the core if the operation has succeeded, or null if the core needs
   *     none
   * @param failure why the operation has failed, or null
   */
  record OperationCompleted(
      BrokerEffect.LogFileEffect effect, @Nullable BrokerInput result, @Nullable Throwable failure)
      implements BrokerMessage.Local {}

  LogFileEffectExecutor(
      int self,
      LogFileOperations disk,
      LocalReplicas localReplicas,
      ActorContext<BrokerMessage> context,
      Function<PartitionId, String> partitionNames) {
    this.partitionNames = partitionNames;
    this.self = self;
    this.disk = disk;
    this.localReplicas = localReplicas;
    this.context = context;
  }

  void execute(BrokerEffect.LogFileEffect effect) {
    PartitionId partition = effect.partition();
    switch (effect) {
      case BrokerEffect.RepairLog repair ->
          context.pipeToSelf(
              repair(repair),
              (progress, failure) ->
                  new OperationCompleted(
                      effect,
                      new BrokerInput.RepairProgressed(
                          partition,
                          failure == null
                              ? progress
                              : new RepairProgress.Failed(failure.toString())),
                      null));
      case BrokerEffect.FetchRange fetch -> {
        MissingRange range = fetch.range();
        PeerConnections.get(context.getSystem())
            .tell(
                fetch.from().address(),
                new BrokerMessage.FetchRange(
                    partition,
                    self,
                    range.fromOffset(),
                    range.untilOffset(),
                    range.epoch(),
                    range.isCompacted()));
      }
      case BrokerEffect.SupplyRange supply -> serveRange(supply);
      case BrokerEffect.QuarantineLog _ ->
          startIfReplicaStopped(
              effect, disk::quarantine, new BrokerInput.LogQuarantined(partition));
      case BrokerEffect.EraseLog erase ->
          startIfReplicaStopped(
              effect,
              erase.keepsFiles() ? this::keepFilesAndErase : disk::erase,
              new BrokerInput.ReplicaErased(partition));
      case BrokerEffect.DeleteQuarantined _ ->
          startOperation(effect, disk::deleteQuarantined, null);
      case BrokerEffect.KeepQuarantined _ -> startOperation(effect, disk::keepQuarantined, null);
      case BrokerEffect.TrimQuarantined _ -> startOperation(effect, disk::trimQuarantined, null);
    }
  }

  private CompletionStage<Void> keepFilesAndErase(PartitionId partition) {
    return disk.quarantine(partition)
        .thenCompose(moved -> disk.keepQuarantined(partition))
        .thenCompose(kept -> disk.erase(partition));
  }

  private CompletionStage<RepairProgress> repair(BrokerEffect.RepairLog repair) {
    ActorRef<ReplicaMessage> replica = localReplicas.find(repair.partition());
    if (repair.stopsReplica() && replica != null) {
      replica.tell(new PartitionReplica.Stop());
      return CompletableFuture.completedFuture(new RepairProgress.NeedsStop());
    }
    return disk.repair(repair.partition(), repair.supplied(), repair.stopsReplica());
  }

  /** Reads the batches that another broker has lost, and sends them to that broker. */
  private void serveRange(BrokerEffect.SupplyRange supply) {
    // A retry needs no read of its own, because its sender accepts the response to the first
    // request.
    if (rangeReads.size() >= MAX_CONCURRENT_READS || !rangeReads.add(supply)) {
      return;
    }
    PartitionId partition = supply.partition();
    String name = partitionNames.apply(partition);
    disk.readRange(partition, supply.range(), supply.maxBytes())
        .whenComplete(
            (batches, failure) -> {
              rangeReads.remove(supply);
              if (failure == null) {
                PeerConnections.get(context.getSystem())
                    .tell(
                        supply.to().address(),
                        new BrokerMessage.RangeFetched(
                            partition,
                            self,
                            supply.range().fromOffset(),
                            batches,
                            disk.mayHaveCompacted(partition, supply.range())));
              } else {
                LOG.warn(
                    "Cannot read {} of {} for broker {}, which asks again: {}",
                    supply.range(),
                    name,
                    supply.to().id(),
                    failure.toString());
              }
            });
  }

  /**
   * Starts a file operation if the replica is not running. Otherwise this tells the replica to
   * stop, and relies on the core to repeat the effect.
   */
  private void startIfReplicaStopped(
      BrokerEffect.LogFileEffect effect,
      Function<PartitionId, CompletionStage<Void>> operation,
      BrokerInput result) {
    ActorRef<ReplicaMessage> replica = localReplicas.find(effect.partition());
    if (replica == null) {
      startOperation(effect, operation, result);
    } else {
      replica.tell(new PartitionReplica.Stop());
    }
  }

  /** Starts a file operation in the background, unless the same operation is still running. */
  private void startOperation(
      BrokerEffect.LogFileEffect effect,
      Function<PartitionId, CompletionStage<Void>> operation,
      @Nullable BrokerInput result) {
    if (inProgress.add(effect)) {
      context.pipeToSelf(
          operation.apply(effect.partition()),
          (none, failure) -> new OperationCompleted(effect, result, failure));
    }
  }

  /**
   * Finishes a file operation, and reports it if it failed. Returns the core's next input, if any.
   */
  Optional<BrokerInput> completeOperation(OperationCompleted completed) {
    inProgress.remove(completed.effect());
    String log =
        "the log of %s (%s)"
            .formatted(
                partitionNames.apply(completed.effect().partition()),
                completed.effect().getClass().getSimpleName());
    String label = failureLabels.getOrDefault(completed.effect(), "Moving or deleting " + log);
    if (completed.failure() != null) {
      failureLabels.put(completed.effect(), label);
      BackgroundFailures.get(context.getSystem()).report(label, completed.failure());
      new BackgroundLogger(context)
          .warn(
              "Cannot move or delete {}; the broker tries again, at the latest after its next start",
              log,
              completed.failure());
      return Optional.empty();
    }
    BackgroundFailures.get(context.getSystem()).clear(label);
    failureLabels.remove(completed.effect());
    return Optional.ofNullable(completed.result());
  }
}
