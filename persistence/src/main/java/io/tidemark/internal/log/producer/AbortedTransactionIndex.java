package io.tidemark.internal.log.producer;

import io.tidemark.internal.record.encoding.BinarySearch;
import io.tidemark.internal.record.encoding.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.pcollections.PVector;
import org.pcollections.TreePVector;

/**
 * Lists the aborted transactions of a log, so that {@code read_committed} consumers and compaction
 * can skip their records (KIP-98). It is derived from the log's abort markers and sorted by their
 * offsets.
 *
 * <p>The index is immutable. An entry stays on the heap until its part of the log is compacted or
 * deleted, so entries are delta-encoded, which takes about 5 bytes each.
 */
public final class AbortedTransactionIndex {

  /**
   * One aborted transaction, which reaches from its first offset to its abort marker.
   *
   * @param lastStableOffset no transaction with a later marker begins before this offset
   */
  public record Entry(
      long producerId, long firstOffset, long markerOffset, long lastStableOffset) {}

  public static final AbortedTransactionIndex EMPTY =
      new AbortedTransactionIndex(TreePVector.empty());

  private final PVector<Chunk> chunks;

  AbortedTransactionIndex(PVector<Chunk> chunks) {
    this.chunks = chunks;
  }

  /**
   * Creates an index of the given transactions.
   *
   * @param entries the transactions, sorted by the offsets of their abort markers
   */
  public static AbortedTransactionIndex of(List<Entry> entries) {
    AbortedTransactionIndex index = EMPTY;
    for (Entry entry : entries) {
      index = index.plus(entry);
    }
    return index;
  }

  List<Chunk> chunks() {
    return chunks;
  }

  public boolean isEmpty() {
    return chunks.isEmpty();
  }

  /** Decodes and returns all entries, in the order of their abort markers. */
  public List<Entry> entries() {
    return chunks.stream().flatMap(chunk -> chunk.entries().stream()).toList();
  }

  /** Estimates the encoded size of the index, without iterating over it. */
  public long estimatedBytes() {
    return chunks.isEmpty()
        ? 0
        : (long) chunks.size() * chunks.get(chunks.size() / 2).bytes().length;
  }

  /**
   * Returns the aborted transactions that overlap the offsets [{@code fromOffset}, {@code
   * untilOffset}).
   */
  public List<Entry> overlapping(long fromOffset, long untilOffset) {
    List<Entry> found = new ArrayList<>();
    for (int i = chunkIndexFor(fromOffset); i < chunks.size(); i++) {
      for (Entry entry : chunks.get(i).entries()) {
        if (entry.markerOffset() >= fromOffset && entry.firstOffset() < untilOffset) {
          found.add(entry);
        }
        if (entry.markerOffset() >= fromOffset && entry.lastStableOffset() >= untilOffset) {
          // All later transactions begin after the range.
          return found;
        }
      }
    }
    return found;
  }

  /** Returns the index with one more transaction, whose marker must follow those of all others. */
  AbortedTransactionIndex plus(Entry entry) {
    int last = chunks.size() - 1;
    return new AbortedTransactionIndex(
        last < 0 || chunks.get(last).isFull()
            ? chunks.plus(Chunk.EMPTY.plus(entry))
            : chunks.with(last, chunks.get(last).plus(entry)));
  }

  /** Keeps the entries whose markers are in [{@code fromOffset}, {@code untilOffset}). */
  AbortedTransactionIndex retainRange(long fromOffset, long untilOffset) {
    PVector<Chunk> kept =
        chunks.subList(
            chunkIndexFor(fromOffset), Math.min(chunks.size(), chunkIndexFor(untilOffset) + 1));
    kept = trimChunk(kept, kept.size() - 1, fromOffset, untilOffset);
    return new AbortedTransactionIndex(trimChunk(kept, 0, fromOffset, untilOffset));
  }

  /**
   * Removes the entries whose markers are outside of the offset range from one chunk of entries,
   * and removes the chunk if it becomes empty.
   */
  private static PVector<Chunk> trimChunk(
      PVector<Chunk> chunks, int index, long fromOffset, long untilOffset) {
    if (chunks.isEmpty()) {
      return chunks;
    }
    Chunk rest = Chunk.EMPTY;
    for (Entry entry : chunks.get(index).entries()) {
      if (entry.markerOffset() >= fromOffset && entry.markerOffset() < untilOffset) {
        rest = rest.plus(entry);
      }
    }
    return rest == Chunk.EMPTY ? chunks.minus(index) : chunks.with(index, rest);
  }

  /**
   * Returns the index of the first chunk of entries that has a marker at or after the offset, or
   * the number of chunks if there is none.
   */
  private int chunkIndexFor(long offset) {
    return BinarySearch.firstIndex(chunks, chunk -> chunk.last().markerOffset() >= offset);
  }

  /** Compares only the entries, because replicas may divide them into different chunks. */
  @Override
  public boolean equals(Object other) {
    return other instanceof AbortedTransactionIndex that
        && (chunks == that.chunks || entries().equals(that.entries()));
  }

  @Override
  public int hashCode() {
    return entries().hashCode();
  }

  @Override
  public String toString() {
    return entries().toString();
  }

  /**
   * An immutable run of delta-encoded entries. Each entry is four varints: its producer ID and
   * marker offset relative to the previous entry's, and its other two offsets relative to its own
   * marker offset.
   */
  static final class Chunk {
    private static final int FULL_BYTES = 512;

    static final Chunk EMPTY =
        new Chunk(
            new byte[0],
            new Entry(
                /* producerId= */ 0,
                /* firstOffset= */ 0,
                /* markerOffset= */ 0,
                /* lastStableOffset= */ 0));

    private final byte[] bytes;
    private final Entry last;

    private Chunk(byte[] bytes, Entry last) {
      this.bytes = bytes;
      this.last = last;
    }

    /**
     * Creates a chunk from its encoded form.
     *
     * @param bytes an encoded chunk with at least one entry
     */
    static Chunk of(byte[] bytes) {
      List<Entry> entries = decode(bytes);
      if (entries.isEmpty()) {
        throw new IllegalArgumentException("an empty chunk of aborted transactions");
      }
      return new Chunk(bytes, entries.get(entries.size() - 1));
    }

    /** Returns the internal array, which the caller must not modify. */
    byte[] bytes() {
      return bytes;
    }

    Entry last() {
      return last;
    }

    boolean isFull() {
      return bytes.length >= FULL_BYTES;
    }

    Chunk plus(Entry entry) {
      ByteBuffer out = ByteBuffer.allocate(bytes.length + 4 * Varint.MAX_LONG_BYTES).put(bytes);
      long markerOffset = entry.markerOffset();
      Varint.put(out, entry.producerId() - last.producerId());
      Varint.put(out, markerOffset - last.markerOffset());
      Varint.put(out, markerOffset - entry.firstOffset());
      Varint.put(out, markerOffset - entry.lastStableOffset());
      return new Chunk(Arrays.copyOf(out.array(), out.position()), entry);
    }

    List<Entry> entries() {
      return decode(bytes);
    }

    private static List<Entry> decode(byte[] bytes) {
      List<Entry> entries = new ArrayList<>();
      long producerId = 0;
      long markerOffset = 0;
      for (ByteBuffer in = ByteBuffer.wrap(bytes); in.hasRemaining(); ) {
        producerId += Varint.get(in);
        markerOffset += Varint.get(in);
        entries.add(
            new Entry(
                producerId,
                markerOffset - Varint.get(in),
                markerOffset,
                markerOffset - Varint.get(in)));
      }
      return entries;
    }
  }
}
