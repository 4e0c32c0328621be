package io.tidemark.internal.partition.actor;

import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.internal.clock.actor.ClusterClock;
import io.tidemark.internal.log.compaction.CompactionStepResult;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the background work on a replica's log: retention, compaction, uploads to the object
 * store, and restoring from a backup. It executes each {@link ReplicaEffect.Maintenance}, and turns
 * the result into an input for the replica's core.
 *
 * <p>This class is a part of the replica's actor, and may be used only on that actor's thread. Work
 * that blocks runs on other threads, and reports back with a message.
 */
final class LogMaintenance {
  record CheckRetention() implements PartitionReplicaMessage {}

  record ErasureCompleted(@Nullable Throwable failure) implements PartitionReplicaMessage {}

  record CheckCompaction() implements PartitionReplicaMessage {}

  record CompactionStepCompleted(
      @Nullable CompactionStepResult progress, @Nullable Throwable failure)
      implements PartitionReplicaMessage {}

  private final ActorContext<ReplicaMessage> context;
  private final LogAccess log;
  private final ReplicaBackups backups;
  private final ClusterClock clock;

  /** Receives the failures of work that reads the log, because they may reveal damaged files. */
  private final Consumer<Throwable> failureListener;

  LogMaintenance(
      ActorContext<ReplicaMessage> context,
      LogAccess log,
      ReplicaBackups backups,
      Consumer<Throwable> failureListener) {
    this.context = context;
    this.log = log;
    this.backups = backups;
    this.failureListener = failureListener;
    this.clock = ClusterClock.get(context.getSystem());
  }

  /** Starts the work that the effect describes. Its result reaches the actor as a message. */
  void execute(ReplicaEffect.Maintenance effect) {
    switch (effect) {
      case ReplicaEffect.CheckRetention _ -> context.getSelf().tell(new CheckRetention());
      case ReplicaEffect.EraseDeletedRecords erase ->
          context.pipeToSelf(
              log.eraseBelow(erase.belowOffset()), (_, failure) -> new ErasureCompleted(failure));
      case ReplicaEffect.CheckCompaction _ -> context.getSelf().tell(new CheckCompaction());
      case ReplicaEffect.RunCompactionStep step ->
          context.pipeToSelf(log.runCompactionStep(step.compactor()), CompactionStepCompleted::new);
      case ReplicaEffect.UploadTask _, ReplicaEffect.ReadBackup _ -> backups.execute(effect);
    }
  }

  ReplicaInput retentionCheck() {
    boolean diskNearlyFull = log.diskSpace().nearlyFull();
    return new ReplicaInput.CheckRetention(clock.now().reachedMs(diskNearlyFull), diskNearlyFull);
  }

  ReplicaInput compactionCheck() {
    return new ReplicaInput.CheckCompaction(
        clock.now().reachedMs(), log.diskSpace(), UUID.randomUUID());
  }

  /** Reports the failure of a compaction step, if any, and returns the step's result. */
  ReplicaInput completeStep(CompactionStepCompleted step) {
    return new ReplicaInput.CompactionStepCompleted(
        step.progress(), report(step.failure()), log.diskSpace());
  }

  /** Reports the failure of an erasure, if any, and returns the erasure's result. */
  ReplicaInput completeErasure(ErasureCompleted erasure) {
    return new ReplicaInput.ErasureCompleted(report(erasure.failure()));
  }

  /** Passes a failure to the listener, and returns its reason. Returns null for no failure. */
  private @Nullable String report(@Nullable Throwable failure) {
    if (failure == null) {
      return null;
    }
    failureListener.accept(failure);
    return LogAccess.reasonOf(failure);
  }

  /** Starts or cancels the periodic retention check. A running timer keeps its schedule. */
  void scheduleRetentionChecks(
      TimerScheduler<ReplicaMessage> timers, boolean enabled, long intervalMs) {
    CheckRetention tick = new CheckRetention();
    if (!enabled) {
      timers.cancel(tick);
    } else if (!timers.isTimerActive(tick)) {
      timers.startTimerWithFixedDelay(tick, Duration.ofMillis(intervalMs));
    }
  }

  /** Frees the backup data that was downloaded in advance, unless the replica may restore now. */
  void maybeReleaseReadAhead(boolean hasRestoreTurn) {
    backups.maybeReleaseReadAhead(hasRestoreTurn);
  }

  /** Stops uploads and downloads, because the replica has stopped. */
  void close() {
    backups.close();
  }
}
