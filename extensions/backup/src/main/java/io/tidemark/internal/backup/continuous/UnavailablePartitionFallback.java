package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.restore.SelectedBackup;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatches;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Lets a backup complete although some partitions have no reachable leader, by taking their offset
 * ranges from the previous backup. Otherwise one offline partition would prevent backups of the
 * whole cluster.
 *
 * <p>Those partitions are then older than the rest. The fallback is therefore not used if it could
 * restore only part of a transaction, or if an unavailable partition belongs to an internal topic,
 * such as those of entities, state machines and consumer groups.
 */
record UnavailablePartitionFallback(
    BackupManifest manifest, BackupManifest lastBackup, List<PartitionId> unavailable) {

  /**
   * Returns whether the older ranges can be used without splitting a transaction or rolling back an
   * internal topic. This method blocks.
   */
  boolean isSafe(BackupCatalog catalog) {
    MetadataImage image = manifest.metadata();
    return lastBackup.backup().id() < manifest.backup().id()
        && !manifest.partitions().isEmpty()
        && lastBackup.partitions().keySet().containsAll(unavailable)
        && unavailable.stream()
            .noneMatch(it -> TopicName.isInternal(image.requireTopic(it.topicId()).name()))
        && image.partitionsOf(TopicName.TRANSACTIONS).stream()
            .noneMatch(it -> maySplitTransaction(it, catalog));
  }

  /**
   * Returns whether the fallback could split a transaction, judging by what one transaction
   * coordinator has written since the last backup.
   */
  private boolean maySplitTransaction(PartitionId coordinator, BackupCatalog catalog) {
    LogRange currentRange = manifest.requirePartition(coordinator).range();
    BackupManifest.PartitionRange part = lastBackup.partitions().get(coordinator);
    long from = part == null ? 0 : part.range().endOffset();
    LeaderEpochs epochs = part == null ? LeaderEpochs.EMPTY : part.range().epochs();
    if (from > currentRange.endOffset()
        || (from > currentRange.startOffset()
            && currentRange.epochs().epochAt(from - 1) != epochs.epochAt(from - 1))) {
      // The log has diverged from the last backup in an unclean election, so a split cannot be
      // ruled out.
      return true;
    }
    // Combine the leader epochs of both backups, because the log may now start after the last
    // backup's end.
    int lastBackupEpoch = epochs.latest();
    List<LeaderEpochs.Entry> combinedEpochs =
        Stream.concat(
                epochs.entries().stream()
                    .filter(it -> it.startOffset() < currentRange.startOffset()),
                currentRange.epochs().entries().stream().filter(it -> it.epoch() > lastBackupEpoch))
            .toList();
    PartitionFolder folder = catalog.folder(manifest.backup().clusterId(), coordinator);
    CoveringObjects cover =
        ArchiveListing.listOriginalUploads(
            new LogRange(
                from,
                currentRange.endOffset(),
                from < currentRange.startOffset()
                    ? LeaderEpochs.of(combinedEpochs)
                    : currentRange.epochs()),
            folder);
    return !cover.isComplete()
        || cover.objects().stream()
            .anyMatch(it -> splitsTransaction(ArchivedObject.open(folder, it), cover));
  }

  /**
   * Returns whether an object of a transaction coordinator's log has a record in the covered range
   * that rules out the fallback.
   */
  private boolean splitsTransaction(ArchivedObject object, CoveringObjects cover) {
    return IntStream.range(0, object.rangeCount())
        .boxed()
        .flatMap(it -> RecordBatches.parse(object.readRange(it)).stream())
        .filter(it -> it.nextOffset() > cover.startOffset() && it.baseOffset() < cover.endOffset())
        .flatMap(it -> StreamSupport.stream(it.records().spliterator(), false))
        .anyMatch(this::splitsTransaction);
  }

  /**
   * Returns whether this record of a transaction coordinator conflicts with an older range, which
   * lacks the records of later commits and the markers of its own open transactions.
   */
  private boolean splitsTransaction(Record record) {
    if (!(TransactionRecord.CODEC.decode(SelectedBackup.valueOf(record))
        instanceof TransactionRecord.Changed change)) {
      return false;
    }
    boolean commitsToUnavailable =
        change.state() == TransactionState.PREPARE_COMMIT
            && !Collections.disjoint(change.partitions(), unavailable);
    return commitsToUnavailable
        || unavailable.stream()
            .map(lastBackup::requirePartition)
            .anyMatch(part -> part.stable() < part.range().endOffset());
  }

  /**
   * Returns the manifest with the previous backup's offset ranges added for the unavailable
   * partitions.
   */
  BackupManifest completedManifest() {
    Map<PartitionId, BackupManifest.PartitionRange> ranges =
        new LinkedHashMap<>(manifest.partitions());
    Map<PartitionId, Long> older = new LinkedHashMap<>();
    for (PartitionId id : unavailable) {
      ranges.put(id, lastBackup.requirePartition(id));
      older.put(id, lastBackup.older().getOrDefault(id, lastBackup.backup().timeMs()));
    }
    return new BackupManifest(manifest.backup(), manifest.metadata(), ranges, older);
  }
}
