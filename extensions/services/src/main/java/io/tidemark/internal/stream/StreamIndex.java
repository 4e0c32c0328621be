package io.tidemark.internal.stream;

import io.tidemark.internal.log.compaction.KeyHash;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongBinaryOperator;
import java.util.function.Predicate;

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
  static final int LONGS_PER_SLOT = 4;

  static final int ENTRY_BYTES = LONGS_PER_SLOT * Long.BYTES;
  private static final int CHUNK_ENTRIES = 2 << 10;
  private static final int SEQUENCE_NR_FIELD = 2;
  private static final int END_OFFSET_FIELD = 3;
  private static final int MIN_SLOTS = 16;
  private static final int MAX_SLOTS = (Integer.MAX_VALUE - 8) / LONGS_PER_SLOT;

  private UUID salt;
  private KeyHash hash;

  private long[] table;
  private int size;

  /**
   * Creates an empty index.
   *
   * @param salt a secret for hashing, so that nobody can choose keys that collide
   */
  public StreamIndex(UUID salt) {
    this(salt, new long[MIN_SLOTS * LONGS_PER_SLOT], 0);
  }

  StreamIndex(UUID salt, long[] table, int size) {
    this.salt = salt;
    this.hash = new KeyHash(salt);
    this.table = table;
    this.size = size;
  }

  /**
   * Returns the location of the key's latest record, or {@link StreamHead#NONE} for an unknown key.
   * Like all methods here, it leaves the key buffer's position unchanged.
   */
  public StreamHead get(ByteBuffer key) {
    int position = findSlot(key);
    return isFree(position) ? StreamHead.NONE : headAt(position);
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
    if (size >= slotCount() * 85L / 100) {
      grow();
    }
    int position = findSlot(key);
    if (isFree(position)) {
      size++;
    }
    table[position] = hash.firstHalf();
    table[position + 1] = hash.secondHalf();
    long previous = table[position + SEQUENCE_NR_FIELD];
    table[position + SEQUENCE_NR_FIELD] = head.sequenceNr();
    table[position + END_OFFSET_FIELD] = head.offset() + 1;
    return previous;
  }

  /**
   * Removes a key, and shifts later entries back so that no lookup stops early at the freed slot
   * (Knuth, volume 3, algorithm 6.4 R).
   */
  public void remove(ByteBuffer key) {
    int gap = findSlot(key);
    if (isFree(gap)) {
      return;
    }
    for (int position = nextSlot(gap); !isFree(position); position = nextSlot(position)) {
      if (distance(homeSlot(table[position]), position) >= distance(gap, position)) {
        System.arraycopy(table, position, table, gap, LONGS_PER_SLOT);
        gap = position;
      }
    }
    Arrays.fill(table, gap, gap + LONGS_PER_SLOT, 0);
    size--;
    if (size < slotCount() / 4 && slotCount() >= 2 * MIN_SLOTS) {
      resize(slotCount() / 2);
    }
  }

  /** Removes all entries that match. This takes time in proportion to the table's size. */
  public void removeIf(Predicate<StreamHead> matches) {
    for (int position = 0; position < table.length; position += LONGS_PER_SLOT) {
      if (!isFree(position) && matches.test(headAt(position))) {
        Arrays.fill(table, position, position + LONGS_PER_SLOT, 0);
        size--;
      }
    }
    // Insert the other entries again, or a lookup could stop early at a freed slot.
    resize(slotCount());
  }

  private StreamHead headAt(int position) {
    return new StreamHead(
        table[position + SEQUENCE_NR_FIELD], table[position + END_OFFSET_FIELD] - 1);
  }

  /** Visits all entries, in no order. */
  public void forEach(Consumer<StreamHead> visitor) {
    for (int position = 0; position < table.length; position += LONGS_PER_SLOT) {
      if (!isFree(position)) {
        visitor.accept(headAt(position));
      }
    }
  }

  /**
   * Replaces each entry's sequence number with the result of a function, which receives the old
   * sequence number and the entry's offset.
   */
  public void updateSequenceNrs(LongBinaryOperator update) {
    for (int position = 0; position < table.length; position += LONGS_PER_SLOT) {
      if (!isFree(position)) {
        table[position + SEQUENCE_NR_FIELD] =
            update.applyAsLong(
                table[position + SEQUENCE_NR_FIELD], table[position + END_OFFSET_FIELD] - 1);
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
  public long growthBytesFor(int newKeys) {
    return (long) size + newKeys >= slotCount() * 85L / 100 ? bytes() / 4 : 0;
  }

  /** Returns an independent copy, which another thread can write to a file. */
  public StreamIndex copy() {
    return new StreamIndex(salt, table.clone(), size);
  }

  /** Adopts the salt and the entries of another index, which must not be used afterwards. */
  void replaceWith(StreamIndex other) {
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
    for (int position = 0; position < table.length; position += LONGS_PER_SLOT) {
      if (!isFree(position) && !words.put(table, position, LONGS_PER_SLOT).hasRemaining()) {
        out.write(chunk.array());
        words.clear();
      }
    }
    out.write(chunk.array(), 0, words.position() * Long.BYTES);
  }

  /** Encodes the index for a checkpoint's section, instead of its list of indexes. */
  public ByteBuffer encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      write(new DataOutputStream(bytes));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ByteBuffer.wrap(bytes.toByteArray());
  }

  /**
   * Decodes the result of {@link #encode}.
   *
   * @throws IllegalArgumentException if the bytes are malformed
   */
  public static StreamIndex decode(ByteBuffer encoded) {
    byte[] bytes = new byte[encoded.remaining()];
    encoded.duplicate().get(bytes);
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      int entries = in.readInt();
      if (entries < 0 || entries > bytes.length / ENTRY_BYTES) {
        throw new IOException("%s bytes cannot have %s entries".formatted(bytes.length, entries));
      }
      return read(in, entries);
    } catch (IOException e) {
      throw new IllegalArgumentException("an index is malformed: " + e, e);
    }
  }

  /** Reads what {@link #write} has written after the number of entries. */
  static StreamIndex read(DataInputStream in, int entries) throws IOException {
    if (entries >= MAX_SLOTS) {
      throw new IOException("an index cannot have %s entries".formatted(entries));
    }
    int slots = Math.min(MAX_SLOTS, Math.max(MIN_SLOTS, entries + entries / 3));
    UUID salt = new UUID(in.readLong(), in.readLong());
    StreamIndex index = new StreamIndex(salt, new long[slots * LONGS_PER_SLOT], entries);
    ByteBuffer chunk = ByteBuffer.allocate(Math.min(entries, CHUNK_ENTRIES) * ENTRY_BYTES);
    for (int remaining = entries; remaining > 0; remaining -= CHUNK_ENTRIES) {
      int count = Math.min(remaining, CHUNK_ENTRIES);
      in.readFully(chunk.array(), 0, count * ENTRY_BYTES);
      LongBuffer words = chunk.asLongBuffer();
      for (int from = 0; from < count * LONGS_PER_SLOT; from += LONGS_PER_SLOT) {
        int position = index.findSlot(words.get(from), words.get(from + 1));
        if (!index.isFree(position) || words.get(from + END_OFFSET_FIELD) <= 0) {
          throw new IOException("an entry of an index is repeated, or has no offset");
        }
        words.get(from, index.table, position, LONGS_PER_SLOT);
      }
    }
    return index;
  }

  /**
   * Hashes the key, and returns the position of its slot, or of the free slot in which it belongs.
   */
  private int findSlot(ByteBuffer key) {
    hash.hash(key);
    return findSlot(hash.firstHalf(), hash.secondHalf());
  }

  /** Returns the position of the slot with this hash, or of the free slot in which it belongs. */
  private int findSlot(long hashFirstHalf, long hashSecondHalf) {
    int position = homeSlot(hashFirstHalf);
    while (!isFree(position)
        && (table[position] != hashFirstHalf || table[position + 1] != hashSecondHalf)) {
      position = nextSlot(position);
    }
    return position;
  }

  private void grow() {
    if (slotCount() == MAX_SLOTS) {
      throw new IllegalStateException("the index of a partition is full: " + size + " streams");
    }
    resize(Math.min(MAX_SLOTS, slotCount() + slotCount() / 4));
  }

  private void resize(int slots) {
    long[] oldTable = table;
    table = new long[slots * LONGS_PER_SLOT];
    for (int position = 0; position < oldTable.length; position += LONGS_PER_SLOT) {
      if (oldTable[position + END_OFFSET_FIELD] != 0) {
        System.arraycopy(
            oldTable,
            position,
            table,
            findSlot(oldTable[position], oldTable[position + 1]),
            LONGS_PER_SLOT);
      }
    }
  }

  private int slotCount() {
    return table.length / LONGS_PER_SLOT;
  }

  /** Returns the position of the slot at which the search for this hash begins. */
  private int homeSlot(long hashFirstHalf) {
    return (int) (((hashFirstHalf >>> 32) * slotCount()) >>> 32) * LONGS_PER_SLOT;
  }

  private int nextSlot(int position) {
    return position + LONGS_PER_SLOT == table.length ? 0 : position + LONGS_PER_SLOT;
  }

  /**
   * Returns how far a search moves from one position to another, wrapping around at the table's
   * end.
   */
  private int distance(int from, int to) {
    return Math.floorMod(to - from, table.length);
  }

  private boolean isFree(int position) {
    return table[position + END_OFFSET_FIELD] == 0;
  }
}
