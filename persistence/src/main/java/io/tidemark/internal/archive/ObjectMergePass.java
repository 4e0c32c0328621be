package io.tidemark.internal.archive;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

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
  /** For each replacement object that this pass has read back, whether it was intact. */
  private final Map<ObjectName, Boolean> verified = new HashMap<>();

  /** The first damage found. It is thrown at the end, so that the other objects are processed. */
  private @Nullable ObjectStoreException firstDamage;

  private boolean hasWritten;

  public ObjectMergePass(
      PartitionFolder folder, ArchiveListing listing, ObjectPrefetcher.Threads threads) {
    this.folder = folder;
    this.listing = listing;
    this.threads = threads;
  }

  /**
   * Runs the pass, blocking on the object store.
   *
   * @param oldest the partition's offsets and epochs in the oldest retained backup, or null if no records may be erased
   * @param newest the partition's offsets and epochs in the newest backup
   * @return whether new objects were written, whose sources a later pass must delete. That pass
   *     must wait a moment, because a listing that is running now could miss both the new and the
   *     old objects
   */
  public boolean run(@Nullable LogRange oldest, LogRange newest, ObjectMergePolicy policy) {
    ErasableRecords erased =
        oldest == null ? ErasableRecords.NOTHING : listing.erased(oldest, newest);
    List<ObjectName> staying = new ArrayList<>();
    for (ObjectName name : listing.names()) {
      long from = erased.keptFrom(name);
      if (from == name.end()) {
        // Nothing in this object is needed, so the expiry of backups will delete all of it.
        continue;
      }
      if (name.first() < Math.min(from, erased.start())) {
        // Write the marker first, so that the erased records are never mistaken for lost ones.
folder.put(ObjectName.deletedBelow(erased.start(), erased.epoch()), List.of());
      }
      ObjectName replacement = replacementOf(name, erased);
      if (replacement != null) {
        replace(name, replacement);
      } else if (name.first() < from) {
        rewrite(List.of(name), from);
      } else {
        staying.add(name);
      }
    }
    LogRange log = new LogRange(newest.start(), Long.MAX_VALUE, newest.epochs());
    for (List<ObjectName> sources : policy.choose(new ArchiveListing(staying).cover(log))) {
      rewrite(sources, sources.get(0).first());
    }
    if (firstDamage != null) {
      throw firstDamage;
    }
    return hasWritten;
  }

  /** Returns an object that has all needed records of the named object, and that has not been replaced itself. Returns null if the named object has no replacement. */
  private @Nullable ObjectName replacementOf(ObjectName name, ErasableRecords erased) {
    ObjectName next = listing.replacementOf(name, erased.keptFrom(name));
    return next == null ? null : Objects.requireNonNullElse(replacementOf(next, erased), next);
  }

  /** Deletes an object, provided that its replacement can be read back intact. */
  private void replace(ObjectName name, ObjectName replacement) {
    if (verified.computeIfAbsent(replacement, this::verify)) {
      folder.delete(name);
    }
  }

  /**
   * Reads a replacement back, and returns whether it is intact. A damaged one is deleted if its
   * sources still exist, because readers would prefer it to them.
   */
  private boolean verify(ObjectName name) {
    boolean isSound = tryRead(name, () -> threads.open(folder, List.of(name)).next().verify());
    if (!isSound && hasSources(name)) {
      folder.delete(name);
    }
    return isSound;
  }

  /** Lists the folder again, and returns whether the objects from which the named object was built still cover all of its offsets. */
  private boolean hasSources(ObjectName name) {
    long next = name.first();
    for (ObjectName source : ArchiveListing.list(folder).names()) {
      if (source.first() <= next && name.replaces(source, name.first())) {
        next = source.end();
      }
    }
    return next == name.end();
  }

  /** Uploads one new object with the sources' records from the given offset on. Writes nothing if a source is missing or damaged. */
  private void rewrite(List<ObjectName> sources, long from) {
    ObjectPrefetcher objects = threads.open(folder, sources);
    ObjectRewrite rewrite = new ObjectRewrite(from);
    if (sources.stream().allMatch(source -> tryRead(source, () -> rewrite.add(objects.next())))) {
      rewrite.writeTo(folder);
      hasWritten = true;
    }
  }

  /** Runs a read of the named object, and returns false if the object is missing or damaged. The first damage is remembered, and thrown at the end of the pass. */
  private boolean tryRead(ObjectName name, Runnable read) {
    try {
      read.run();
      return true;
    } catch (ObjectStoreException e) {
      if (!e.isLost()) {
        throw e;
      }
      // An object that is no longer listed is not damaged: backup expiry or another pass has just
      // deleted it.
      if (firstDamage == null && folder.has(name)) {
        firstDamage = e;
      }
      return false;
    }
  }
}
