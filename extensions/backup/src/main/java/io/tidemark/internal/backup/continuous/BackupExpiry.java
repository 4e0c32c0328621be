package io.tidemark.internal.backup.continuous;

import static java.util.concurrent.TimeUnit.HOURS;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupExpiryConstraints;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/**
 * Deletes backups that are older than {@code tidemark.backup.retention}, and then the stored
 * records that no remaining backup needs. It keeps the last backup from before the retention
 * period, so that a restore to any time within the period is possible, and the newest backup never
 * expires.
 *
 * <p>A backup must be old by two measures: the wall clock, and the time for which the cluster has
 * been running, measured with monotonic clocks. A backup's ID is the reading of that second measure
 * when the backup was taken. Because both must agree, a wall clock that jumps ahead cannot delete
 * backups.
 */
final class BackupExpiry {
  private static final long MAX_INTERVAL_MS = HOURS.toMillis(1);

  /** How many manifests are deleted at once. They stay in memory, in case one must be put back. */
  private static final int MANIFESTS_AT_ONCE = 8;

  /**
   * The outcome of one run.
   *
   * @param oldest the oldest remaining backup, before which no records are needed; null if this run
   *     did not determine it
   */
  record Result(int deletedBackups, @Nullable BackupManifest oldest) {}

  private final BackupPort port;
  private final BackupSettings settings;
  private final BackupHealth health;
  private boolean running;
  private long nextRunMs;
  private @Nullable BackupManifest oldest;

  /** The backups of the last run that has deleted all unneeded objects, or null. */
  private @Nullable RetainedBackups cleaned;

  BackupExpiry(BackupPort port, BackupSettings settings, BackupHealth health) {
    this.port = port;
    this.settings = settings;
    this.health = health;
  }

  boolean isRunning() {
    return running;
  }

  /**
   * Returns the oldest backup that the last run has kept, or null if that run did not determine it.
   */
  @Nullable BackupManifest oldest() {
    return oldest;
  }

  /** Starts deleting expired backups in the background, if the next run is due. */
  void step(BackupManifest newest) {
    if (running || port.nowMs() < nextRunMs) {
      return;
    }
    long wallClockMs = port.wallClockMs();
    RetainedBackups earlier = cleaned;
    running = true;
    nextRunMs =
        port.nowMs()
            + Math.min(
                MAX_INTERVAL_MS, Math.max(settings.intervalMs(), settings.retentionMs() / 10));
    port.offload(
        catalogs -> deleteExpired(catalogs, newest, earlier, wallClockMs, settings.retentionMs()),
        result -> {
          oldest = result.oldest();
          if (oldest != null) {
            cleaned = new RetainedBackups(oldest, newest);
          }
          running = false;
          health.clearProblem(ProblemSource.EXPIRY);
          if (result.deletedBackups() > 0) {
            port.logInfo(
                "Deleted %s backups that were older than tidemark.backup.retention"
                    .formatted(result.deletedBackups()));
          }
        },
        failure -> {
          running = false;
          nextRunMs = Math.min(nextRunMs, port.nowMs() + settings.intervalMs());
          health.setProblem(
              ProblemSource.EXPIRY, "cannot delete old backups: " + failure.getMessage());
        });
  }

  /**
   * Deletes the expired backups and their objects. This method blocks. If it is interrupted, the
   * next run completes the work.
   *
   * @param earlier the backups of the last complete run, or null
   * @param nowMs the time in ms since 1970. Retention counts back from the newest backup if that is
   *     earlier, so that a cluster that cannot take backups keeps those that it has
   */
  static Result deleteExpired(
      BackupCatalogProvider catalogs,
      BackupManifest newest,
      @Nullable RetainedBackups earlier,
      long nowMs,
      long ownRetentionMs) {
    BackupCatalog catalog = catalogs.catalogAt("");
    ParallelRequests parallel = catalogs.parallelRequests();
    Backup last = newest.backup();
    BackupExpiryConstraints constraints = new BackupExpiryConstraints(catalog, last.clusterId());
    long retentionMs =
        constraints.maxRetentionMs(newest.metadata().brokers().keySet(), ownRetentionMs);
    long horizonMs = Math.min(nowMs, last.timeMs()) - retentionMs;
    long horizonId = Math.min(last.id() - retentionMs, constraints.lowestPinnedBackupId(last));
    List<Backup> old = new ArrayList<>(catalog.list(last.clusterId()));
    BackupManifest oldest = null;
    // Search from newest to oldest, so that one backup with a timestamp in the future does not keep
    // all later ones from expiring.
    while (oldest == null && !old.isEmpty()) {
      Backup candidate = old.remove(old.size() - 1);
      if (candidate.id() <= horizonId && candidate.timeMs() <= horizonMs) {
        oldest = catalog.readIfIntact(candidate);
      }
    }
    if (oldest == null) {
      return new Result(0, null);
    }
    long keptId = oldest.backup().id();
    for (int from = 0; from < old.size(); from += MANIFESTS_AT_ONCE) {
      List<Backup> group = old.subList(from, Math.min(old.size(), from + MANIFESTS_AT_ONCE));
      List<Optional<BackupManifest>> deleted =
          parallel.map(group, it -> Optional.ofNullable(catalog.readIfIntact(it)));
      boolean isPinned;
      try {
        parallel.forEach(group, catalog::delete);
      } finally {
        // Another cluster may have just pinned one of these backups for a restore. It pins before
        // it
        // reads the manifest, so either it notices the deletion, or this check sees the pin and
        // puts
        // the manifest back. One failed deletion does not undo the others.
        isPinned = constraints.lowestPinnedBackupId(last) < keptId;
        if (isPinned) {
          parallel.forEach(deleted, it -> it.ifPresent(catalog::write));
        }
      }
      if (isPinned) {
        return new Result(from, null);
      }
    }
    parallel.forEach(
        catalog.listPartial(last.clusterId()).stream().filter(it -> it.id() < keptId).toList(),
        catalog::deletePartial);
    RetainedBackups retained = new RetainedBackups(oldest, newest);
    deleteObjects(catalogs, oldest, newest, id -> retained.needsVisit(id, earlier, ownRetentionMs));
    return new Result(old.size(), oldest);
  }

  /**
   * Deletes the objects that no backup from the oldest to the newest needs, including those of
   * topics that were deleted before the oldest.
   */
  private static void deleteObjects(
      BackupCatalogProvider catalogs,
      BackupManifest oldest,
      BackupManifest newest,
      Predicate<PartitionId> hasChanged) {
    BackupCatalog catalog = catalogs.catalogAt("");
    ParallelRequests parallel = catalogs.parallelRequests();
    List<PartitionId> partitions =
        catalog.partitions(newest.backup().clusterId()).stream()
            .filter(id -> !oldest.partitions().containsKey(id) || hasChanged.test(id))
            .toList();
    // Work in groups, so that the names of all objects are never in memory at once.
    for (List<PartitionId> group :
        partitions.stream()
            .gather(Gatherers.windowFixed(ParallelRequests.MAX_IN_FLIGHT))
            .toList()) {
      List<List<String>> unneeded =
          parallel.map(group, id -> findUnneeded(catalog, id, oldest, newest));
      parallel.forEach(unneeded.stream().flatMap(List::stream).toList(), catalog.store()::delete);
    }
  }

  /** Returns the full names of the partition's objects that can be deleted. This method blocks. */
  private static List<String> findUnneeded(
      BackupCatalog catalog, PartitionId id, BackupManifest oldest, BackupManifest newest) {
    PartitionFolder folder = catalog.folder(newest.backup().clusterId(), id);
    BackupManifest.PartitionRange first = oldest.partitions().get(id);
    if (first != null) {
      LogRange last = newest.partitions().getOrDefault(id, first).range();
      return ArchiveListing.list(folder).markUnneeded(folder, first.range(), last).stream()
          .map(name -> folder.path() + name)
          .toList();
    }
    // Keep the objects if a forced quorum recovery has undone the topic's deletion.
    boolean isGone =
        oldest.metadata().isDeleted(id)
            && !newest.metadata().topicsById().containsKey(id.topicId());
    return isGone ? catalog.store().list(folder.path(), "", Integer.MAX_VALUE) : List.of();
  }
}
