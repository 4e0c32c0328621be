package io.tidemark.internal.backup.restore;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.ownership.ClusterLineage;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The backup that was chosen for a restore request, together with the restore's initial state for
 * the metadata log. {@link #select} searches the object store for the newest backup at or before
 * the requested time. If the backups of several clusters could be meant, it fails rather than
 * guess.
 */
public record SelectedBackup(BackupManifest manifest, RestoreState restore) {

  /**
   * How many partial manifests are searched for a topic. If all of them lack it, that topic is
   * probably the one that could not be backed up.
   */
  private static final int MAX_PARTIAL_MANIFESTS = 32;

  /**
   * Selects the backup for a restore request. This method blocks.
   *
   * @param ownClusterId the ID of the restoring cluster
   * @throws IllegalArgumentException if no backup matches, or backups of several clusters do
   */
  static SelectedBackup select(BackupTask task, UUID ownClusterId, BackupCatalogProvider catalogs) {
    BackupManifest manifest = chooseManifest(task, ownClusterId, catalogs.catalogAt(task.url()));
    RestoreState clusterRestore =
        new RestoreState(
            RestoreState.Phase.NONE,
            task.url(),
            manifest.backup(),
            task.timeMs(),
            RestoreState.TopicCopy.NONE,
            0);
    if (task.topic().isEmpty()) {
      return new SelectedBackup(manifest, clusterRestore);
    }
    if (TopicName.isInternal(task.topic()) || TopicName.isInternal(task.newName())) {
      throw new IllegalArgumentException(
          "cannot restore topic '%s' as '%s': internal topics return only with the whole cluster"
              .formatted(task.topic(), task.newName()));
    }
    if (!hasTopic(manifest, task)) {
      throw new IllegalArgumentException(
          "the backup of %s has no topic '%s'; choose a time at which it existed"
              .formatted(manifest.backup().time(), task.topic()));
    }
    RestoreState.TopicCopy copy =
        new RestoreState.TopicCopy(
            task.topic(),
            task.newName(),
            readCommittingProducerIds(manifest, clusterRestore, catalogs));
    return new SelectedBackup(
        manifest,
        new RestoreState(
            clusterRestore.phase(),
            clusterRestore.url(),
            clusterRestore.backup(),
            clusterRestore.askedMs(),
            copy,
            0));
  }

  /**
   * Chooses the cluster first, and then its backup. The requested time must not select another
   * cluster merely because the intended one has no backup that old.
   */
  private static BackupManifest chooseManifest(
      BackupTask task, UUID ownClusterId, BackupCatalog catalog) {
    boolean isWholeCluster = task.topic().isEmpty();
    UUID cluster = task.clusterId();
    if (cluster == null) {
      boolean usesOwn =
          !isWholeCluster
              && (task.url().isEmpty()
                  || catalog.store().listFolders("").contains(ownClusterId + "/"));
      cluster = usesOwn ? ownClusterId : onlyOtherCluster(task, ownClusterId, catalog);
    }
    List<Backup> all =
        isWholeCluster && cluster.equals(ownClusterId) ? List.of() : catalog.list(cluster);
    Backup latestComplete = latestFirst(all, task).findFirst().orElse(null);
    if (!isWholeCluster) {
      for (Backup candidate :
          latestFirst(catalog.listPartial(cluster), task)
              .filter(it -> latestComplete == null || it.id() > latestComplete.id())
              .limit(MAX_PARTIAL_MANIFESTS)
              .toList()) {
        BackupManifest partial = catalog.read(candidate);
        if (hasTopic(partial, task)) {
          return partial;
        }
      }
    }
    BackupManifest manifest = latestComplete == null ? null : catalog.read(latestComplete);
    if (manifest == null || (isWholeCluster && manifest.topics().isEmpty())) {
      throw noBackupException(task, "cluster " + cluster, catalog);
    }
    return manifest;
  }

  private static boolean hasTopic(BackupManifest manifest, BackupTask task) {
    return manifest.topics().stream().anyMatch(it -> it.name().equals(task.topic()));
  }

  /**
   * Returns the backups up to the requested time, newest first. If no time was requested, they are
   * ordered by ID, because a wrong clock can put timestamps out of order.
   */
  private static Stream<Backup> latestFirst(List<Backup> backups, BackupTask task) {
    Comparator<Backup> order =
        Comparator.comparingLong(it -> task.timeMs() == Long.MAX_VALUE ? 0 : it.timeMs());
    return backups.stream()
        .filter(it -> it.timeMs() <= task.timeMs())
        .sorted(order.thenComparingLong(Backup::id).reversed());
  }

  /**
   * Returns the only other cluster with backups in the store, or fails. The restoring cluster is
   * ignored, because it may already have backed up its own empty state there.
   */
  private static UUID onlyOtherCluster(BackupTask task, UUID ownClusterId, BackupCatalog catalog) {
    List<Backup> others =
        catalog.list().stream().filter(it -> !it.clusterId().equals(ownClusterId)).toList();
    // Avoid reading manifests if there is only one cluster, so that a corrupt latest manifest does
    // not prevent restoring an earlier one.
    if (others.stream().map(Backup::clusterId).distinct().count() == 1) {
      return others.get(0).clusterId();
    }
    List<ClusterLineage.Member> members =
        ClusterLineage.readFrom(catalog, /* skipsUnreadable= */ false).members().stream()
            .filter(it -> !it.id().equals(ownClusterId) && it.origin().sinceMs() <= task.timeMs())
            .toList();
    if (members.size() == 1) {
      return members.get(0).id();
    }
    if (members.isEmpty()) {
      throw noBackupException(task, "another cluster", catalog);
    }
    throw new IllegalArgumentException(
        "%s has backups of several clusters; choose one by its ID: %s"
            .formatted(catalog.store().urlOf(""), members));
  }

  private static IllegalArgumentException noBackupException(
      BackupTask task, String cluster, BackupCatalog catalog) {
    return new IllegalArgumentException(
        "%s has no backup of %s with topics%s; list its backups"
            .formatted(
                catalog.store().urlOf(""),
                cluster,
                task.timeMs() == Long.MAX_VALUE
                    ? ""
                    : " at or before " + Instant.ofEpochMilli(task.timeMs())));
  }

  /**
   * Returns the producer IDs of transactions that were in the middle of committing at the time of
   * the backup. The backup has all of their records but may lack their markers, which the restore
   * of a single topic must add.
   */
  private static List<Long> readCommittingProducerIds(
      BackupManifest manifest, RestoreState clusterRestore, BackupCatalogProvider catalogs) {
    Map<String, Long> committing = new TreeMap<>();
    for (PartitionId id : manifest.metadata().partitionsOf(TopicName.TRANSACTIONS)) {
      BackupLogReader source = new BackupLogReader(catalogs, clusterRestore, id);
      LogState log = LogState.EMPTY;
      for (LogEvent event = source.readNextEvent(log);
          event != null;
          event = source.readNextEvent(log)) {
        log = log.apply(event);
        if (event instanceof LogEvent.BatchesAppended appended) {
          appended.content().list().forEach(batch -> trackCommits(batch, committing));
        }
      }
    }
    return List.copyOf(committing.values());
  }

  /**
   * Applies a batch of a transaction coordinator's log to the map that holds, by transactional ID,
   * the producer IDs of the transactions that are committing.
   */
  private static void trackCommits(RecordBatch batch, Map<String, Long> committing) {
    for (Record record : batch.records()) {
      if (TransactionRecord.CODEC.decode(valueOf(record))
              instanceof TransactionRecord.Changed change
          && change.epoch() == batch.leaderEpoch()) {
        committing.remove(change.id());
        if (change.state() == TransactionState.PREPARE_COMMIT) {
          committing.put(change.id(), change.marker().producerId());
        }
      }
    }
  }

  /** Returns a copy of the value of a coordinator's record, which always has one. */
  public static byte[] valueOf(Record record) {
    byte[] bytes = new byte[record.requireValue().remaining()];
    record.requireValue().duplicate().get(bytes);
    return bytes;
  }
}
