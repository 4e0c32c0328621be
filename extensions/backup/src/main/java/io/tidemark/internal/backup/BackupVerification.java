package io.tidemark.internal.backup;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.catalog.OlderBackupFormatException;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Verifies, at an operator's request, that all complete backups in an object store are intact. It
 * stops early after finding 100 problems. The class first checks that the stored objects cover
 * every offset range in each backup's manifest (its list of partitions and offsets), and then reads
 * those objects to detect corruption. The work is split into short blocking steps so that progress
 * can be reported. Use it from one thread at a time.
 */
final class BackupVerification {

  private record RequiredObject(String path, ObjectName name) {}

  private static final int OBJECTS_PER_STEP = 256;
  private static final int BYTES_PER_STEP = 16 << 20;

  private final Map<String, ObjectStoreException> problems = new LinkedHashMap<>();

  /** Why backups are in a format that this release cannot read. They are not damaged. */
  private final Map<UUID, String> unreadableByCluster = new LinkedHashMap<>();

  private final Map<String, ArchiveListing> listings = new HashMap<>();

  /**
   * The offset range that was last checked in each partition folder, so that an idle partition is
   * not checked again for every backup.
   */
  private final Map<String, LogRange> lastRanges = new HashMap<>();

  /** The objects to read, each with the lowest offset that some backup needs from it. */
  private final Map<RequiredObject, Long> requiredOffsets = new HashMap<>();

  private final Map<String, Deque<ObjectName>> unreadByFolder = new LinkedHashMap<>();
  private List<Backup> backups = List.of();
  private boolean hasListedBackups;

  private int checkedManifests;
  private long objectsRead;
  private long bytesRead;

  /** Performs the next blocking step, and returns whether the verification has finished. */
  boolean step(BackupCatalog catalog, ObjectPrefetcher.Threads threads) {
    if (!hasListedBackups) {
      backups = catalog.list();
      hasListedBackups = true;
    } else if (checkedManifests < backups.size()) {
      checkBackup(backups.get(checkedManifests++), catalog);
    } else if (unreadByFolder.isEmpty()) {
      return true;
    } else {
      Map.Entry<String, Deque<ObjectName>> next = unreadByFolder.entrySet().iterator().next();
      readNextObjects(
          new PartitionFolder(catalog.store(), next.getKey()), next.getValue(), threads);
    }
    return isFull();
  }

  private boolean isFull() {
    return problems.size() + unreadableByCluster.size() >= BackupCheck.MAX_PROBLEMS;
  }

  /** Checks a backup's manifest. One in another release's format does not stop the verification. */
  private void checkBackup(Backup backup, BackupCatalog catalog) {
    try {
      runAndRecordLoss(() -> checkCoverage(catalog.read(backup), catalog));
    } catch (OlderBackupFormatException
        | NewerFormatException
        | UnsupportedFeatureLevelException e) {
      unreadableByCluster.putIfAbsent(
          backup.clusterId(),
          BackupResponses.truncate(
              "backups of cluster %s were not checked: %s"
                  .formatted(backup.clusterId(), e.getMessage())));
    }
  }

  /**
   * Checks that the stored objects cover each offset range of the manifest, and queues those
   * objects for reading.
   */
  private void checkCoverage(BackupManifest manifest, BackupCatalog catalog) {
    manifest
        .partitions()
        .forEach(
            (id, part) -> {
              PartitionFolder folder = catalog.folder(manifest.backup().clusterId(), id);
              if (!part.range().equals(lastRanges.put(folder.path(), part.range()))) {
                CoveringObjects cover =
                    listings
                        .computeIfAbsent(folder.path(), it -> ArchiveListing.list(folder))
                        .selectCovering(part.range());
                for (ObjectName name : cover.objects()) {
                  long compactedOffset = name.base() == null ? cover.compactedHighWatermark() : 0;
                  requireObject(
                      folder, name.whole(), Math.max(cover.startOffset(), compactedOffset));
                }
                if (!cover.isComplete()) {
                  recordProblem(
                      folder.missingOffsetException(cover.firstMissingFrom(cover.startOffset())));
                }
              }
            });
  }

  /**
   * Queues an object for reading unless it was queued before, and records the lowest offset that is
   * needed from it.
   */
  private void requireObject(PartitionFolder folder, ObjectName name, long fromOffset) {
    RequiredObject object = new RequiredObject(folder.path(), name);
    if (!requiredOffsets.containsKey(object)) {
      unreadByFolder.computeIfAbsent(folder.path(), it -> new ArrayDeque<>()).add(name);
    }
    requiredOffsets.merge(object, fromOffset, Math::min);
  }

  /** Reads and verifies as many of a folder's unread objects as fit into one step. */
  private void readNextObjects(
      PartitionFolder folder, Deque<ObjectName> unread, ObjectPrefetcher.Threads threads) {
    List<ObjectName> names = new ArrayList<>();
    long byteLimit = bytesRead + BYTES_PER_STEP;
    while (!unread.isEmpty() && names.size() < OBJECTS_PER_STEP && bytesRead < byteLimit) {
      ObjectName name = unread.remove();
      names.add(name);
      bytesRead += name.batchBytes();
      objectsRead++;
    }
    ObjectPrefetcher prefetcher = threads.open(folder, names);
    names.forEach(name -> runAndRecordLoss(() -> verify(prefetcher, folder, name)));
    if (unread.isEmpty()) {
      unreadByFolder.remove(folder.path());
    }
  }

  /**
   * Verifies the prefetcher's next object. If the object was merged or trimmed since the listing,
   * its replacement is queued instead.
   */
  private void verify(ObjectPrefetcher prefetcher, PartitionFolder folder, ObjectName name) {
    try {
      prefetcher.next().verify();
    } catch (ObjectStoreException e) {
      if (!e.isMissingOrDamaged() || folder.exists(name)) {
        throw e;
      }
      long fromOffset =
          requireNonNull(
              requiredOffsets.get(new RequiredObject(folder.path(), name)),
              "only required objects are read");
      ObjectName replacement = ArchiveListing.list(folder).findReplacement(name, fromOffset);
      if (replacement == null) {
        throw e;
      }
      requireObject(folder, replacement, fromOffset);
    }
  }

  /**
   * Runs a read, and records a corrupt or missing object as a finding. Any other failure of the
   * store aborts the verification.
   */
  private void runAndRecordLoss(Runnable read) {
    try {
      read.run();
    } catch (ObjectStoreException e) {
      if (!e.isMissingOrDamaged()) {
        throw e;
      }
      recordProblem(e);
    }
  }

  private void recordProblem(ObjectStoreException problem) {
    if (!isFull()) {
      problems.put(BackupResponses.truncate(problem.getMessage()), problem);
    }
  }

  BackupProgress progress() {
    return objectsRead == 0
        ? new BackupProgress("checking the backups", checkedManifests, backups.size())
        : new BackupProgress("reading the objects", objectsRead, requiredOffsets.size());
  }

  BackupCheck result() {
    List<String> findings = new ArrayList<>(problems.keySet());
    findings.addAll(unreadableByCluster.values());
    return new BackupCheck(checkedManifests, objectsRead, bytesRead, findings);
  }

  /** Returns an exception for each missing or corrupt object that was found. */
  List<ObjectStoreException> losses() {
    return List.copyOf(problems.values());
  }
}
