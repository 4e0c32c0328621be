package io.tidemark.internal.entityjournal;

import io.tidemark.internal.protocol.MayBeNull;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records that a replica of the replicated journal returns to a query such as {@code
 * eventsByTag}. A record must match at least one of the criteria in {@code terms}, such as a tag or
 * an entity type, and its entity must be within the inclusive range of Akka Persistence slices.
 *
 * @param needsValues false if the query needs no event or state payloads, as when it lists
 *     persistence IDs, so that the replica may omit them
 * @param minTimestamp lets the replica omit records that have no event or state with at least this
 *     timestamp (J20); null if the query needs all records
 * @param snapshotHintRange the offsets in which the replica may add {@link SnapshotHint}s, and omit
 *     records that a query from snapshots would ignore (J21); null for other queries
 */
public record ScanFilter(
    List<IndexKey> terms,
    int minSlice,
    int maxSlice,
    boolean needsValues,
    @MayBeNull @SinceFeatureLevel(value = 2, ignorable = true) @Nullable Long minTimestamp,
    @MayBeNull @SinceFeatureLevel(value = 2, ignorable = true)
        @Nullable QueryRange snapshotHintRange) {
  private static final int MAX_INDEX_KEYS = 4;

  public ScanFilter {
    if (minSlice < 0 || maxSlice < minSlice || maxSlice >= StreamId.SLICES) {
      throw new IllegalArgumentException(
          "slices %s to %s; allowed: a range within 0 to 1023".formatted(minSlice, maxSlice));
    }
    if (terms.size() > MAX_INDEX_KEYS) {
      throw new IllegalArgumentException(
          "%s terms; allowed: %s".formatted(terms.size(), MAX_INDEX_KEYS));
    }
  }

  public ScanFilter(List<IndexKey> terms, int minSlice, int maxSlice, boolean needsValues) {
    this(terms, minSlice, maxSlice, needsValues, null, null);
  }

  public static ScanFilter of(IndexKey... indexKeys) {
    return new ScanFilter(List.of(indexKeys), 0, StreamId.SLICES - 1, true);
  }

  public ScanFilter inSlices(int min, int max) {
    return new ScanFilter(terms, min, max, needsValues, minTimestamp, snapshotHintRange);
  }

  /** Returns a copy of this filter that lets the replica omit the records' payloads. */
  public ScanFilter withoutValues() {
    return new ScanFilter(terms, minSlice, maxSlice, false, minTimestamp, snapshotHintRange);
  }

  /** Returns a copy of this filter that lets the replica omit records from before a time. */
  public ScanFilter withMinTimestamp(long timestamp) {
    return new ScanFilter(terms, minSlice, maxSlice, needsValues, timestamp, snapshotHintRange);
  }

  /**
   * Returns a copy that asks for {@link SnapshotHint}s, once {@link #forQuery} has set the range.
   */
  public ScanFilter withSnapshotHints() {
    return new ScanFilter(terms, minSlice, maxSlice, needsValues, minTimestamp, QueryRange.EMPTY);
  }

  /** Returns the filter for a partition in which the query has this range. */
  public ScanFilter forQuery(QueryRange range) {
    return snapshotHintRange == null
        ? this
        : new ScanFilter(terms, minSlice, maxSlice, needsValues, minTimestamp, range);
  }

  /** Returns whether the entity's slice is within this filter's range of slices. */
  public boolean includesSliceOf(StreamId id) {
    return minSlice <= id.slice() && id.slice() <= maxSlice;
  }

  public boolean matches(ScannedRecord entry) {
    return includesSliceOf(entry.id()) && !Collections.disjoint(entry.indexKeys(), terms);
  }
}
