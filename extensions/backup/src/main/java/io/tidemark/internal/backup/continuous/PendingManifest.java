package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.continuous.PartitionListing.Finding;
import io.tidemark.internal.backup.continuous.PartitionListing.LostRecords;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A backup whose end offsets have been captured in a manifest, but whose records may not all be
 * uploaded yet. It tracks the partitions that are still missing, and writes the manifest to the
 * object store when none is left. Use it from one thread at a time.
 *
 * <p>Completeness is judged by listing the store ({@link ManifestCheck}) rather than by asking the
 * partition leaders, which would not know if an uploaded object had been lost.
 */
final class PendingManifest {
  /**
   * The manifest. It may lose deleted topics, and gain ranges from the previous backup for
   * unavailable partitions.
   */
  private BackupManifest manifest;

  /** The sequence number of the attempt that captured the manifest. */
  final long attempt;

  /** How long commits were paused to capture the manifest. */
  final long commitPauseMs;

  /** The partitions that were left out of the manifest because their leaders were unavailable. */
  final List<PartitionId> unavailable;

  private final Set<PartitionId> missing;

  /** The missing partitions that the last check has listed, each with what it lacks. */
  private final Map<PartitionId, Finding> findings = new LinkedHashMap<>();

  /** The partitions whose leaders have confirmed a request to upload this manifest's records. */
  private final Set<PartitionId> requested = new HashSet<>();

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

  boolean isMissing(PartitionId id) {
    return missing.contains(id);
  }

  LogRange rangeOf(PartitionId id) {
    return manifest.requirePartition(id).range();
  }

  /** Returns up to this many missing partitions that the current check has not listed. */
  List<PartitionId> unlistedPartitions(int limit) {
    return missing.stream().filter(it -> !findings.containsKey(it)).limit(limit).toList();
  }

  /** Returns the partitions in which the current check has found records yet to be uploaded. */
  List<PartitionId> waitingPartitions() {
    return findings.keySet().stream()
        .filter(it -> findings.get(it) instanceof Finding.Waiting)
        .toList();
  }

  /**
   * Returns the partitions whose leaders must be asked to upload now. Others are spared, because a
   * leader that is asked for records that it has already uploaded lists its folder again.
   */
  List<PartitionId> partitionsToRequest(@Nullable BackupManifest lastBackup) {
    return missing.stream()
        .filter(
            id ->
                findings.containsKey(id)
                    || !(requested.contains(id) || addsNothingTo(lastBackup, id)))
        .toList();
  }

  /** Returns whether the partition has no records beyond those of the backup, which may be null. */
  boolean addsNothingTo(@Nullable BackupManifest backup, PartitionId id) {
    return PartitionListing.addsNothing(RetainedBackups.rangeIn(backup, id), rangeOf(id));
  }

  void recordUploadRequest(PartitionId id) {
    requested.add(id);
  }

  /** Returns those losses from the last check that also affect the given later manifest. */
  List<LostRecords> lossesOf(BackupManifest later) {
    return findings.values().stream()
        .flatMap(it -> it instanceof Finding.Lost lost ? lost.losses().stream() : Stream.empty())
        .filter(
            loss ->
                later.partitions().containsKey(loss.partition())
                    && later.partitions().get(loss.partition()).range().startOffset()
                        <= loss.offset())
        .toList();
  }

  /** Forgets that the records of these partitions were found. */
  void checkAgain(Set<PartitionId> partitions) {
    manifest.partitions().keySet().stream().filter(partitions::contains).forEach(missing::add);
  }

  /** Forgets what the last check has found to be lacking. */
  void beginCheck() {
    findings.clear();
  }

  void record(PartitionId id, Finding finding) {
    switch (finding) {
      case Finding.Stored _ -> {
        missing.remove(id);
        findings.remove(id);
      }
      case Finding.Waiting _, Finding.Lost _ -> findings.put(id, finding);
      case Finding.Unknown _ -> {}
    }
  }

  /**
   * Drops the deleted topics that lack records and are not in the previous backup. A topic's
   * uploads stop when it is deleted, so short-lived topics could otherwise prevent all backups.
   */
  void dropDeletedTopics(@Nullable BackupManifest lastBackup, MetadataImage currentImage) {
    List<PartitionId> dropped =
        findings.keySet().stream()
            .filter(currentImage::isDeleted)
            .filter(
                id ->
                    lastBackup == null
                        || !lastBackup.metadata().topicsById().containsKey(id.topicId()))
            .toList();
    if (!dropped.isEmpty()) {
      manifest = manifest.withoutTopicsOf(dropped);
      missing.retainAll(manifest.partitions().keySet());
      findings.keySet().retainAll(missing);
    }
  }

  /**
   * Writes the manifest if the store has all of its records, and returns whether it did. This
   * method blocks.
   *
   * @param lastBackup the last complete manifest; null for none
   */
  boolean tryComplete(BackupCatalog catalog, @Nullable BackupManifest lastBackup) {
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
    writePartial(catalog);
    return false;
  }

  boolean hasTriedPartial() {
    return hasTriedPartial;
  }

  /**
   * Writes a partial manifest of the topics that were completely found in the store, at most once.
   * This method blocks.
   */
  void writePartial(BackupCatalog catalog) {
    if (hasTriedPartial) {
      return;
    }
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
}
