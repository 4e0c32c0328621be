package io.tidemark.internal.log.compaction;

import java.util.Arrays;

/**
 * The hash table in which log compaction notes, for each key, the offset below which the key's
 * records are superseded. It stores a 128-bit {@link KeyHash} instead of the key, so a slot takes
 * 24 bytes. The table starts small, because even a large log may have few keys, and grows up to a
 * fixed memory limit.
 */
final class KeyOffsetMap {
  /** Longs per slot: two for the key's hash, and one for the offset, which is 0 in a free slot. */
  private static final int LONGS = 3;

  private static final int CACHE_LINE_LONGS = 8;

  private static final int FIRST_CAPACITY = 1 << 14;

  /** The growth factor. It is large so that the old array adds little memory during a resize. */
  private static final int GROWTH = 10;

  private final int maxCapacity;
  private long[] slots;
  private int capacity;
  private int size;

  /** Keeps the compiler from removing the reads of {@link #prefetch}. */
  @SuppressWarnings("UnusedVariable")
  private long prefetched;

  /**
   * Creates an empty map that can grow to {@code maxBytes}.
   *
   * @param records the highest possible number of keys, which also limits the table's size
   */
  KeyOffsetMap(int maxBytes, long records) {
    this.maxCapacity =
        (int)
            Math.max(2, Math.min(maxBytes / (LONGS * Long.BYTES), 2 * Math.min(records, maxBytes)));
    this.capacity = Math.min(FIRST_CAPACITY, maxCapacity);
    this.slots = new long[LONGS * capacity];
  }

  void clear() {
    Arrays.fill(slots, 0);
    size = 0;
  }

  /** Notes that the records of the key with this hash are superseded below the offset, unless a higher offset is already known. Returns false if the key is new and the map is full. */
  boolean raise(long first, long second, long offset) {
    if (offset <= 0) {
      return true;
    }
    int at = find(first, second);
    if (slots[at + 2] == 0) {
      // Searches become long in a map that is nearly full.
      if (size >= capacity * 4L / 5) {
        return grow() && raise(first, second, offset);
      }
      size++;
      slots[at] = first;
      slots[at + 1] = second;
    }
    slots[at + 2] = Math.max(slots[at + 2], offset);
    return true;
  }

  /** Moves all entries to a larger table. Returns false if the table already has its maximum size. */
  private boolean grow() {
    if (capacity == maxCapacity) {
      return false;
    }
    long[] old = slots;
    capacity = (int) Math.min((long) GROWTH * capacity, maxCapacity);
    slots = new long[LONGS * capacity];
    for (int at = 0; at < old.length; at += LONGS) {
      if (old[at + 2] != 0) {
        System.arraycopy(old, at, slots, find(old[at], old[at + 1]), LONGS);
      }
    }
    return true;
  }

  /** Returns the offset below which the key's records are superseded, or 0 for an unknown key. */
  long get(long first, long second) {
    return slots[find(first, second) + 2];
  }

  /** Loads the slots at which the search for this hash begins into the CPU's cache, so that a later lookup need not wait for main memory. */
  void prefetch(long first) {
    int at = home(first);
    prefetched += slots[at] + slots[Math.min(at + CACHE_LINE_LONGS, slots.length - 1)];
  }

  /** Returns the array index of the slot at which the search for this hash begins. */
  private int home(long first) {
    return LONGS * (int) (((first >>> Integer.SIZE) * capacity) >>> Integer.SIZE);
  }

  /** Returns the array index of the slot with this hash, or of the free slot in which it belongs. */
  private int find(long first, long second) {
    int at = home(first);
    while (slots[at + 2] != 0 && (slots[at] != first || slots[at + 1] != second)) {
      at = at + LONGS == slots.length ? 0 : at + LONGS;
    }
    return at;
  }
}
