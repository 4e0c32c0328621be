package io.tidemark.backup;

import io.tidemark.archive.ArchivedLog;
import io.tidemark.archive.LogRange;
import io.tidemark.archive.PartitionFolder;
import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Cut;
import io.tidemark.common.Backup;
import io.tidemark.protocol.PartitionId;
import java.util.List;
import java.util.UUID;

/**
 * Deletes old backups, and then the objects that only they have needed. The last backup before the
 * horizon stays, so each later time can be restored, and the newest backup never expires.
 */
final class Expiry {

  private Expiry() {}

  /**
   * Blocks. The next run completes an interrupted one.
   *
   * @param nowMs ms since the epoch. The retention counts from the newest backup if that is older,
   *     so that a cluster that cannot take backups keeps those that it has
   * @return the number of deleted backups
   */
  static int run(Catalog catalog, Cut newest, long nowMs, long retentionMs) {
    long horizonMs = Math.min(nowMs, newest.backup().timeMs()) - retentionMs;
    UUID cluster = newest.backup().clusterId();
    List<Backup> old =
        catalog.list(cluster).stream().takeWhile(it -> it.timeMs() <= horizonMs).toList();
    if (old.isEmpty()) {
      return 0;
    }
    Cut oldest = catalog.read(old.get(old.size() - 1));
    old.subList(0, old.size() - 1).forEach(catalog::delete);
    for (PartitionId id : catalog.partitions(cluster)) {
      PartitionFolder folder = catalog.folder(cluster, id);
      Cut.Part first = oldest.partitions().get(id);
      if (first != null) {
        LogRange last = newest.partitions().getOrDefault(id, first).range();
        ArchivedLog.list(folder).deleteUnneeded(folder, first.range(), last);
      } else if (oldest.metadata().isDeleted(id)) {
        catalog.store().list(folder.path(), "", Integer.MAX_VALUE).forEach(catalog.store()::delete);
      }
    }
    return old.size() - 1;
  }
}
