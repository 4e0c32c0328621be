package io.tidemark.internal.backup.continuous;

import io.tidemark.common.Backup;
import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupExpiryConstraints;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Deletes old backups, and then the objects that only they have needed. The last backup before the
 * horizon stays, so each later time can be restored, and the newest backup never expires.
 *
 * <p>A backup must be old by the agreed time, and by its ID, which is the cluster's stopwatch. So
 * no wrong clock deletes one, not even on a single node.
 */
final class BackupExpiry {
  private static final long MAX_PAUSE_MS = 3_600_000;

  /**
   * @param oldest no backup or restore needs records from before it; null if that is not known
   */
  record Result(int deletedBackups, BackupManifest oldest) {}

  private final BackupPort port;
  private final BackupSettings settings;
  private final BackupHealth health;
  private boolean running;
  private long runAt;
  private BackupManifest oldest;

  BackupExpiry(BackupPort port, BackupSettings settings, BackupHealth health) {
    this.port = port;
    this.settings = settings;
    this.health = health;
  }

  boolean isRunning() {
    return running;
  }

  /** That of the last {@link Result}. */
  BackupManifest oldest() {
    return oldest;
  }

  void step(BackupManifest newest) {
    if (running || port.nowMs() < runAt) {
      return;
    }
    long now = port.wallClockMs();
    running = true;
    runAt =
        port.nowMs()
            + Math.min(MAX_PAUSE_MS, Math.max(settings.intervalMs(), settings.retentionMs() / 10));
    port.offload(
        catalogs -> run(catalogs.at(""), newest, now, settings.retentionMs()),
        result -> {
          oldest = result.oldest();
          running = false;
          health.clear(ProblemSource.EXPIRY);
          if (result.deletedBackups() > 0) {
            port.report(
                false,
                "Deleted %s backups that were older than tidemark.backup.retention"
                    .formatted(result.deletedBackups()));
          }
        },
        failure -> {
          running = false;
          runAt = Math.min(runAt, port.nowMs() + settings.intervalMs());
          health.set(ProblemSource.EXPIRY, "cannot delete old backups: " + failure.getMessage());
        });
  }

  /**
   * Blocks. The next run completes an interrupted one.
   *
   * @param nowMs ms since the epoch. The retention counts from the newest backup if that is older,
   *     so that a cluster that cannot take backups keeps those that it has
   */
  static Result run(BackupCatalog catalog, BackupManifest newest, long nowMs, long ownRetentionMs) {
    Backup last = newest.backup();
    BackupExpiryConstraints holds = new BackupExpiryConstraints(catalog, last.clusterId());
    long retentionMs = holds.retentionMs(newest.metadata().brokers().keySet(), ownRetentionMs);
    long horizonMs = Math.min(nowMs, last.timeMs()) - retentionMs;
    long horizonId = Math.min(last.id() - retentionMs, holds.pinnedFrom(last));
    List<Backup> old = new ArrayList<>(catalog.list(last.clusterId()));
    BackupManifest oldest = null;
    // From the end, so that a backup with a time in the future does not keep all later ones.
    while (oldest == null && !old.isEmpty()) {
      Backup it = old.remove(old.size() - 1);
      oldest = it.id() <= horizonId && it.timeMs() <= horizonMs ? catalog.readIfIntact(it) : null;
    }
    if (oldest == null) {
      return new Result(0, null);
    }
    long keptId = oldest.backup().id();
    for (Backup backup : old) {
      BackupManifest deleted = catalog.readIfIntact(backup);
      catalog.delete(backup);
      // A restore pins first, and then reads its cut. So one of the two sees the other.
      if (holds.pinnedFrom(last) < keptId) {
        Optional.ofNullable(deleted).ifPresent(catalog::write);
        return new Result(old.indexOf(backup), null);
      }
    }
    catalog.listPartial(last.clusterId()).stream()
        .filter(it -> it.id() < keptId)
        .forEach(catalog::deletePartial);
    deleteObjects(catalog, oldest, newest);
    return new Result(old.size(), oldest);
  }

  private static void deleteObjects(
      BackupCatalog catalog, BackupManifest oldest, BackupManifest newest) {
    UUID cluster = newest.backup().clusterId();
    for (PartitionId id : catalog.partitions(cluster)) {
      PartitionFolder folder = catalog.folder(cluster, id);
      BackupManifest.PartitionRange first = oldest.partitions().get(id);
      if (first != null) {
        LogRange last = newest.partitions().getOrDefault(id, first).range();
        ArchiveListing.list(folder).deleteUnneeded(folder, first.range(), last);
      } else if (oldest.metadata().isDeleted(id)
          // A forced recovery can undo a deletion.
          && !newest.metadata().topicsById().containsKey(id.topicId())) {
        catalog.store().list(folder.path(), "", Integer.MAX_VALUE).forEach(catalog.store()::delete);
      }
    }
  }
}
