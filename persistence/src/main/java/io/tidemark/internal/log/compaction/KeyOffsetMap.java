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
  private static final int LONGS_PER_SLOT = 3;

  private static final int CACHE_LINE_LONGS = 8;

  private static final int INITIAL_CAPACITY = 1 << 14;

  /** The growth factor. It is large so that the old array adds little memory during a resize. */
  private static final int GROWTH_FACTOR = 10;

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
   * @param maxKeys the highest possible number of keys, which also limits the table's size
   */
  KeyOffsetMap(int maxBytes, long maxKeys) {
    this.maxCapacity =
        (int)
            Math.max(
                2,
                Math.min(
                    maxBytes / (LONGS_PER_SLOT * Long.BYTES), 2 * Math.min(maxKeys, maxBytes)));
    this.capacity = Math.min(INITIAL_CAPACITY, maxCapacity);
    this.slots = new long[LONGS_PER_SLOT * capacity];
  }

  void clear() {
    Arrays.fill(slots, 0);
    size = 0;
  }

  /**
   * Notes that the records of the key with this hash are superseded below the offset, unless a
   * higher offset is already known. Returns false if the key is new and the map is full.
   */
  boolean raiseOffset(long hashFirstHalf, long hashSecondHalf, long offset) {
    if (offset <= 0) {
      return true;
    }
    int slot = findSlot(hashFirstHalf, hashSecondHalf);
    if (slots[slot + 2] == 0) {
      // Searches become long in a map that is nearly full.
      if (size >= capacity * 4L / 5) {
        return grow() && raiseOffset(hashFirstHalf, hashSecondHalf, offset);
      }
      size++;
      slots[slot] = hashFirstHalf;
      slots[slot + 1] = hashSecondHalf;
    }
    slots[slot + 2] = Math.max(slots[slot + 2], offset);
    return true;
  }

  /**
   * Moves all entries to a larger table. Returns false if the table already has its maximum size.
   */
  private boolean grow() {
    if (capacity == maxCapacity) {
      return false;
    }
    long[] oldSlots = slots;
    capacity = (int) Math.min((long) GROWTH_FACTOR * capacity, maxCapacity);
    slots = new long[LONGS_PER_SLOT * capacity];
    for (int slot = 0; slot < oldSlots.length; slot += LONGS_PER_SLOT) {
      if (oldSlots[slot + 2] != 0) {
        System.arraycopy(
            oldSlots, slot, slots, findSlot(oldSlots[slot], oldSlots[slot + 1]), LONGS_PER_SLOT);
      }
    }
    return true;
  }

  /** Returns the offset below which the key's records are superseded, or 0 for an unknown key. */
  long get(long hashFirstHalf, long hashSecondHalf) {
    return slots[findSlot(hashFirstHalf, hashSecondHalf) + 2];
  }

  /**
   * Loads the slots at which the search for this hash begins into the CPU's cache, so that a later
   * lookup need not wait for main memory.
   */
  void prefetch(long hashFirstHalf) {
    int slot = homeSlot(hashFirstHalf);
    prefetched += slots[slot] + slots[Math.min(slot + CACHE_LINE_LONGS, slots.length - 1)];
  }

  /** Returns the array index of the slot at which the search for this hash begins. */
  private int homeSlot(long hashFirstHalf) {
    return LONGS_PER_SLOT * (int) (((hashFirstHalf >>> Integer.SIZE) * capacity) >>> Integer.SIZE);
  }

  /**
   * Returns the array index of the slot with this hash, or of the free slot in which it belongs.
   */
  private int findSlot(long hashFirstHalf, long hashSecondHalf) {
    int slot = homeSlot(hashFirstHalf);
    while (slots[slot + 2] != 0
        && (slots[slot] != hashFirstHalf || slots[slot + 1] != hashSecondHalf)) {
      slot = slot + LONGS_PER_SLOT == slots.length ? 0 : slot + LONGS_PER_SLOT;
    }
    return slot;
  }
}
