package io.tidemark.log.compaction;

import java.util.Arrays;

/**
 * For each key, the offset below which its records are replaced. A key is the two halves of its
 * {@link KeyHash}. The memory is fixed.
 */
final class KeyMap {
  /** Two for the hash of the key, and one for the offset. An offset of 0 marks a free slot. */
  private static final int LONGS = 3;

  private static final int CACHE_LINE_LONGS = 8;

  private final long[] slots;
  private final int capacity;
  private int size;

  /** Keeps the compiler from removing the reads of {@link #prefetch}. */
  @SuppressWarnings("UnusedVariable")
  private long prefetched;

  /**
   * @param records the map is no larger than this number of keys needs
   */
  KeyMap(int maxBytes, long records) {
    this.capacity =
        (int)
            Math.max(2, Math.min(maxBytes / (LONGS * Long.BYTES), 2 * Math.min(records, maxBytes)));
    this.slots = new long[LONGS * capacity];
  }

  void clear() {
    Arrays.fill(slots, 0);
    size = 0;
  }

  /** Raises the offset of a key. Returns false when the key is new and the map is full. */
  boolean raise(long first, long second, long offset) {
    if (offset <= 0) {
      return true;
    }
    int at = find(first, second);
    if (slots[at + 2] == 0) {
      // Searches become long in a map that is nearly full.
      if (size >= capacity * 4L / 5) {
        return false;
      }
      size++;
      slots[at] = first;
      slots[at + 1] = second;
    }
    slots[at + 2] = Math.max(slots[at + 2], offset);
    return true;
  }

  /** 0 for an unknown key. */
  long get(long first, long second) {
    return slots[find(first, second) + 2];
  }

  /** Reads the memory where the search for this key begins, without waiting for it. */
  void prefetch(long first) {
    int at = home(first);
    prefetched += slots[at] + slots[Math.min(at + CACHE_LINE_LONGS, slots.length - 1)];
  }

  private int home(long first) {
    return LONGS * (int) (((first >>> Integer.SIZE) * capacity) >>> Integer.SIZE);
  }

  private int find(long first, long second) {
    int at = home(first);
    while (slots[at + 2] != 0 && (slots[at] != first || slots[at + 1] != second)) {
      at = at + LONGS == slots.length ? 0 : at + LONGS;
    }
    return at;
  }
}
