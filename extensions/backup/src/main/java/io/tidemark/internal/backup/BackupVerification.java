package io.tidemark.internal.backup;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.backup.archive.ArchiveListing;
import io.tidemark.internal.backup.archive.CoveringObjects;
import io.tidemark.internal.backup.archive.ObjectPrefetcher;
import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.catalog.OlderBackupFormatException;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.BackupCheck;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies, at an operator's request, that all complete backups in an object store are intact. It
 * stops early after finding 100 problems. The class first checks that the stored objects cover
 * every offset range in each backup's manifest (its list of partitions and offsets), and then reads
 * those objects to detect corruption. The work is split into short blocking steps so that progress
 * can be reported. Use it from one thread at a time.
 *
 * <p>A folder or an object that cannot be read is reported, and the verification goes on. It does
 * not count as lost, so nothing is deleted or uploaded again because of it.
 */
final class BackupVerification {
  private record RequiredObject(UUID cluster, String path, ObjectName name) {}

  /** The result of a read from the store, or its failure. */
  private record Outcome<T>(@Nullable T result, @Nullable RuntimeException failure) {
    static <T> Outcome<T> of(Supplier<T> read) {
      try {
        return new Outcome<>(read.get(), null);
      } catch (ObjectStoreException
          | OlderBackupFormatException
          | NewerFormatException
          | UnsupportedFeatureLevelException e) {
        return new Outcome<>(null, e);
      }
    }
  }

  private static final int MANIFESTS_PER_STEP = 8;
  private static final int OBJECTS_PER_STEP = 64;

  /** The bytes that a step holds at once. A large object is read one range at a time. */
  private static final int BYTES_PER_STEP = 16 << 20;

  private final Map<String, ObjectStoreException> problems = new LinkedHashMap<>();

  /** Why backups are in a format that this release cannot read. They are not damaged. */
  private final Map<UUID, String> unreadableByCluster = new LinkedHashMap<>();

  private final Map<String, Outcome<ArchiveListing>> listings = new HashMap<>();

  /**
   * The offset range that was last checked in each partition folder, so that an idle partition is
   * not checked again for every backup.
   */
  private final Map<String, LogRange> lastRanges = new HashMap<>();

  /** The objects to read, each with the lowest offset that some backup needs from it. */
  private final Map<RequiredObject, Long> requiredOffsets = new HashMap<>();

  private final Deque<RequiredObject> unread = new ArrayDeque<>();
  private final List<Backup> backups = new ArrayList<>();
  private boolean hasListedBackups;
  private int checkedManifests;
  private long objectsRead;
  private long bytesRead;

  /** Performs the next blocking step, and returns whether the verification has finished. */
  boolean step(BackupCatalog catalog, ParallelRequests parallel) {
    if (!hasListedBackups) {
      listBackups(catalog);
      hasListedBackups = true;
    } else if (checkedManifests < backups.size()) {
      checkNextBackups(catalog, parallel);
    } else if (unread.isEmpty()) {
      return true;
    } else {
      readNextObjects(catalog, parallel);
    }
    return isFull();
  }

  private boolean isFull() {
    return problems.size() + unreadableByCluster.size() >= BackupCheck.MAX_PROBLEMS;
  }

  private void listBackups(BackupCatalog catalog) {
    for (UUID cluster : catalog.clusters()) {
      handle(Outcome.of(() -> catalog.list(cluster)), cluster, backups::addAll);
    }
    backups.sort(Comparator.comparingLong(Backup::timeMs));
  }

  private void checkNextBackups(BackupCatalog catalog, ParallelRequests parallel) {
    List<Backup> next =
        backups.subList(
            checkedManifests, Math.min(backups.size(), checkedManifests + MANIFESTS_PER_STEP));
    List<Outcome<BackupManifest>> manifests =
        parallel.map(next, it -> Outcome.of(() -> catalog.read(it)));
    for (int i = 0; i < next.size() && !isFull(); i++) {
      checkedManifests++;
      handle(manifests.get(i), next.get(i).clusterId(), it -> checkCoverage(it, catalog, parallel));
    }
  }

  /**
   * Checks that the stored objects cover each offset range of the manifest, and queues those
   * objects for reading.
   */
  private void checkCoverage(
      BackupManifest manifest, BackupCatalog catalog, ParallelRequests parallel) {
    UUID cluster = manifest.backup().clusterId();
    List<PartitionId> changed = new ArrayList<>();
    manifest
        .partitions()
        .forEach(
            (id, part) -> {
              LogRange range = part.range();
              if (range.startOffset() < range.endOffset()
                  && !range.equals(lastRanges.put(catalog.folder(cluster, id).path(), range))) {
                changed.add(id);
              }
            });
    // Work in groups, so that a store that has stopped answering ends the verification soon.
    for (int from = 0; from < changed.size() && !isFull(); from += ParallelRequests.MAX_IN_FLIGHT) {
      List<PartitionId> group =
          changed.subList(from, Math.min(changed.size(), from + ParallelRequests.MAX_IN_FLIGHT));
      List<Outcome<ArchiveListing>> listed =
          parallel.map(group, id -> listingOf(catalog.folder(cluster, id)));
      for (int i = 0; i < group.size(); i++) {
        PartitionId id = group.get(i);
        PartitionFolder folder = catalog.folder(cluster, id);
        LogRange range = manifest.requirePartition(id).range();
        listings.put(folder.path(), listed.get(i));
        handle(listed.get(i), cluster, it -> requireAll(cluster, folder, it.selectCovering(range)));
      }
    }
  }

  /** Returns the folder's earlier listing, or else lists the folder. */
  private Outcome<ArchiveListing> listingOf(PartitionFolder folder) {
    Outcome<ArchiveListing> earlier = listings.get(folder.path());
    return earlier != null ? earlier : Outcome.of(() -> ArchiveListing.list(folder));
  }

  private void requireAll(UUID cluster, PartitionFolder folder, CoveringObjects cover) {
    for (ObjectName name : cover.objects()) {
      long compactedOffset = name.base() == null ? cover.compactedHighWatermark() : 0;
      require(
          new RequiredObject(cluster, folder.path(), name.whole()),
          Math.max(cover.startOffset(), compactedOffset));
    }
    if (!cover.isComplete()) {
      recordProblem(folder.missingOffsetException(cover.firstMissingFrom(cover.startOffset())));
    }
  }

  /**
   * Queues an object for reading unless it was queued before, and records the lowest offset that is
   * needed from it.
   */
  private void require(RequiredObject object, long fromOffset) {
    if (!requiredOffsets.containsKey(object)) {
      unread.add(object);
    }
    requiredOffsets.merge(object, fromOffset, Math::min);
  }

  /** Reads and verifies as many of the unread objects as fit into one step. */
  private void readNextObjects(BackupCatalog catalog, ParallelRequests parallel) {
    List<RequiredObject> objects = new ArrayList<>();
    long heldBytes = 0;
    while (!unread.isEmpty() && objects.size() < OBJECTS_PER_STEP && heldBytes < BYTES_PER_STEP) {
      RequiredObject object = unread.remove();
      objects.add(object);
      heldBytes += Math.min(object.name().batchBytes(), ArchivedObject.RANGE_BYTES);
      bytesRead += object.name().batchBytes();
      objectsRead++;
    }
    List<Outcome<ObjectName>> outcomes =
        parallel.map(objects, it -> Outcome.of(() -> verify(it, catalog)));
    for (int i = 0; i < objects.size(); i++) {
      RequiredObject object = objects.get(i);
      handle(
          outcomes.get(i),
          object.cluster(),
          name ->
              require(
                  new RequiredObject(object.cluster(), object.path(), name),
                  requiredOffsetOf(object)));
    }
  }

  /**
   * Verifies the object, and returns its name. If it was merged or trimmed since the listing,
   * returns the name of its replacement instead, which has yet to be read.
   */
  private ObjectName verify(RequiredObject object, BackupCatalog catalog) {
    PartitionFolder folder = new PartitionFolder(catalog.store(), object.path());
    ObjectName name = object.name();
    try {
      ObjectPrefetcher.Threads.NONE.open(folder, List.of(name)).next().verify();
      return name;
    } catch (ObjectStoreException e) {
      if (!e.isMissingOrDamaged() || folder.exists(name)) {
        throw e;
      }
      ObjectName replacement =
          ArchiveListing.list(folder).findReplacement(name, requiredOffsetOf(object));
      if (replacement == null) {
        throw e;
      }
      return replacement;
    }
  }

  private long requiredOffsetOf(RequiredObject object) {
    return requireNonNull(requiredOffsets.get(object), "only required objects are read");
  }

  /** Passes on the result of a read from this cluster's folder, or records its failure. */
  private <T> void handle(Outcome<T> outcome, UUID cluster, Consumer<T> onResult) {
    if (outcome.result() != null) {
      onResult.accept(outcome.result());
    } else if (outcome.failure() instanceof ObjectStoreException problem) {
      recordProblem(problem);
    } else if (outcome.failure() != null && !isFull()) {
      unreadableByCluster.putIfAbsent(
          cluster,
          BackupResponses.truncate(
              "backups of cluster %s were not checked: %s"
                  .formatted(cluster, outcome.failure().getMessage())));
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
    return problems.values().stream().filter(ObjectStoreException::isMissingOrDamaged).toList();
  }
}
