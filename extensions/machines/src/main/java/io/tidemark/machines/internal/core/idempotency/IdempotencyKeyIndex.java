package io.tidemark.machines.internal.core.idempotency;

import io.tidemark.internal.log.compaction.KeyHash;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.model.MachineSettings;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Maps the idempotency keys of past commands to the log offsets of their stored replies. Keys are
 * retained for a day by default and can number millions, so the index keeps only a 44-bit hash and
 * an offset, in 8 to 9 bytes per key.
 *
 * <p>A miss proves that a key is new. A hit may be a hash collision, and must be confirmed by
 * reading the record. Keys are added and removed in log order.
 */
final class IdempotencyKeyIndex {
  static final int HASH_BITS = MachineSettings.MAX_KEY_HASH_BITS;
  private static final int BUCKET_BITS = HASH_BITS - Integer.SIZE;

  private static final long MAX_GAP = 0xffff_ffffL;
  private static final int BUCKET_BYTES = 48;

  /**
   * The keys whose hashes share their lowest bits. Each entry holds 32 bits of the hash in its high
   * half, and the distance from the previous entry's offset in its low half. Entries with the hash
   * 0 are fillers for distances beyond 32 bits.
   */
  private static final class Bucket {
    private long[] entries = new long[0];
    private int size;

    /** The log offset to which the first entry's distance is added. */
    private long startOffset;

    private long lastOffset;

    Bucket(long startOffset) {
      this.startOffset = startOffset;
      this.lastOffset = startOffset;
    }
  }

  private UUID salt;
  private KeyHash hasher;
  private final long hashMask;

  /**
   * The hash buckets, of which the empty ones are null. The array itself is null while the index is
   * empty, since most state machine types use no idempotency keys.
   */
  private Bucket @Nullable [] buckets;

  private long bucketBytes;
  private long minRetainedOffset;

  /**
   * Creates an empty index.
   *
   * @param salt a secret input to the hash function, so that nobody can choose keys that collide
   * @param hashBits how many bits of each hash are kept, at most {@link #HASH_BITS}
   */
  IdempotencyKeyIndex(UUID salt, int hashBits) {
    this.salt = salt;
    this.hasher = new KeyHash(salt);
    this.hashMask = (1L << hashBits) - 1;
  }

  private long hashOf(ByteBuffer key) {
    hasher.hash(key);
    return hasher.firstHalf() & hashMask;
  }

  private static int bucketOf(long keyHash) {
    return (int) keyHash & ((1 << BUCKET_BITS) - 1);
  }

  /**
   * Returns the part of a hash that is stored in an entry. It is never 0, which marks a filler
   * entry.
   */
  private static long fingerprintOf(long keyHash) {
    return Math.max(1, keyHash >>> BUCKET_BITS);
  }

  /** Adds a key, whose offset must be higher than the offsets of all keys added so far. */
  void add(ByteBuffer key, long offset) {
    long keyHash = hashOf(key);
    Bucket bucket = getOrCreateBucket(bucketOf(keyHash), offset);
    while (offset - bucket.lastOffset > MAX_GAP) {
      append(bucket, 0, MAX_GAP);
    }
    append(bucket, fingerprintOf(keyHash), offset - bucket.lastOffset);
  }

  /** Returns a bucket, first creating it with the given start offset if it does not exist. */
  private Bucket getOrCreateBucket(int bucketIndex, long startOffset) {
    if (buckets == null) {
      buckets = new Bucket[1 << BUCKET_BITS];
    }
    if (buckets[bucketIndex] == null) {
      buckets[bucketIndex] = new Bucket(startOffset);
      bucketBytes += BUCKET_BYTES;
    }
    return buckets[bucketIndex];
  }

  /** Appends an entry whose log offset is {@code gap} above that of the bucket's last entry. */
  private void append(Bucket bucket, long fingerprint, long gap) {
    if (bucket.size == bucket.entries.length) {
      resize(bucket, 0, bucket.size + bucket.size / 8 + 1);
    }
    bucket.entries[bucket.size++] = (fingerprint << Integer.SIZE) | gap;
    bucket.lastOffset += gap;
  }

  /** Copies a bucket's entries, from the given index on, into an array with a new capacity. */
  private void resize(Bucket bucket, int fromIndex, int capacity) {
    bucketBytes += (long) Long.BYTES * (capacity - bucket.entries.length);
    bucket.entries = Arrays.copyOfRange(bucket.entries, fromIndex, fromIndex + capacity);
  }

  /** Returns the offsets of all records that may have this key, newest first. */
  List<Long> candidates(ByteBuffer key) {
    long keyHash = hashOf(key);
    Bucket bucket = buckets == null ? null : buckets[bucketOf(keyHash)];
    List<Long> offsets = new ArrayList<>(0);
    if (bucket != null) {
      long fingerprint = fingerprintOf(keyHash);
      long[] entries = bucket.entries;
      long offset = bucket.lastOffset;
      for (int i = bucket.size - 1; i >= 0; i--) {
        if ((entries[i] >>> Integer.SIZE) == fingerprint) {
          offsets.add(offset);
        }
        offset -= entries[i] & MAX_GAP;
      }
    }
    return offsets;
  }

  /**
   * Removes all keys whose records are below the log offset, and frees the buckets that become
   * empty.
   */
  void removeBelow(long offset) {
    minRetainedOffset = Math.max(minRetainedOffset, offset);
    for (int i = 0; buckets != null && i < buckets.length; i++) {
      if (buckets[i] != null && trim(buckets[i], offset) == 0) {
        buckets[i] = null;
        bucketBytes -= BUCKET_BYTES;
      }
    }
    if (bucketBytes == 0) {
      buckets = null;
    }
  }

  /** Removes the bucket's entries below the offset, and returns how many entries are left. */
  private int trim(Bucket bucket, long offset) {
    int removed = 0;
    while (removed < bucket.size
        && bucket.startOffset + (bucket.entries[removed] & MAX_GAP) < offset) {
      bucket.startOffset += bucket.entries[removed++] & MAX_GAP;
    }
    if (removed > 0) {
      bucket.size -= removed;
      resize(bucket, removed, bucket.size);
    }
    return bucket.size;
  }

  /** Returns the log offset below which all keys have been removed. */
  long minRetainedOffset() {
    return minRetainedOffset;
  }

  /** Returns the estimated heap size of the index. */
  long heapBytes() {
    return buckets == null ? 0 : bucketBytes + (long) Integer.BYTES * buckets.length;
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.fields.writeString(salt.toString()).writeVarlong(minRetainedOffset);
    for (int i = 0; buckets != null && i < buckets.length; i++) {
      Bucket bucket = buckets[i];
      if (bucket != null) {
        ByteBuffer entries = ByteBuffer.allocate(bucket.size * Long.BYTES);
        entries.asLongBuffer().put(bucket.entries, 0, bucket.size);
        out.bulk
            .writeVarlong(i)
            .writeVarlong(bucket.startOffset)
            .writeVarlong(bucket.lastOffset)
            .writeBytes(entries);
      }
    }
    out.bulk.writeVarlong(-1);
  }

  void readCheckpoint(CheckpointReader in) {
    salt = UUID.fromString(in.fields.readString());
    hasher = new KeyHash(salt);
    minRetainedOffset = in.fields.readVarlong();
    for (long i = in.bulk.readVarlong(); i >= 0; i = in.bulk.readVarlong()) {
      Bucket bucket = getOrCreateBucket((int) i, in.bulk.readVarlong());
      bucket.lastOffset = in.bulk.readVarlong();
      LongBuffer entries = in.bulk.readBytes().asLongBuffer();
      bucket.size = entries.remaining();
      resize(bucket, 0, bucket.size);
      entries.get(bucket.entries);
    }
  }
}
