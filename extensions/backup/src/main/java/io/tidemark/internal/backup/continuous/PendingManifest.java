package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A backup whose end offsets have been captured in a manifest, but whose records may not all be
 * uploaded yet. It tracks the partitions that are still missing, and writes the manifest to the
 * object store when none is left. Use it from one thread at a time.
 *
 * <p>Completeness is judged by listing the store rather than by asking the partition leaders, which
 * would not know if an uploaded object had been lost.
 */
final class PendingManifest {

  /**
   * Records that were uploaded earlier, but whose object is now missing or corrupt.
   *
   * @param damagedObject the full name of their object; null if it is missing
   */
  record LostRecords(
      PartitionId partition, long offset, @Nullable String damagedObject, String description) {}

  /**
   * The manifest. {@link #tryComplete} may remove deleted topics from it, and add ranges from the
   * previous backup for unavailable partitions.
   */
  private BackupManifest manifest;

  /** The sequence number of the attempt that captured the manifest. */
  final long attempt;

  /** How long commits were paused to capture the manifest. */
  final long commitPauseMs;

  /** The partitions that were left out of the manifest because their leaders were unavailable. */
  final List<PartitionId> unavailable;

  private final Set<PartitionId> missing;
  private final List<LostRecords> losses = new ArrayList<>();
  private boolean listsAll;
  private Set<String> damaged = Set.of();
  private boolean hasTriedPartial;

  PendingManifest(BackupManifest manifest, long attempt, long commitPauseMs) {
    this.commitPauseMs = commitPauseMs;
    this.manifest = manifest;
    this.attempt = attempt;
    this.missing = new LinkedHashSet<>(manifest.partitions().keySet());
    this.unavailable =
        ManifestCaptureAttempt.partitionsOf(manifest.metadata()).stream()
            .filter(it -> !missing.contains(it))
            .toList();
  }

  BackupManifest manifest() {
    return manifest;
  }

  /**
   * Returns the partitions whose records have not yet been found in the store. A check can stop at
   * the first incomplete partition, so later ones may in fact be complete.
   */
  List<PartitionId> missingPartitions() {
    return List.copyOf(missing);
  }

  /** Returns those losses from the last check that also affect the given later manifest. */
  List<LostRecords> lossesOf(BackupManifest later) {
    return losses.stream()
        .filter(
            loss ->
                later.partitions().containsKey(loss.partition())
                    && later.partitions().get(loss.partition()).range().startOffset()
                        <= loss.offset())
        .toList();
  }

  /**
   * Makes future checks list all objects that the manifest needs, instead of assuming that the
   * previous backup's objects still exist.
   */
  void requireFullListing(Set<String> damagedObjects) {
    if (!listsAll || !damaged.containsAll(damagedObjects)) {
      listsAll = true;
      missing.addAll(manifest.partitions().keySet());
    }
    damaged = damagedObjects;
  }

  /**
   * Writes the manifest if the store has all of its records, and returns whether it did. This
   * method blocks.
   *
   * <p>A topic's uploads stop when it is deleted. A deleted topic that is not in the previous
   * backup is therefore dropped from the manifest, or short-lived topics could prevent all backups.
   *
   * @param lastBackup the last complete manifest; null for none
   */
  boolean tryComplete(
      BackupCatalog catalog, @Nullable BackupManifest lastBackup, MetadataImage currentImage) {
    losses.clear();
    for (PartitionId id : missingPartitions()) {
      int lostBefore = losses.size();
      if (isStored(id, catalog, lastBackup)) {
        missing.remove(id);
      } else if (currentImage.isDeleted(id)
          && (lastBackup == null
              || !lastBackup.metadata().topicsById().containsKey(id.topicId()))) {
        manifest = manifest.withoutTopicsOf(List.of(id));
        missing.remove(id);
      } else if (losses.size() == lostBefore) {
        // The partition is waiting for an upload, so listing the others would be wasted.
        return false;
      }
    }
    if (!missing.isEmpty()) {
      return false;
    }
    if (unavailable.isEmpty()) {
      catalog.write(manifest);
      return true;
    }
    if (lastBackup != null) {
      var fallback = new UnavailablePartitionFallback(manifest, lastBackup, unavailable);
      if (fallback.isSafe(catalog)) {
        BackupManifest completed = fallback.completedManifest();
        catalog.write(completed);
        manifest = completed;
        return true;
      }
    }
    writePartial(catalog, lastBackup);
    return false;
  }

  /**
   * Writes a partial manifest of the topics that are completely in the store, at most once. This
   * method blocks.
   */
  void writePartial(BackupCatalog catalog, @Nullable BackupManifest lastBackup) {
    if (hasTriedPartial) {
      return;
    }
    missing.removeIf(it -> isStored(it, catalog, lastBackup));
    BackupManifest partial = manifest.withoutTopicsOf(missing).withoutTopicsOf(unavailable);
    // A partial manifest must include the transactions topic, because restoring a single topic
    // needs the outcomes of its transactions.
    if (!partial.partitions().isEmpty()
        && partial
            .partitions()
            .keySet()
            .containsAll(manifest.metadata().partitionsOf(TopicName.TRANSACTIONS))) {
      catalog.writePartial(partial);
    }
    hasTriedPartial = true;
  }

  /**
   * Returns whether the store has all of the partition's records for this manifest, in objects that
   * are not known to be corrupt. Records any losses that it finds.
   */
  private boolean isStored(
      PartitionId id, BackupCatalog catalog, @Nullable BackupManifest lastBackup) {
    BackupManifest.PartitionRange part = manifest.partitions().get(id);
    if (part == null || part.range().startOffset() == part.range().endOffset()) {
      return true;
    }
    LogRange range = part.range();
    PartitionFolder folder = catalog.folder(manifest.backup().clusterId(), id);
    BackupManifest.PartitionRange before =
        lastBackup == null ? null : lastBackup.partitions().get(id);
    boolean wasStored = before != null && isContinuationStored(before.range(), range, folder);
    if (wasStored && !listsAll) {
      return true;
    }
    CoveringObjects cover = ArchiveListing.list(folder).selectCovering(range);
    List<ObjectName> corrupt =
        damaged.isEmpty()
            ? List.of()
            : cover.objects().stream().filter(it -> damaged.contains(folder.path() + it)).toList();
    for (ObjectName name : corrupt) {
      long offset = Math.max(name.firstOffset(), cover.startOffset());
      losses.add(new LostRecords(id, offset, folder.path() + name, describeDamage(folder, name)));
    }
    if (wasStored && !cover.isComplete()) {
      long offset = cover.firstMissingFrom(cover.startOffset());
      losses.add(
          new LostRecords(
              id,
              offset,
              null,
              String.valueOf(folder.missingOffsetException(offset).getMessage())));
    }
    return cover.isComplete() && corrupt.isEmpty();
  }

  static String describeDamage(PartitionFolder folder, ObjectName name) {
    return "the object %s is damaged".formatted(folder.store().urlOf(folder.path() + name));
  }

  /**
   * Returns whether the range continues an already stored range, and the additional records are in
   * the store too. Only the objects after the stored range are listed, and none for an idle
   * partition.
   */
  private static boolean isContinuationStored(
      LogRange stored, LogRange range, PartitionFolder folder) {
    long from = Math.max(stored.endOffset(), range.startOffset());
    if (range.startOffset() < stored.startOffset() || range.endOffset() < from) {
      return false;
    }
    if (from > range.startOffset()
        && range.epochs().epochAt(from - 1) != stored.epochs().epochAt(from - 1)) {
      // The log has diverged from the stored range, for example in an unclean election.
      return false;
    }
    return ArchiveListing.listOriginalUploads(
            new LogRange(from, range.endOffset(), range.epochs()), folder)
        .isComplete();
  }
}
