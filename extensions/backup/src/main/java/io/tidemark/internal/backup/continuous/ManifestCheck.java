package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.continuous.PartitionListing.Finding;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Compares the pending manifests with the object store once, and writes those that are complete,
 * oldest first. It blocks, and runs in the background.
 *
 * <p>A cluster can have 10,000 partitions, and each request takes time and costs money. An idle
 * partition therefore needs no request, and the others are listed in parallel. The listings come in
 * groups of growing size, and stop at the first group with a partition that waits for its upload,
 * because the manifest cannot complete then.
 *
 * <p>Invariant: when a call returns, it has tried to write each manifest that lacks no partition.
 */
final class ManifestCheck {
  private static final int GROUP_GROWTH = 8;
  private static final int MAX_GROUP_SIZE = 8 * ParallelRequests.MAX_IN_FLIGHT;

  /** A check ends after it has found this many partitions, so that clients see its progress. */
  private static final int PARTITIONS_PER_CHECK = MAX_GROUP_SIZE;

  private final BackupCatalog catalog;
  private final ParallelRequests parallel;
  private final List<PendingManifest> manifests;
  private final DistrustedPartitions distrusted;

  /** The last complete backup, including those that this check has written; null for none. */
  private @Nullable BackupManifest lastBackup;

  private int foundPartitions;
  private boolean isCutShort;

  ManifestCheck(
      BackupCatalogProvider catalogs,
      List<PendingManifest> manifests,
      DistrustedPartitions distrusted,
      @Nullable BackupManifest lastBackup) {
    this.catalog = catalogs.catalogAt("");
    this.parallel = catalogs.parallelRequests();
    this.manifests = manifests;
    this.distrusted = distrusted;
    this.lastBackup = lastBackup;
  }

  /** Writes the complete manifests, and returns the newest of them, or null if there is none. */
  @Nullable PendingManifest writeComplete(MetadataImage currentImage) {
    manifests.forEach(PendingManifest::beginCheck);
    PendingManifest newestComplete = null;
    for (PendingManifest manifest : manifests) {
      skipIdlePartitions(manifest);
      listUntilWaiting(manifest, currentImage);
      if (tryComplete(manifest)) {
        newestComplete = manifest;
      }
    }
    return newestComplete;
  }

  /**
   * Returns whether the check has left partitions for the next one, which should follow at once.
   */
  boolean isCutShort() {
    return isCutShort;
  }

  /**
   * Lists all of the manifest's missing partitions. That can complete it and later manifests, of
   * which the newest is returned. Otherwise, this writes its complete topics, and returns null.
   */
  @Nullable PendingManifest writeCompleteOrPartial(PendingManifest manifest) {
    if (manifest.hasTriedPartial()) {
      return null;
    }
    list(manifest, manifest.unlistedPartitions(Integer.MAX_VALUE));
    PendingManifest newestComplete = null;
    for (PendingManifest each : manifestsFrom(manifest)) {
      if (tryComplete(each)) {
        newestComplete = each;
      }
    }
    if (newestComplete == null) {
      manifest.writePartial(catalog);
    }
    return newestComplete;
  }

  private boolean tryComplete(PendingManifest manifest) {
    if (!manifest.tryComplete(catalog, lastBackup)) {
      return false;
    }
    lastBackup = manifest.manifest();
    distrusted.trustAllIn(lastBackup, catalog);
    return true;
  }

  private List<PendingManifest> manifestsFrom(PendingManifest first) {
    return manifests.subList(manifests.indexOf(first), manifests.size());
  }

  private void skipIdlePartitions(PendingManifest manifest) {
    for (PartitionId id : manifest.missingPartitions()) {
      if (manifest.addsNothingTo(distrusted.contains(id) ? null : lastBackup, id)) {
        manifest.record(id, new Finding.Stored());
      }
    }
  }

  private void listUntilWaiting(PendingManifest manifest, MetadataImage currentImage) {
    for (int size = 1; ; size = Math.min(MAX_GROUP_SIZE, GROUP_GROWTH * size)) {
      manifest.dropDeletedTopics(lastBackup, currentImage);
      List<PartitionId> group = manifest.unlistedPartitions(size);
      if (group.isEmpty() || !manifest.waitingPartitions().isEmpty()) {
        return;
      }
      if (foundPartitions >= PARTITIONS_PER_CHECK) {
        isCutShort = true;
        return;
      }
      list(manifest, group);
    }
  }

  /** Lists the partitions in parallel, and records the findings in this and all later manifests. */
  private void list(PendingManifest manifest, List<PartitionId> partitions) {
    List<PendingManifest> fromHere = manifestsFrom(manifest);
    UUID cluster = manifest.manifest().backup().clusterId();
    List<List<Finding>> findings =
        parallel.map(
            partitions,
            id ->
                new PartitionListing(
                        id,
                        catalog.folder(cluster, id),
                        RetainedBackups.rangeIn(lastBackup, id),
                        !distrusted.contains(id),
                        distrusted.damagedObjects())
                    .check(missingIn(fromHere, id).stream().map(it -> it.rangeOf(id)).toList()));
    for (int i = 0; i < partitions.size(); i++) {
      PartitionId id = partitions.get(i);
      Iterator<Finding> next = findings.get(i).iterator();
      missingIn(fromHere, id).forEach(it -> it.record(id, next.next()));
      if (!manifest.isMissing(id)) {
        foundPartitions++;
      }
    }
  }

  private static List<PendingManifest> missingIn(List<PendingManifest> manifests, PartitionId id) {
    return manifests.stream().filter(it -> it.isMissing(id)).toList();
  }
}
