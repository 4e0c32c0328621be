package io.tidemark.internal.log.compaction;

import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.record.RecordReader;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Collects up to 32 record keys during log compaction, so that they are looked up together in the
 * hash table of each key's latest offset ({@link KeyOffsetMap}). That table can be much larger than
 * the CPU's caches, so most lookups wait for main memory. Prefetching the slots of several keys
 * lets these memory accesses overlap.
 */
final class KeyLookupBuffer {
  private static final int CAPACITY = 32;

  /** A record's key hash and position. Instances are reused to avoid allocations. */
  static final class Entry {
    private long hashFirstHalf;
    private long hashSecondHalf;
    private long offset;
    private long replacesBelow;
    private long recordIndex;
    private int bytes;
    private boolean isTombstone;
    private RecordContent content = RecordContent.DATA;

    /**
     * Notes in the map that this record supersedes older records with its key. Returns false if the
     * key is new and the map is full.
     */
    boolean addTo(KeyOffsetMap keys) {
      return keys.raiseOffset(hashFirstHalf, hashSecondHalf, replacesBelow);
    }

    /**
     * Returns whether, according to the map, a later record with the same key supersedes this one.
     */
    boolean isReplacedIn(KeyOffsetMap keys) {
      return offset < keys.get(hashFirstHalf, hashSecondHalf);
    }

    long offset() {
      return offset;
    }

    /** Returns the index of the record's bit in {@link ReplacedRecords}. */
    long recordIndex() {
      return recordIndex;
    }

    /** Returns the size of the record's key, value and headers. */
    int bytes() {
      return bytes;
    }

    boolean isTombstone() {
      return isTombstone;
    }

    RecordContent content() {
      return content;
    }
  }

  private final List<Entry> entries = Stream.generate(Entry::new).limit(CAPACITY).toList();
  private final KeyHash hash;
  private final boolean isInternalTopic;
  private int size;

  KeyLookupBuffer(UUID salt, boolean isInternalTopic) {
    this.isInternalTopic = isInternalTopic;
    this.hash = new KeyHash(salt);
  }

  /**
   * Hashes a record's key and queues it for the next lookup.
   *
   * @param record must have a key
   * @param recordIndex the record's bit in {@link ReplacedRecords}
   * @param replacesBelow the offset below which the record supersedes others; used only while the
   *     table is being filled
   * @return whether the buffer is now full
   */
  boolean add(RecordReader record, long recordIndex, long replacesBelow) {
    hash.hash(record.requireKey());
    Entry entry = entries.get(size++);
    entry.hashFirstHalf = hash.firstHalf();
    entry.hashSecondHalf = hash.secondHalf();
    entry.offset = record.offset();
    entry.replacesBelow = replacesBelow;
    entry.recordIndex = recordIndex;
    entry.bytes = record.bodyBytes();
    entry.isTombstone = KeepFromHeader.isTombstone(record);
    entry.content = RecordContent.of(record, isInternalTopic);
    return size == CAPACITY;
  }

  /**
   * Empties the buffer and returns its entries, after prefetching their slots in the table. The
   * entries are valid until the next {@link #add}.
   */
  List<Entry> drain(KeyOffsetMap keys) {
    for (int i = 0; i < size; i++) {
      keys.prefetch(entries.get(i).hashFirstHalf);
    }
    List<Entry> drained = entries.subList(0, size);
    size = 0;
    return drained;
  }
}
