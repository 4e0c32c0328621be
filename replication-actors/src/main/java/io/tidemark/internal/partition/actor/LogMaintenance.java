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
    if (effect instanceof ReplicaEffect.CheckRetention) {
      context.getSelf().tell(new CheckRetention());
    } else if (effect instanceof ReplicaEffect.CheckCompaction) {
      context.getSelf().tell(new CheckCompaction());
    } else if (effect instanceof ReplicaEffect.RunCompactionStep step) {
      context.pipeToSelf(log.runCompactionStep(step.compactor()), CompactionStepCompleted::new);
    } else {
      backups.execute(effect);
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
    String reason = null;
    if (step.failure() != null) {
      reason = LogAccess.reasonOf(step.failure());
      failureListener.accept(step.failure());
    }
    return new ReplicaInput.CompactionStepCompleted(step.progress(), reason, log.diskSpace());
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
