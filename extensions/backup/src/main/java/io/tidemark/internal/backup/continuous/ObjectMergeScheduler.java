package io.tidemark.internal.backup.continuous;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.ObjectMergePass;
import io.tidemark.internal.backup.archive.ObjectMergePolicy;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Schedules the merging of small objects in the backup store, on the active controller. Frequent
 * uploads create many small objects, which make restores slow. An {@link ObjectMergePass} merges
 * those of one partition, and drops records that no backup needs any more.
 *
 * <p>A round also begins after old backups have expired, so that deleted records leave the store.
 * It skips the idle partitions ({@link RetainedBackups}). The objects that a merge has replaced are
 * deleted in a second pass up to 30 seconds later, so that a concurrent listing of the store does
 * not miss both the old and the new objects.
 */
public final class ObjectMergeScheduler {
  private static final int UPLOADS_PER_ROUND = 12;

  /**
   * The maximum number of concurrent merge passes. At 200 ms for each request, they merge an hour's
   * uploads of 10,000 partitions in about 20 minutes. Their memory has a separate limit.
   */
  private static final int MAX_CONCURRENT_PASSES = 32;

  /** How long replaced objects stay, so that no listing misses both them and their replacement. */
  private static final long GRACE_MS = 30_000;

  private final BackupPort port;
  private final BackupSettings settings;
  private final BackupHealth health;
  private final Consumer<ObjectStoreException> onLoss;
  private final Deque<PartitionId> queue = new ArrayDeque<>();

  /**
   * The partitions that need a second pass in this round, to delete replaced objects or to retry
   * after a failure.
   */
  private final Set<PartitionId> needsSecondPass = new LinkedHashSet<>();

  /** The partitions that the next round must visit even if they have no new records. */
  private final Set<PartitionId> unfinished = new HashSet<>();

  /**
   * The oldest backup when this round began; null until some backup is older than the retention.
   */
  private @Nullable BackupManifest oldest;

  /** The newest backup when this round began; null before the first round. */
  private @Nullable BackupManifest newest;

  private boolean isSecondPass;
  private int runningPasses;
  private long nextRoundMs;
  private long graceDeadlineMs;

  /** Whether a pass has failed since the queue was last filled. */
  private boolean hasFailed;

  public ObjectMergeScheduler(
      BackupPort port,
      BackupSettings settings,
      BackupHealth health,
      Consumer<ObjectStoreException> onLoss) {
    this.onLoss = onLoss;
    this.port = port;
    this.settings = settings;
    this.health = health;
  }

  /**
   * Brings the next round forward, because a backup on request adds an object to each active
   * partition, just as a regular upload does.
   */
  void handleBackupRequested() {
    nextRoundMs -= settings.uploadIntervalMs();
  }

  /**
   * Starts merge passes up to the concurrency limit, and begins the next round over the partitions
   * when it is due.
   *
   * @param oldestBackup the oldest backup that the expiry has kept; null for none
   * @param newestBackup the newest backup
   */
  public void step(@Nullable BackupManifest oldestBackup, BackupManifest newestBackup) {
    if (runningPasses == 0 && queue.isEmpty() && port.nowMs() >= graceDeadlineMs) {
      isSecondPass = !needsSecondPass.isEmpty();
      queue.addAll(needsSecondPass);
      needsSecondPass.clear();
      hasFailed = false;
      boolean hasExpired =
          oldestBackup != null
              && (oldest == null || !oldest.backup().equals(oldestBackup.backup()));
      if (!isSecondPass && (hasExpired || newest == null || port.nowMs() >= nextRoundMs)) {
        beginRound(oldestBackup, newestBackup);
      }
    }
    while (runningPasses < MAX_CONCURRENT_PASSES && !queue.isEmpty()) {
      startPass(queue.remove());
    }
  }

  /** Queues the partitions of both backups that have changed or have work left. */
  private void beginRound(@Nullable BackupManifest oldestBackup, BackupManifest newestBackup) {
    RetainedBackups earlier = newest == null ? null : new RetainedBackups(oldest, newest);
    RetainedBackups current = new RetainedBackups(oldestBackup, newestBackup);
    nextRoundMs = port.nowMs() + UPLOADS_PER_ROUND * settings.uploadIntervalMs();
    oldest = oldestBackup;
    newest = newestBackup;
    Set<PartitionId> all = new LinkedHashSet<>(newestBackup.partitions().keySet());
    if (oldestBackup != null) {
      all.addAll(oldestBackup.partitions().keySet());
    }
    all.removeIf(
        partition ->
            !unfinished.contains(partition)
                && !current.needsVisit(partition, earlier, settings.retentionMs()));
    unfinished.clear();
    queue.addAll(all);
    clearProblemIfDone();
  }

  /** Merges and trims the objects of one partition in the background. */
  private void startPass(PartitionId id) {
    BackupManifest last = latestManifestWith(id);
    BackupManifest.PartitionRange first = oldest == null ? null : oldest.partitions().get(id);
    TopicConfig config = last.metadata().requireTopic(id.topicId()).config();
    ObjectMergePolicy policy =
        ObjectMergePolicy.forRetention(config.retentionBytes(), config.retentionMs());
    runningPasses++;
    port.offload(
        catalogs -> {
          PartitionFolder folder = catalogs.catalogAt("").folder(last.backup().clusterId(), id);
          return new ObjectMergePass(
                  folder,
                  ArchiveListing.list(folder),
                  catalogs.prefetchThreads(),
                  catalogs.mergeMemory())
              .run(first == null ? null : first.range(), last.requirePartition(id).range(), policy);
        },
        hasWritten -> {
          if (hasWritten) {
            scheduleAnotherPass(id);
          }
          runningPasses--;
          clearProblemIfDone();
        },
        failure -> {
          if (failure instanceof ObjectStoreException it && it.isMissingOrDamaged()) {
            onLoss.accept(it);
          } else {
            hasFailed = true;
            nextRoundMs = Math.min(nextRoundMs, port.nowMs() + settings.intervalMs());
            health.setProblem(
                BackupHealth.ProblemSource.MERGES,
                "cannot merge or trim objects: " + failure.getMessage());
          }
          scheduleAnotherPass(id);
          runningPasses--;
          clearProblemIfDone();
        });
  }

  /**
   * Returns the round's newest backup, or its oldest backup for a partition that has since been
   * deleted.
   */
  private BackupManifest latestManifestWith(PartitionId id) {
    if (newest != null && newest.partitions().containsKey(id)) {
      return newest;
    }
    return requireNonNull(oldest, "a queued partition is in the newest or the oldest backup");
  }

  /**
   * Schedules a second pass over the partition after the grace period or, if this was the second
   * pass, a visit in the next round.
   */
  private void scheduleAnotherPass(PartitionId id) {
    if (isSecondPass) {
      unfinished.add(id);
    } else {
      needsSecondPass.add(id);
    }
    graceDeadlineMs =
        port.nowMs()
            + Math.min(
                GRACE_MS,
                Math.min(settings.intervalMs(), UPLOADS_PER_ROUND * settings.uploadIntervalMs()));
  }

  private void clearProblemIfDone() {
    if (runningPasses == 0 && queue.isEmpty() && !hasFailed) {
      health.clearProblem(BackupHealth.ProblemSource.MERGES);
    }
  }
}
