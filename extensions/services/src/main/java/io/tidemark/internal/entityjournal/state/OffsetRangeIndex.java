package io.tidemark.internal.entityjournal.state;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Maps each tag and entity type ({@link IndexKey}) to the offset ranges of a journal partition in
 * which it occurs, so that queries can skip the rest of the log.
 *
 * <p>The index is limited to about 1 MiB. When it is full, it merges neighbouring ranges of the
 * most frequent keys, so that rare keys stay cheap to find.
 *
 * <p>Invariant: every matching record is within a range. Ranges may also contain other records, so
 * readers must still filter.
 */
final class OffsetRangeIndex {
  /**
   * How many keys get their own entry. Further keys are hashed into the same number of shared
   * entries.
   */
  static final int MAX_KEYS = 2_048;

  static final int MAX_RANGES = 32 << 10;

  /**
   * Ranges this close are merged, because reading the records between them is as cheap as a seek.
   */
  private static final int MIN_MERGE_GAP = 128;

  /** A range of log offsets whose end is exclusive. */
  record Range(long start, long end) {
    static final Range NONE = new Range(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  private final Map<Long, Ranges> rangesByKey = new HashMap<>();
  private int rangeCount;

  /** Records that the key occurs at this offset. Offsets must not decrease between calls. */
  void add(IndexKey indexKey, long offset) {
    Ranges keyRanges = rangesByKey.computeIfAbsent(mapKeyOf(indexKey), key -> new Ranges());
    rangeCount += keyRanges.add(offset, offset + 1);
    if (rangeCount > MAX_RANGES) {
      shrink();
    }
  }

  /**
   * Chooses the map entry for a tag or entity type. The choice is stable, because entries are never
   * removed.
   */
  private long mapKeyOf(IndexKey indexKey) {
    long hash = indexKey.indexHash();
    return rangesByKey.size() < MAX_KEYS || rangesByKey.containsKey(hash)
        ? hash
        : Long.MIN_VALUE + Math.floorMod(hash, MAX_KEYS);
  }

  /**
   * Merges ranges of the keys that have the most of them, until the index is at most three quarters
   * full.
   */
  private void shrink() {
    while (rangeCount > MAX_RANGES / 4 * 3) {
      int maxBoundCount =
          rangesByKey.values().stream()
              .mapToInt(keyRanges -> keyRanges.boundCount)
              .max()
              .orElseThrow();
      rangesByKey.replaceAll(
          (key, keyRanges) ->
              keyRanges.boundCount > maxBoundCount / 2 ? keyRanges.withDoubledGap() : keyRanges);
      rangeCount =
          rangesByKey.values().stream().mapToInt(keyRanges -> keyRanges.boundCount / 2).sum();
    }
  }

  /**
   * Returns the first range at or after an offset that may contain one of the keys, or {@link
   * Range#NONE}.
   */
  Range nextRange(List<IndexKey> indexKeys, long fromOffset) {
    Range first = Range.NONE;
    for (IndexKey indexKey : indexKeys) {
      Ranges keyRanges = rangesByKey.get(mapKeyOf(indexKey));
      Range candidate = keyRanges == null ? Range.NONE : keyRanges.nextRange(fromOffset);
      if (candidate.start() < first.start()) {
        first = candidate;
      }
    }
    return first;
  }

  void writeCheckpoint(FieldWriter out) {
    out.writeVarlong(rangesByKey.size());
    rangesByKey.forEach(
        (key, keyRanges) -> {
          out.writeVarlong(key)
              .writeVarlong(keyRanges.mergeGap)
              .writeVarlong(keyRanges.boundCount / 2);
          Arrays.stream(keyRanges.bounds, 0, keyRanges.boundCount).forEach(out::writeVarlong);
        });
  }

  void readCheckpoint(FieldReader in) {
    for (long keysLeft = readBetween(in, 0, 2L * MAX_KEYS); keysLeft > 0; keysLeft--) {
      Ranges keyRanges = new Ranges();
      rangesByKey.put(in.readVarlong(), keyRanges);
      // With a gap of zero, shrink() would never merge a range and would loop forever.
      keyRanges.mergeGap = readBetween(in, MIN_MERGE_GAP, Long.MAX_VALUE);
      long end = 0;
      for (long rangesLeft = readBetween(in, 0, MAX_RANGES - rangeCount);
          rangesLeft > 0;
          rangesLeft--) {
        long start = readBetween(in, end, Long.MAX_VALUE - 1);
        end = readBetween(in, start + 1, Long.MAX_VALUE);
        rangeCount += keyRanges.add(start, end);
      }
    }
  }

  /** Reads a number from a checkpoint, and throws if it is outside the inclusive bounds. */
  private static long readBetween(FieldReader in, long min, long max) {
    long value = in.readVarlong();
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          "the index of tags has the value %s where %s to %s is expected"
              .formatted(value, min, max));
    }
    return value;
  }

  /** The offset ranges of one entry of the index. */
  private static final class Ranges {
    /** The ranges as alternating start and end offsets, in strictly increasing order. */
    private long[] bounds = new long[2];

    private int boundCount;

    /** The largest distance at which a new range is merged into the previous one. */
    private long mergeGap = MIN_MERGE_GAP;

    /**
     * Appends a range, or extends the last range if that is close enough. Returns how many ranges
     * were added, which is 1 or 0.
     */
    int add(long start, long end) {
      if (boundCount > 0 && start - bounds[boundCount - 1] <= mergeGap) {
        bounds[boundCount - 1] = end;
        return 0;
      }
      if (boundCount >= bounds.length) {
        bounds = Arrays.copyOf(bounds, 2 * boundCount);
      }
      bounds[boundCount++] = start;
      bounds[boundCount++] = end;
      return 1;
    }

    /** Returns a copy that merges ranges over twice the distance. */
    Ranges withDoubledGap() {
      Ranges merged = new Ranges();
      merged.mergeGap = 2 * mergeGap;
      for (int i = 0; i < boundCount; i += 2) {
        merged.add(bounds[i], bounds[i + 1]);
      }
      return merged;
    }

    /**
     * Returns the part of the first range that lies at or after an offset, or {@link Range#NONE}.
     */
    Range nextRange(long fromOffset) {
      int searchResult = Arrays.binarySearch(bounds, 0, boundCount, fromOffset);
      int firstHigherBound = searchResult >= 0 ? searchResult + 1 : -searchResult - 1;
      // Start offsets have even indexes, so rounding down finds the range of that bound.
      int startIndex = firstHigherBound / 2 * 2;
      return startIndex == boundCount
          ? Range.NONE
          : new Range(Math.max(fromOffset, bounds[startIndex]), bounds[startIndex + 1]);
    }
  }
}
