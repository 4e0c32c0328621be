package io.tidemark.internal.backup.continuous;

import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.CoveringObjects;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A cut whose records are not all in the store yet. The store's listing decides that, and not the
 * leaders. Use it from one thread at a time.
 */
final class PendingManifest {

  /**
   * Records that the store has had.
   *
   * @param damaged the full name of their object; null if it is missing
   */
  record LostRecords(PartitionId partition, long offset, String damaged, String text) {}

  /** It may lose topics and gain older parts, see {@link #complete}. */
  BackupManifest cut;

  /** The number of its attempt. */
  final long attempt;

  final long holdMs;

  /** The partitions whose leaders had no part in the cut. */
  final List<PartitionId> unavailable;

  private final Set<PartitionId> missing;
  private final List<LostRecords> losses = new ArrayList<>();
  private boolean listsAll;
  private Set<String> damaged = Set.of();
  private boolean isSalvaged;

  PendingManifest(BackupManifest cut, long attempt, long holdMs) {
    this.holdMs = holdMs;
    this.cut = cut;
    this.attempt = attempt;
    this.missing = new LinkedHashSet<>(cut.partitions().keySet());
    this.unavailable =
        ManifestCaptureAttempt.partitionsOf(cut.metadata()).stream()
            .filter(it -> !missing.contains(it))
            .toList();
  }

  /** The partitions that are not known to be in the store. The first one is known not to be. */
  List<PartitionId> missing() {
    return List.copyOf(missing);
  }

  /** The losses that the last check has found, if this later cut needs their records, too. */
  List<LostRecords> lossesOf(BackupManifest later) {
    return losses.stream()
        .filter(
            it ->
                later.partitions().containsKey(it.partition())
                    && later.partitions().get(it.partition()).range().start() <= it.offset())
        .toList();
  }

  /** From now on, the cut does not trust that the objects of the last backup still exist. */
  void listAll(Set<String> damagedObjects) {
    if (!listsAll || !damaged.containsAll(damagedObjects)) {
      listsAll = true;
      missing.addAll(cut.partitions().keySet());
    }
    damaged = damagedObjects;
  }

  /**
   * Writes the cut if it is a complete backup, and returns whether it was. Blocks.
   *
   * <p>Uploads of a topic end with its deletion. The cut leaves it out if no backup has it yet.
   * Otherwise short-lived topics could prevent all backups.
   *
   * @param last the last complete cut; null for none
   */
  boolean complete(BackupCatalog catalog, BackupManifest last, MetadataImage now) {
    losses.clear();
    for (PartitionId id : missing()) {
      int lostBefore = losses.size();
      if (isStored(id, catalog, last)) {
        missing.remove(id);
      } else if (now.isDeleted(id)
          && (last == null || !last.metadata().topicsById().containsKey(id.topicId()))) {
        cut = cut.withoutTopicsOf(List.of(id));
        missing.remove(id);
      } else if (losses.size() == lostBefore) {
        return false;
      }
    }
    UnavailablePartitionFallback older = new UnavailablePartitionFallback(cut, last, unavailable);
    if (missing.isEmpty() && (unavailable.isEmpty() || older.areSafe(catalog))) {
      BackupManifest whole = older.whole();
      catalog.write(whole);
      cut = whole;
      return true;
    }
    if (missing.isEmpty()) {
      salvage(catalog, last);
    }
    return false;
  }

  /** Writes a partial cut of the topics that the store has, once. Blocks. */
  void salvage(BackupCatalog catalog, BackupManifest last) {
    if (isSalvaged) {
      return;
    }
    missing.removeIf(it -> isStored(it, catalog, last));
    BackupManifest partial = cut.withoutTopicsOf(missing).withoutTopicsOf(unavailable);
    // The copy of a topic needs the results of its transactions.
    if (!partial.partitions().isEmpty()
        && partial
            .partitions()
            .keySet()
            .containsAll(cut.metadata().partitionsOf(TopicName.TRANSACTIONS))) {
      catalog.writePartial(partial);
    }
    isSalvaged = true;
  }

  private boolean isStored(PartitionId id, BackupCatalog catalog, BackupManifest last) {
    BackupManifest.PartitionRange part = cut.partitions().get(id);
    if (part == null || part.range().start() == part.range().end()) {
      return true;
    }
    LogRange range = part.range();
    PartitionFolder folder = catalog.folder(cut.backup().clusterId(), id);
    BackupManifest.PartitionRange before = last == null ? null : last.partitions().get(id);
    boolean wasStored = before != null && continues(before.range(), range, folder);
    if (wasStored && !listsAll) {
      return true;
    }
    CoveringObjects cover = ArchiveListing.list(folder).cover(range);
    List<ObjectName> bad =
        damaged.isEmpty()
            ? List.of()
            : cover.objects().stream().filter(it -> damaged.contains(folder.path() + it)).toList();
    bad.forEach(
        it ->
            losses.add(
                new LostRecords(
                    id,
                    Math.max(it.first(), cover.start()),
                    folder.path() + it,
                    damageOf(folder, it))));
    if (wasStored && !cover.isComplete()) {
      long offset = cover.firstMissingFrom(cover.start());
      losses.add(new LostRecords(id, offset, null, folder.lacks(offset).getMessage()));
    }
    return cover.isComplete() && bad.isEmpty();
  }

  static String damageOf(PartitionFolder folder, ObjectName name) {
    return "the object %s is damaged".formatted(folder.store().urlOf(folder.path() + name));
  }

  /** Lists only the objects after a stored range, and nothing for an idle partition. */
  private static boolean continues(LogRange stored, LogRange range, PartitionFolder folder) {
    long from = Math.max(stored.end(), range.start());
    if (range.start() < stored.start()
        || range.end() < from
        || from > range.start()
            && range.epochs().epochAt(from - 1) != stored.epochs().epochAt(from - 1)) {
      return false;
    }
    return ArchiveListing.uploadsOf(new LogRange(from, range.end(), range.epochs()), folder)
        .isComplete();
  }
}
