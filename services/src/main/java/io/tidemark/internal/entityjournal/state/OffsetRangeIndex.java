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
  static final int MAX_TERMS = 2_048;

  static final int MAX_RANGES = 32 << 10;

  /**
   * Ranges this close are merged, because reading the records between them is as cheap as a seek.
   */
  private static final int LEAST_GAP = 128;

  /** A range of log offsets whose end is exclusive. */
  record Range(long start, long end) {
    static final Range NONE = new Range(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  private final Map<Long, Ranges> terms = new HashMap<>();
  private int ranges;

  /** Records that the key occurs at this offset. Offsets must not decrease between calls. */
  void add(IndexKey term, long offset) {
    Ranges own = terms.computeIfAbsent(keyOf(term), key -> new Ranges());
    ranges += own.add(offset, offset + 1);
    if (ranges > MAX_RANGES) {
      shrink();
    }
  }

  /**
   * Chooses the map entry for a tag or entity type. The choice is stable, because entries are never
   * removed.
   */
  private long keyOf(IndexKey term) {
    long own = term.indexKey();
    return terms.size() < MAX_TERMS || terms.containsKey(own)
        ? own
        : Long.MIN_VALUE + Math.floorMod(own, MAX_TERMS);
  }

  /** Merges ranges of the keys that have the most of them, until the index is at most three quarters full. */
  private void shrink() {
    while (ranges > MAX_RANGES / 4 * 3) {
      int most =
          terms.values().stream().mapToInt(termRanges -> termRanges.size).max().orElseThrow();
      terms.replaceAll(
          (key, termRanges) -> termRanges.size > most / 2 ? termRanges.coarser() : termRanges);
      ranges = terms.values().stream().mapToInt(termRanges -> termRanges.size / 2).sum();
    }
  }

  /** Returns the first range at or after an offset that may contain one of the keys, or {@link Range#NONE}. */
  Range next(List<IndexKey> wanted, long from) {
    Range first = Range.NONE;
    for (IndexKey term : wanted) {
      Ranges own = terms.get(keyOf(term));
      Range found = own == null ? Range.NONE : own.next(from);
      if (found.start() < first.start()) { first = found; }
    }
    return first;
  }

  void write(FieldWriter out) {
    out.number(terms.size());
    terms.forEach(
        (key, termRanges) -> {
          out.number(key).number(termRanges.gap).number(termRanges.size / 2);
          Arrays.stream(termRanges.bounds, 0, termRanges.size).forEach(out::number);
        });
  }

  void read(FieldReader in) {
    for (long left = readBetween(in, 0, 2L * MAX_TERMS); left > 0; left--) {
      Ranges own = new Ranges();
      terms.put(in.number(), own);
      // With a gap of zero, shrink() would never merge a range and would loop forever.
      own.gap = readBetween(in, LEAST_GAP, Long.MAX_VALUE);
      long end = 0;
      for (long count = readBetween(in, 0, MAX_RANGES - ranges); count > 0; count--) {
        long start = readBetween(in, end, Long.MAX_VALUE - 1);
        end = readBetween(in, start + 1, Long.MAX_VALUE);
        ranges += own.add(start, end);
      }
    }
  }

  /** Reads a number from a checkpoint, and throws if it is outside the inclusive bounds. */
  private static long readBetween(FieldReader in, long min, long max) {
    long value = in.number();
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

    private int size;
    /** The largest distance at which a new range is merged into the previous one. */
    private long gap = LEAST_GAP;

    /** Appends a range, or extends the last range if that is close enough. Returns how many ranges were added, which is 1 or 0. */
    int add(long start, long end) {
      if (size > 0 && start - bounds[size - 1] <= gap) {
        bounds[size - 1] = end;
        return 0;
      }
      if (size >= bounds.length) { bounds = Arrays.copyOf(bounds, 2 * size); }
      bounds[size++] = start;
      bounds[size++] = end;
      return 1;
    }

    /** Returns a copy that merges ranges over twice the distance. */
    Ranges coarser() {
      Ranges joined = new Ranges();
      joined.gap = 2 * gap;
      for (int i = 0; i < size; i += 2) {
        joined.add(bounds[i], bounds[i + 1]);
      }
      return joined;
    }

    /** Returns the part of the first range that lies at or after an offset, or {@link Range#NONE}. */
    Range next(long from) {
      int found = Arrays.binarySearch(bounds, 0, size, from);
      int firstHigherBound = found >= 0 ? found + 1 : -found - 1;
// Start offsets have even indexes, so rounding down finds the range of that bound.
int start = firstHigherBound / 2 * 2;
      return start == size
          ? Range.NONE
          : new Range(Math.max(from, bounds[start]), bounds[start + 1]);
    }
  }
}
