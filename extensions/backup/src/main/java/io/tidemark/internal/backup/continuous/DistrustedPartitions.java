package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.catalog.DamagedObjects;
import io.tidemark.internal.protocol.PartitionId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The partitions for which the next backup must list all objects, instead of assuming that those of
 * the last backup still exist. Use it from one thread at a time.
 *
 * <p>Invariant: once a partition is added, no manifest completes before a later listing of the
 * partition's whole folder has found its records in objects that are not known to be corrupt.
 */
final class DistrustedPartitions {
  private final Set<PartitionId> partitions = new HashSet<>();
  private Set<String> damagedObjects = Set.of();

  boolean contains(PartitionId id) {
    return partitions.contains(id);
  }

  /** Returns the full names of the objects that are known to be corrupt. */
  Set<String> damagedObjects() {
    return damagedObjects;
  }

  /** Adds the partitions, and makes the pending manifests check them again. */
  void add(Set<PartitionId> added, List<PendingManifest> pending) {
    partitions.addAll(added);
    pending.forEach(it -> it.checkAgain(added));
  }

  /** Adds the partitions of all pending manifests, including the unavailable ones. */
  void addAll(List<PendingManifest> pending) {
    Set<PartitionId> all = new HashSet<>();
    for (PendingManifest each : pending) {
      all.addAll(each.manifest().partitions().keySet());
      all.addAll(each.unavailable);
    }
    add(all, pending);
  }

  /**
   * Removes the partitions that a new backup has checked. It has not checked the unavailable ones,
   * and it says nothing about a corrupt object with later records, which later backups would need.
   */
  void trustAllIn(BackupManifest completed, BackupCatalog catalog) {
    Map<String, Long> damagedEndOffsets = new HashMap<>();
    for (String fullName : damagedObjects) {
      int split = fullName.lastIndexOf('/') + 1;
      ObjectName name = ObjectName.parse(fullName.substring(split));
      if (name != null) {
        damagedEndOffsets.merge(fullName.substring(0, split), name.endOffset(), Math::max);
      }
    }
    partitions.removeIf(
        id -> {
          LogRange range = RetainedBackups.rangeIn(completed, id);
          String folder = catalog.folder(completed.backup().clusterId(), id).path();
          return range == null
              || (!completed.older().containsKey(id)
                  && damagedEndOffsets.getOrDefault(folder, 0L) <= range.endOffset());
        });
  }

  /**
   * Lists the objects that are known to be corrupt, if any partition is distrusted. This method
   * blocks.
   *
   * @param readsAgain whether to read those objects, since an operator may have put copies back
   */
  void listDamagedObjects(DamagedObjects notes, boolean readsAgain, List<PendingManifest> pending) {
    if (partitions.isEmpty()) {
      return;
    }
    Set<String> damaged =
        notes.list().stream()
            .filter(it -> !readsAgain || notes.checkAndRecord(it))
            .collect(Collectors.toSet());
    if (!damagedObjects.containsAll(damaged)) {
      addAll(pending);
    }
    damagedObjects = damaged;
  }
}
