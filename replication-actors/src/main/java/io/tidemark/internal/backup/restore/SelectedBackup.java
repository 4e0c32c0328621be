package io.tidemark.internal.backup.restore;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.ownership.ClusterLineage;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupCatalogProvider;
import io.tidemark.internal.catalog.BackupLogReader;
import io.tidemark.internal.catalog.BackupManifest;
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

/** The backup that a restore uses, and the first state of that restore. */
public record SelectedBackup(BackupManifest cut, RestoreState restore) {

  /** If so many partial cuts lack a topic, it is the reason why they are partial. */
  private static final int MAX_PARTIAL = 32;

  /**
   * Blocks.
   *
   * @param own the ID of the cluster that restores
   * @param hasStore whether that cluster can keep old records in a store
   * @throws IllegalArgumentException when no backup fits, or several clusters' do
   */
  static SelectedBackup of(
      BackupTask task, UUID own, boolean hasStore, BackupCatalogProvider catalogs) {
    BackupManifest cut = choose(task, own, catalogs.at(task.url()));
    RestoreState whole =
        new RestoreState(
            RestoreState.Phase.NONE,
            task.url(),
            cut.backup(),
            task.timeMs(),
            RestoreState.TopicCopy.NONE,
            hasStore,
            0);
    if (task.topic().isEmpty()) {
      return new SelectedBackup(cut, whole);
    }
    if (TopicName.isInternal(task.topic()) || TopicName.isInternal(task.newName())) {
      throw new IllegalArgumentException(
          "cannot restore topic '%s' as '%s': internal topics return only with the whole cluster"
              .formatted(task.topic(), task.newName()));
    }
    if (!hasTopic(cut, task)) {
      throw new IllegalArgumentException(
          "the backup of %s has no topic '%s'; choose a time at which it existed"
              .formatted(cut.backup().time(), task.topic()));
    }
    RestoreState.TopicCopy copy =
        new RestoreState.TopicCopy(task.topic(), task.newName(), commits(cut, whole, catalogs));
    return new SelectedBackup(
        cut,
        new RestoreState(
            whole.phase(), whole.url(), whole.backup(), whole.askedMs(), copy, false, 0));
  }

  /** The time never decides between clusters: the right one may just have no backup of it. */
  private static BackupManifest choose(BackupTask task, UUID own, BackupCatalog catalog) {
    boolean isWhole = task.topic().isEmpty();
    UUID cluster = task.clusterId();
    if (cluster == null) {
      boolean usesOwn =
          !isWhole && (task.url().isEmpty() || catalog.store().folders("").contains(own + "/"));
      cluster = usesOwn ? own : onlyOther(task, own, catalog);
    }
    List<Backup> all = isWhole && cluster.equals(own) ? List.of() : catalog.list(cluster);
    Backup whole = latestFirst(all, task).findFirst().orElse(null);
    if (!isWhole) {
      for (Backup it :
          latestFirst(catalog.listPartial(cluster), task)
              .filter(it -> whole == null || it.id() > whole.id())
              .limit(MAX_PARTIAL)
              .toList()) {
        BackupManifest partial = catalog.read(it);
        if (hasTopic(partial, task)) {
          return partial;
        }
      }
    }
    BackupManifest cut = whole == null ? null : catalog.read(whole);
    if (cut == null || isWhole && cut.topics().isEmpty()) {
      throw noBackup(task, "cluster " + cluster, catalog);
    }
    return cut;
  }

  private static boolean hasTopic(BackupManifest cut, BackupTask task) {
    return cut.topics().stream().anyMatch(it -> it.name().equals(task.topic()));
  }

  /** After a wrong clock, the order of times is not that of the backups. */
  private static Stream<Backup> latestFirst(List<Backup> backups, BackupTask task) {
    Comparator<Backup> order =
        Comparator.comparingLong(it -> task.timeMs() == Long.MAX_VALUE ? 0 : it.timeMs());
    return backups.stream()
        .filter(it -> it.timeMs() <= task.timeMs())
        .sorted(order.thenComparingLong(Backup::id).reversed());
  }

  /** A new cluster with the same store makes backups of its own, which nobody wants back. */
  private static UUID onlyOther(BackupTask task, UUID own, BackupCatalog catalog) {
    List<Backup> others =
        catalog.list().stream().filter(it -> !it.clusterId().equals(own)).toList();
    // A damaged last cut must not keep an operator from an earlier one.
    if (others.stream().map(Backup::clusterId).distinct().count() == 1) {
      return others.get(0).clusterId();
    }
    List<ClusterLineage.Member> members =
        ClusterLineage.in(catalog, false).members().stream()
            .filter(it -> !it.id().equals(own) && it.origin().sinceMs() <= task.timeMs())
            .toList();
    if (members.size() == 1) {
      return members.get(0).id();
    }
    throw members.isEmpty()
        ? noBackup(task, "another cluster", catalog)
        : new IllegalArgumentException(
            "%s has backups of several clusters; choose one by its ID: %s"
                .formatted(catalog.store().urlOf(""), members));
  }

  private static IllegalArgumentException noBackup(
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

  /** Such a transaction has all of its records in the cut, and perhaps some of its markers. */
  private static List<Long> commits(
      BackupManifest cut, RestoreState whole, BackupCatalogProvider catalogs) {
    Map<String, Long> decided = new TreeMap<>();
    for (PartitionId id : cut.metadata().partitionsOf(TopicName.TRANSACTIONS)) {
      BackupLogReader source = new BackupLogReader(catalogs, whole, id);
      LogState log = LogState.EMPTY;
      for (LogEvent event = source.next(log); event != null; event = source.next(log)) {
        log = log.apply(event);
        if (event instanceof LogEvent.BatchesAppended appended) {
          appended.content().list().forEach(batch -> note(batch, decided));
        }
      }
    }
    return List.copyOf(decided.values());
  }

  private static void note(RecordBatch batch, Map<String, Long> decided) {
    for (Record record : batch.records()) {
      if (TransactionRecord.CODEC.decode(valueOf(record)) instanceof TransactionRecord.Changed it
          && it.epoch() == batch.leaderEpoch()) {
        decided.remove(it.id());
        if (it.state() == TransactionState.PREPARE_COMMIT) {
          decided.put(it.id(), it.marker().producerId());
        }
      }
    }
  }

  public static byte[] valueOf(Record record) {
    byte[] bytes = new byte[record.value().remaining()];
    record.value().duplicate().get(bytes);
    return bytes;
  }
}
