package io.tidemark.backup;

import io.tidemark.archive.ArchivedLog;
import io.tidemark.archive.Cover;
import io.tidemark.archive.LogRange;
import io.tidemark.archive.PartitionFolder;
import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Cut;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A cut whose records are not all in the store yet. The store's listing decides that, and not the
 * leaders. Use it from one thread at a time.
 */
final class PendingCut {

  /** It may lose topics, see {@link #complete}. */
  Cut cut;

  /** The number of its attempt. */
  final long attempt;

  final long holdMs;

  private final Deque<PartitionId> missing;
  private boolean listsAll;

  /** Names the records of an earlier backup that the store has lost; null for none. */
  private String lost;

  private long lostOffset;

  PendingCut(Cut cut, long attempt, long holdMs) {
    this.holdMs = holdMs;
    this.cut = cut;
    this.attempt = attempt;
    this.missing = new ArrayDeque<>(cut.partitions().keySet());
  }

  /** The partitions that are not known to be in the store. The first one is known not to be. */
  List<PartitionId> missing() {
    return List.copyOf(missing);
  }

  String lost() {
    return lost;
  }

  /** Returns whether the store has lost records that this later cut needs, too. */
  boolean hasLossOf(Cut later) {
    Cut.Part part = lost == null ? null : later.partitions().get(missing.peek());
    return part != null && part.range().start() <= lostOffset;
  }

  /** From now on, the cut does not trust that the objects of the last backup still exist. */
  void listAll() {
    if (!listsAll) {
      listsAll = true;
      missing.clear();
      missing.addAll(cut.partitions().keySet());
    }
  }

  /**
   * Writes the cut if it is complete, and returns whether it was. Blocks.
   *
   * <p>Uploads of a topic end with its deletion. The cut leaves it out if no backup has it yet.
   * Otherwise short-lived topics could prevent all backups.
   *
   * @param last the last complete cut; null for none
   */
  boolean complete(Catalog catalog, Cut last, MetadataImage now) {
    lost = null;
    for (; !missing.isEmpty(); missing.remove()) {
      PartitionId id = missing.peek();
      PartitionFolder folder = catalog.folder(cut.backup().clusterId(), id);
      Cut.Part part = cut.partitions().get(id);
      Cut.Part before = last == null ? null : last.partitions().get(id);
      if (part == null || isStored(part.range(), before, folder)) {
        continue;
      }
      if (!now.isDeleted(id)
          || last != null && last.metadata().topicsById().containsKey(id.topicId())) {
        return false;
      }
      lost = null;
      Map<PartitionId, Cut.Part> others = new LinkedHashMap<>(cut.partitions());
      others.keySet().removeIf(it -> it.topicId().equals(id.topicId()));
      cut = new Cut(cut.backup(), cut.metadata(), others);
    }
    catalog.write(cut);
    return true;
  }

  private boolean isStored(LogRange range, Cut.Part before, PartitionFolder folder) {
    if (range.start() == range.end()) {
      return true;
    }
    boolean wasStored = before != null && continues(before.range(), range, folder);
    if (wasStored && !listsAll) {
      return true;
    }
    Cover cover = ArchivedLog.list(folder).cover(range);
    if (wasStored && !cover.isComplete()) {
      lostOffset = cover.firstMissingFrom(cover.start());
      lost = folder.lacks(lostOffset).getMessage();
    }
    return cover.isComplete();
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
    return from == range.end()
        || new ArchivedLog(
                folder.list(from + 1, Integer.MAX_VALUE).stream()
                    .filter(it -> it.base() == null && !it.isDeletionMark())
                    .toList())
            .cover(new LogRange(from, range.end(), range.epochs()))
            .isComplete();
  }
}
