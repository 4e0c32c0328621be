package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tidies up one partition's folder in the object store on behalf of the controller. Frequent
 * uploads leave many small objects, which make listings and restores slow. A pass merges small
 * objects, rewrites objects that begin with records that no backup needs, and deletes the objects
 * that earlier passes have replaced.
 *
 * <p>Invariant: an intact object is deleted only after another object with all of its needed
 * records (see {@link ObjectName#replaces}) has been read back and verified. A pass can therefore
 * be interrupted, delayed or run concurrently with another pass without losing records.
 */
public final class ObjectMergePass {
  private final PartitionFolder folder;
  private final ObjectPrefetcher.Threads threads;
  private final ArchiveListing listing;
  private final TransferMemory memory;

  /** For each replacement object that this pass has read back, whether it was intact. */
  private final Map<ObjectName, Boolean> verified = new HashMap<>();

  /** The first damage found. It is thrown at the end, so that the other objects are processed. */
  private @Nullable ObjectStoreException firstDamage;

  private boolean hasWritten;

  public ObjectMergePass(
      PartitionFolder folder,
      ArchiveListing listing,
      ObjectPrefetcher.Threads threads,
      TransferMemory memory) {
    this.memory = memory;
    this.folder = folder;
    this.listing = listing;
    this.threads = threads;
  }

  /**
   * Runs the pass, blocking on the object store.
   *
   * @param oldestBackup the partition's offsets and epochs in the oldest retained backup, or null
   *     if no records may be erased
   * @param newestBackup the partition's offsets and epochs in the newest backup
   * @return whether new objects were written, whose sources a later pass must delete. That pass
   *     must wait a moment, because a listing that is running now could miss both the new and the
   *     old objects
   */
  public boolean run(
      @Nullable LogRange oldestBackup, LogRange newestBackup, ObjectMergePolicy policy) {
    ErasableRecords erasable =
        oldestBackup == null
            ? ErasableRecords.NOTHING
            : listing.erasableRecords(oldestBackup, newestBackup);
    List<ObjectName> mergeCandidates = new ArrayList<>();
    for (ObjectName name : listing.names()) {
      long fromOffset = erasable.firstOffsetToKeep(name);
      if (fromOffset == name.endOffset()) {
        // Nothing in this object is needed, so the expiry of backups will delete all of it.
        continue;
      }
      if (name.firstOffset() < Math.min(fromOffset, erasable.startOffset())) {
        // Write the marker first, so that the erased records are never mistaken for lost ones.
        folder.put(
            ObjectName.deletionMarker(erasable.startOffset(), erasable.maxEpoch()), List.of());
      }
      ObjectName replacement = findFinalReplacement(name, erasable);
      if (replacement != null) {
        deleteIfReplacementIntact(name, replacement);
      } else if (name.firstOffset() < fromOffset) {
        rewrite(List.of(name), fromOffset);
      } else {
        mergeCandidates.add(name);
      }
    }
    LogRange log = new LogRange(newestBackup.startOffset(), Long.MAX_VALUE, newestBackup.epochs());
    for (List<ObjectName> sources :
        policy.chooseMerges(new ArchiveListing(mergeCandidates).selectCovering(log))) {
      rewrite(sources, sources.get(0).firstOffset());
    }
    if (firstDamage != null) {
      throw firstDamage;
    }
    return hasWritten;
  }

  /**
   * Returns an object that has all needed records of the named object, and that has not been
   * replaced itself. Returns null if the named object has no replacement.
   */
  private @Nullable ObjectName findFinalReplacement(ObjectName name, ErasableRecords erasable) {
    ObjectName next = listing.findReplacement(name, erasable.firstOffsetToKeep(name));
    return next == null
        ? null
        : Objects.requireNonNullElse(findFinalReplacement(next, erasable), next);
  }

  /** Deletes an object, provided that its replacement can be read back intact. */
  private void deleteIfReplacementIntact(ObjectName name, ObjectName replacement) {
    if (verified.computeIfAbsent(replacement, this::verifyReplacement)) {
      folder.delete(name);
    }
  }

  /**
   * Reads a replacement back, and returns whether it is intact. A damaged one is deleted if its
   * sources still exist, because readers would prefer it to them.
   */
  private boolean verifyReplacement(ObjectName name) {
    boolean isIntact;
    try (var _ = memory.reserve(Math.min(name.batchBytes(), ArchivedObject.RANGE_BYTES))) {
      isIntact = tryRead(name, () -> threads.open(folder, List.of(name)).next().verify());
    }
    if (!isIntact && sourcesStillExist(name)) {
      folder.delete(name);
    }
    return isIntact;
  }

  /**
   * Lists the folder again, and returns whether the objects from which the named object was built
   * still cover all of its offsets.
   */
  private boolean sourcesStillExist(ObjectName name) {
    long nextOffset = name.firstOffset();
    for (ObjectName source : ArchiveListing.list(folder).names()) {
      if (source.firstOffset() <= nextOffset && name.replaces(source, name.firstOffset())) {
        nextOffset = source.endOffset();
      }
    }
    return nextOffset == name.endOffset();
  }

  /**
   * Uploads one new object with the sources' records from the given offset on. Writes nothing if a
   * source is missing or damaged.
   */
  private void rewrite(List<ObjectName> sources, long fromOffset) {
    try (var _ = memory.reserve(sources.stream().mapToLong(ObjectName::batchBytes).sum())) {
      ObjectPrefetcher objects = threads.open(folder, sources);
      ObjectRewrite rewrite = new ObjectRewrite(fromOffset);
      if (sources.stream().allMatch(source -> tryRead(source, () -> rewrite.add(objects.next())))) {
        rewrite.writeTo(folder);
        hasWritten = true;
      }
    }
  }

  /**
   * Runs a read of the named object, and returns false if the object is missing or damaged. The
   * first damage is remembered, and thrown at the end of the pass.
   */
  private boolean tryRead(ObjectName name, Runnable read) {
    try {
      read.run();
      return true;
    } catch (ObjectStoreException e) {
      if (!e.isMissingOrDamaged()) {
        throw e;
      }
      // An object that is no longer listed is not damaged: backup expiry or another pass has just
      // deleted it.
      if (firstDamage == null && folder.exists(name)) {
        firstDamage = e;
      }
      return false;
    }
  }
}
