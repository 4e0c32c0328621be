package io.tidemark.log.compaction;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.UUID;

/** For each key, the offset below which its records are replaced. Its memory is fixed. */
final class KeyMap {
  /** Two for the hash of the key, and one for the offset. An offset of 0 marks a free slot. */
  private static final int LONGS = 3;

  private final long[] slots;
  private final int capacity;
  private final KeyHash hash;
  private int size;

  /**
   * @param records the map is no larger than this number of keys needs
   */
  KeyMap(int maxBytes, long records, UUID salt) {
    this.capacity =
        (int)
            Math.max(2, Math.min(maxBytes / (LONGS * Long.BYTES), 2 * Math.min(records, maxBytes)));
    this.slots = new long[LONGS * capacity];
    this.hash = new KeyHash(salt);
  }

  void clear() {
    Arrays.fill(slots, 0);
    size = 0;
  }

  /** Raises the offset of a key. Returns false when the key is new and the map is full. */
  boolean raise(ByteBuffer key, long offset) {
    if (offset <= 0) {
      return true;
    }
    int at = find(key);
    if (slots[at + 2] == 0) {
      // Searches become long in a map that is nearly full.
      if (size >= capacity * 4L / 5) {
        return false;
      }
      size++;
      slots[at] = hash.first;
      slots[at + 1] = hash.second;
    }
    slots[at + 2] = Math.max(slots[at + 2], offset);
    return true;
  }

  /** 0 for an unknown key. */
  long get(ByteBuffer key) {
    return slots[find(key) + 2];
  }

  private int find(ByteBuffer key) {
    hash.hash(key);
    int at = LONGS * (int) (((hash.first >>> Integer.SIZE) * capacity) >>> Integer.SIZE);
    while (slots[at + 2] != 0 && (slots[at] != hash.first || slots[at + 1] != hash.second)) {
      at = at + LONGS == slots.length ? 0 : at + LONGS;
    }
    return at;
  }
}
