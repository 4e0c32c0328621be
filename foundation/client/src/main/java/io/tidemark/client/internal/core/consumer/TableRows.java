package io.tidemark.client.internal.core.consumer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the latest record of each key for a {@code Table}, the in-memory map of a topic's latest
 * values, together with the read position in each partition.
 *
 * <p>A long-running table should have the same contents as a newly loaded one. This class therefore
 * removes a record when a fetch response shows that the log start offset has passed the record, and
 * a tombstone when compaction has removed it.
 *
 * <p>The log identifies a key by its bytes, and the table by {@code equals}. They disagree if a key
 * has several encodings, as after a field was added to its class. A tombstone then deletes only one
 * encoding, and a table that starts after the tombstone has expired finds the other. Such a key
 * therefore gets a special value instead of being deleted.
 */
public final class TableRows<K, V> {
  /**
   * A deserialized record with its position in the topic.
   *
   * @param keyHash a hash of the key's bytes
   * @param value null for a tombstone
   */
  public record Row<K, V>(
      K key, int keyHash, @Nullable V value, int partition, long offset, long timestamp) {
    /**
     * Returns whether this newly read record supersedes another of the same key. After partitions
     * are added, a key can occur in several partitions, which have no common order. Comparing
     * timestamps makes all tables choose the same record, whichever partition they read first.
     */
    private boolean replaces(Row<K, V> other) {
      if (partition == other.partition) {
        return true;
      }
      return timestamp != other.timestamp
          ? timestamp > other.timestamp
          : partition > other.partition;
    }
  }

  /**
   * The state of the log that a fetch was read from.
   *
   * @param compactedEnd the offset below which compaction has removed the records that tombstones
   *     delete
   * @param tombstonesRemovedBelow the offset below which compaction may have removed tombstones
   */
  public record Log(long startOffset, long compactedEnd, long tombstonesRemovedBelow) {
    /** A log from which neither retention nor compaction has removed anything. */
    static final Log NOTHING_REMOVED =
        new Log(/* startOffset= */ 0, /* compactedEnd= */ 0, /* tombstonesRemovedBelow= */ 0);
  }

  /**
   * The deserialized records of one fetch response.
   *
   * @param nextOffset the offset after the fetch
   */
  public record Fetch<K, V>(int partition, List<Row<K, V>> rows, long nextOffset, Log log) {}

  private static final class Progress {
    private long position = -1;
    private long startOffset;
    private long tombstonesRemovedBelow;

    /**
     * The lowest end offset of the log's compacted part in any fetch that returned rows. A
     * tombstone below this offset is safe to miss, because the records that it deletes were gone
     * before they could be read.
     */
    private long minCompactedEnd = Long.MAX_VALUE;
  }

  /** Bounds the memory if a deserializer returns equal keys for any number of encodings. */
  private static final int MAX_OTHER_ENCODINGS = 8;

  private final Map<K, Row<K, V>> rows = new HashMap<>();

  /** The superseded values that compaction keeps, because their keys have other bytes. */
  private final Map<K, List<Row<K, V>>> otherEncodings = new HashMap<>();

  private final List<Progress> partitions = new ArrayList<>();
  private final Function<Row<K, V>, @Nullable V> valueIfMissed;

  /**
   * Creates an empty table.
   *
   * @param valueIfMissed returns the value of a key whose tombstone has missed the given record
   */
  TableRows(Function<Row<K, V>, @Nullable V> valueIfMissed) {
    this.valueIfMissed = valueIfMissed;
  }

  int partitionCount() {
    return partitions.size();
  }

  void addPartition() {
    partitions.add(new Progress());
  }

  /** Returns whether the log may have lost an unread tombstone of a key that was read. */
  boolean mayMissTombstone(Fetch<K, V> fetch) {
    Progress progress = partitions.get(fetch.partition());
    return fetch.log().tombstonesRemovedBelow()
        > Math.max(progress.position, progress.minCompactedEnd);
  }

  /**
   * Applies a fetch's rows and advances the read position. Returns the new value of each changed
   * key, which is null if the key was deleted.
   */
  Map<K, V> apply(Fetch<K, V> fetch) {
    Progress progress = partitions.get(fetch.partition());
    Log log = fetch.log();
    // A log that was copied from another replica reports no compacted part. It is still compacted
    // as
    // far as tombstones were removed, because a tombstone outlives the records that it deletes.
    long compactedEnd = Math.max(log.compactedEnd(), log.tombstonesRemovedBelow());
    Map<K, V> changes = new LinkedHashMap<>();
    for (Row<K, V> row : fetch.rows()) {
      progress.minCompactedEnd = Math.min(progress.minCompactedEnd, compactedEnd);
      add(row, changes);
    }
    boolean hasShrunk =
        log.startOffset() > progress.startOffset
            || log.tombstonesRemovedBelow() > progress.tombstonesRemovedBelow;
    progress.position = fetch.nextOffset();
    progress.startOffset = Math.max(progress.startOffset, log.startOffset());
    progress.tombstonesRemovedBelow =
        Math.max(progress.tombstonesRemovedBelow, log.tombstonesRemovedBelow());
    if (hasShrunk) {
      dropRemoved(changes);
    }
    return changes;
  }

  private void add(Row<K, V> row, Map<K, V> changes) {
    Row<K, V> old = rows.get(row.key());
    boolean isLatest = old == null || row.replaces(old);
    boolean hasOtherBytes = old != null && old.keyHash() != row.keyHash();
    if (isLatest) {
      rows.put(row.key(), row);
    }
    if (old != null && hasOtherBytes) {
      List<Row<K, V>> others = otherEncodings.computeIfAbsent(row.key(), _ -> new ArrayList<>(1));
      others.removeIf(other -> other.keyHash() == row.keyHash());
      Row<K, V> superseded = isLatest ? old : row;
      if (superseded.value() != null && others.size() < MAX_OTHER_ENCODINGS) {
        others.add(superseded);
      }
      otherEncodings.remove(row.key(), List.of());
    }
    if (isLatest) {
      changes.put(row.key(), valueOf(row));
    } else if (old != null && hasOtherBytes && old.value() == null) {
      changes.put(row.key(), valueOf(old));
    }
  }

  /** Returns the value of a key with this latest record, or null if the key is deleted. */
  private @Nullable V valueOf(Row<K, V> latest) {
    List<Row<K, V>> missed = latest.value() == null ? otherEncodings.get(latest.key()) : null;
    return missed == null ? latest.value() : valueIfMissed.apply(missed.getFirst());
  }

  /**
   * Drops the rows that retention has deleted and the tombstones that compaction has removed. The
   * keys that retention has deleted are added to {@code changes}.
   */
  private void dropRemoved(Map<K, V> changes) {
    for (Iterator<Row<K, V>> iterator = rows.values().iterator(); iterator.hasNext(); ) {
      Row<K, V> row = iterator.next();
      Progress progress = partitions.get(row.partition());
      List<Row<K, V>> others = otherEncodings.get(row.key());
      if (others != null && dropExpiredEncodings(row, others, changes)) {
        continue;
      }
      if (isExpired(row)) {
        iterator.remove();
        otherEncodings.remove(row.key());
        changes.put(row.key(), null);
      } else if (row.value() == null && row.offset() < progress.tombstonesRemovedBelow) {
        iterator.remove();
      }
    }
  }

  /**
   * Drops a key's other encodings that retention has deleted. Returns whether the latest record is
   * a tombstone that still misses one.
   */
  private boolean dropExpiredEncodings(
      Row<K, V> latest, List<Row<K, V>> others, Map<K, V> changes) {
    boolean hasChanged = others.removeIf(this::isExpired);
    otherEncodings.remove(latest.key(), List.of());
    if (hasChanged && latest.value() == null) {
      changes.put(latest.key(), valueOf(latest));
    }
    return latest.value() == null && !others.isEmpty();
  }

  private boolean isExpired(Row<K, V> row) {
    return row.offset() < partitions.get(row.partition()).startOffset;
  }

  /**
   * Returns whether the table has read up to these offsets, which are indexed by partition.
   * Partitions that were added later are ignored.
   */
  boolean hasReached(List<Long> endOffsets) {
    return IntStream.range(0, endOffsets.size())
        .allMatch(i -> partitions.get(i).position >= endOffsets.get(i));
  }

  /** Returns a copy of each key's latest value, without the deleted keys. */
  Map<K, V> values() {
    Map<K, V> values = new HashMap<>();
    rows.forEach((key, row) -> values.compute(key, (same, none) -> valueOf(row)));
    return values;
  }

  /** Returns the number of keys held, including those whose latest record is a tombstone. */
  int size() {
    return rows.size();
  }
}
