package io.tidemark.internal.stream;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.log.compaction.KeyHash;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongBinaryOperator;
import java.util.function.ToIntFunction;

/**
 * Maps each key in a partition, such as an entity's ID, to the offset and sequence number of the
 * key's latest record ({@link StreamHead}). A replica uses it to check a write, and to find the
 * key's history (its stream), without searching the log.
 *
 * <p>All keys have to fit in memory, so the index stores a salted 128-bit hash instead of each key,
 * in a table with linear probing and 32 bytes per slot. The table grows by a quarter when it is 85%
 * full, and halves when it is less than a quarter full. This class is not thread-safe.
 */
public final class StreamIndex {
  /**
   * The number of longs in a slot: two for the key's hash, the sequence number, and the offset plus
   * 1. All are 0 in a free slot.
   */
  static final int WORDS = 4;

  static final int ENTRY_BYTES = WORDS * Long.BYTES;
  private static final int CHUNK_ENTRIES = 2 << 10;
  private static final int NUMBER = 2;
  private static final int END = 3;
  private static final int LEAST_SLOTS = 16;
  private static final int MAX_SLOTS = (Integer.MAX_VALUE - 8) / WORDS;

  private UUID salt;
  private KeyHash hash;

  /** Computes the group of a key; null if this index does not group its keys. */
  private @Nullable ToIntFunction<ByteBuffer> groups;

  private long[] table;
  private int size;

  /**
   * Creates an empty index.
   *
   * @param salt a secret for hashing, so that nobody can choose keys that collide
   */
  public StreamIndex(UUID salt) {
    this(salt, new long[LEAST_SLOTS * WORDS], 0);
  }

  StreamIndex(UUID salt, long[] table, int size) {
    this.salt = salt;
    this.hash = new KeyHash(salt);
    this.table = table;
    this.size = size;
  }

  /**
   * Creates an index that assigns each key to a group, for {@link #forEachIn}. The group's number
   * replaces 32 bits of the key's hash. A copy of such an index lacks the grouping function, so it
   * can be written to a checkpoint but cannot look up keys.
   */
  public static StreamIndex grouped(UUID salt, ToIntFunction<ByteBuffer> groups) {
    StreamIndex index = new StreamIndex(salt);
    index.groups = groups;
    return index;
  }

  /**
   * Returns the location of the key's latest record, or {@link StreamHead#NONE} for an unknown key.
   * Like all methods here, it leaves the key buffer's position unchanged.
   */
  public StreamHead get(ByteBuffer key) {
    int at = find(key);
    return isFree(at) ? StreamHead.NONE : new StreamHead(table[at + NUMBER], table[at + END] - 1);
  }

  /**
   * Sets a key's latest record, and returns its previous sequence number, or 0 for a new key.
   *
   * @param head the key's latest record, whose offset must not be negative
   */
  public long put(ByteBuffer key, StreamHead head) {
    if (head.offset() < 0) {
      throw new IllegalArgumentException("a stream without records has no entry: " + head);
    }
    if (size >= slots() * 85L / 100) {
      grow();
    }
    int at = find(key);
    if (isFree(at)) {
size++;
}
    table[at] = hash.first();
    table[at + 1] = secondOf(key);
    long previous = table[at + NUMBER];
    table[at + NUMBER] = head.number();
    table[at + END] = head.offset() + 1;
    return previous;
  }

  /**
   * Removes a key, and shifts later entries back so that no lookup stops early at the freed slot
   * (Knuth, volume 3, algorithm 6.4 R).
   */
  public void remove(ByteBuffer key) {
    int gap = find(key);
    if (isFree(gap)) {
      return;
    }
    for (int at = next(gap); !isFree(at); at = next(at)) {
      if (distance(home(table[at]), at) >= distance(gap, at)) {
        System.arraycopy(table, at, table, gap, WORDS);
        gap = at;
      }
    }
    Arrays.fill(table, gap, gap + WORDS, 0);
    size--;
    if (size < slots() / 4 && slots() >= 2 * LEAST_SLOTS) {
      resize(slots() / 2);
    }
  }

  /** Visits all entries, in no order. */
  public void forEach(Consumer<StreamHead> visitor) {
    for (int at = 0; at < table.length; at += WORDS) {
      if (!isFree(at)) {
        visitor.accept(new StreamHead(table[at + NUMBER], table[at + END] - 1));
      }
    }
  }

  /** Visits the entries of one group, in no order. It searches the whole table. */
  public void forEachIn(int group, Consumer<StreamHead> visitor) {
    for (int at = 0; at < table.length; at += WORDS) {
      if ((int) table[at + 1] == group && !isFree(at)) {
        visitor.accept(new StreamHead(table[at + NUMBER], table[at + END] - 1));
      }
    }
  }

  /** Replaces each entry's sequence number with the result of a function, which receives the old sequence number and the entry's offset. */
  public void updateNumbers(LongBinaryOperator update) {
    for (int at = 0; at < table.length; at += WORDS) {
      if (!isFree(at)) {
        table[at + NUMBER] = update.applyAsLong(table[at + NUMBER], table[at + END] - 1);
      }
    }
  }

  public int size() {
    return size;
  }

  /** Returns the heap size of the table. */
  public long bytes() {
    return (long) table.length * Long.BYTES;
  }

  /** Returns the bytes that the next resize adds if this many new keys trigger one, or else 0. */
  public long growthFor(int streams) {
    return (long) size + streams >= slots() * 85L / 100 ? bytes() / 4 : 0;
  }

  /** Returns an independent copy, which another thread can write to a file. */
  public StreamIndex copy() {
    return new StreamIndex(salt, table.clone(), size);
  }

  /** Adopts the salt and the entries of another index, which must not be used afterwards. */
  void takeOver(StreamIndex other) {
    salt = other.salt;
    hash = other.hash;
    table = other.table;
    size = other.size;
  }

  /** Writes the number of entries, the salt and the entries. Free slots take no space. */
  void write(DataOutputStream out) throws IOException {
    out.writeInt(size);
    out.writeLong(salt.getMostSignificantBits());
    out.writeLong(salt.getLeastSignificantBits());
    ByteBuffer chunk = ByteBuffer.allocate(Math.min(size + 1, CHUNK_ENTRIES) * ENTRY_BYTES);
    LongBuffer words = chunk.asLongBuffer();
    for (int at = 0; at < table.length; at += WORDS) {
      if (!isFree(at) && !words.put(table, at, WORDS).hasRemaining()) {
        out.write(chunk.array());
        words.clear();
      }
    }
    out.write(chunk.array(), 0, words.position() * Long.BYTES);
  }

  /** Reads what {@link #write} has written after the number of entries. */
  static StreamIndex read(DataInputStream in, int entries) throws IOException {
    if (entries >= MAX_SLOTS) {
      throw new IOException("an index cannot have %s entries".formatted(entries));
    }
    int slots = Math.min(MAX_SLOTS, Math.max(LEAST_SLOTS, entries + entries / 3));
    UUID salt = new UUID(in.readLong(), in.readLong());
    StreamIndex index = new StreamIndex(salt, new long[slots * WORDS], entries);
    ByteBuffer chunk = ByteBuffer.allocate(Math.min(entries, CHUNK_ENTRIES) * ENTRY_BYTES);
    for (int left = entries; left > 0; left -= CHUNK_ENTRIES) {
      int count = Math.min(left, CHUNK_ENTRIES);
      in.readFully(chunk.array(), 0, count * ENTRY_BYTES);
      LongBuffer words = chunk.asLongBuffer();
      for (int from = 0; from < count * WORDS; from += WORDS) {
        int at = index.find(words.get(from), words.get(from + 1));
        if (!index.isFree(at) || words.get(from + END) <= 0) {
          throw new IOException("an entry of an index is repeated, or has no offset");
        }
        words.get(from, index.table, at, WORDS);
      }
    }
    return index;
  }

  /** Hashes the key, and returns the position of its slot, or of the free slot in which it belongs. */
  private int find(ByteBuffer key) {
    hash.hash(key);
    return find(hash.first(), secondOf(key));
  }

  /** Returns the second half of the key's hash, which must have just been computed. In an index that groups its keys, the group's number takes the lower 32 bits. */
  private long secondOf(ByteBuffer key) {
    return groups == null
        ? hash.second()
        : (hash.second() << Integer.SIZE) | Integer.toUnsignedLong(groups.applyAsInt(key));
  }

  /** Returns the position of the slot with this hash, or of the free slot in which it belongs. */
  private int find(long first, long second) {
    int at = home(first);
    while (!isFree(at) && (table[at] != first || table[at + 1] != second)) {
      at = next(at);
    }
    return at;
  }

  private void grow() {
    if (slots() == MAX_SLOTS) {
      throw new IllegalStateException("the index of a partition is full: " + size + " streams");
    }
    resize(Math.min(MAX_SLOTS, slots() + slots() / 4));
  }

  private void resize(int slots) {
    long[] old = table;
    table = new long[slots * WORDS];
    for (int at = 0; at < old.length; at += WORDS) {
      if (old[at + END] != 0) {
        System.arraycopy(old, at, table, find(old[at], old[at + 1]), WORDS);
      }
    }
  }

  private int slots() {
    return table.length / WORDS;
  }

  /** Returns the position of the slot at which the search for this hash begins. */
  private int home(long first) {
    return (int) (((first >>> 32) * slots()) >>> 32) * WORDS;
  }

  private int next(int at) {
    return at + WORDS == table.length ? 0 : at + WORDS;
  }

  /** Returns how far a search moves from one position to another, wrapping around at the table's end. */
  private int distance(int from, int to) {
    return Math.floorMod(to - from, table.length);
  }

  private boolean isFree(int at) {
    return table[at + END] == 0;
  }
}
