package io.tidemark.internal.log.compaction;

import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * Hashes record keys to 128 bits with SipHash-2-4 (Aumasson and Bernstein, 2012), so that
 * compaction and indexes can store hashes instead of keys. A collision would make one key overwrite
 * another, so a secret salt keeps producers from crafting one.
 *
 * <p>To avoid an allocation per record, the result is kept in this object, which is therefore not
 * thread-safe.
 */
public final class KeyHash {
  private final UUID salt;
  private long v0;
  private long v1;
  private long v2;
  private long v3;

  private long firstHalf;
  private long secondHalf;

  public KeyHash(UUID salt) {
    this.salt = salt;
  }

  /**
   * Hashes the key's remaining bytes. The result is available from {@link #firstHalf()} and {@link
   * #secondHalf()} until the next call.
   *
   * @param key a big-endian buffer, whose position does not change
   */
  public void hash(ByteBuffer key) {
    v0 = salt.getMostSignificantBits() ^ 0x736f6d6570736575L;
    v1 = salt.getLeastSignificantBits() ^ 0x646f72616e646f6dL ^ 0xee;
    v2 = salt.getMostSignificantBits() ^ 0x6c7967656e657261L;
    v3 = salt.getLeastSignificantBits() ^ 0x7465646279746573L;
    int position = key.position();
    for (; position <= key.limit() - Long.BYTES; position += Long.BYTES) {
      absorb(Long.reverseBytes(key.getLong(position)));
    }
    long lastWord = (long) key.remaining() << 56;
    for (int shift = 0; position < key.limit(); position++, shift += Byte.SIZE) {
      lastWord |= (key.get(position) & 0xffL) << shift;
    }
    absorb(lastWord);
    v2 ^= 0xee;
    firstHalf = squeeze();
    v1 ^= 0xdd;
    secondHalf = squeeze();
  }

  /** Returns the first 64 bits of the last hash. */
  public long firstHalf() {
    return firstHalf;
  }

  /** Returns the second 64 bits of the last hash. */
  public long secondHalf() {
    return secondHalf;
  }

  /** Mixes eight bytes of the key into the hash's internal state. */
  private void absorb(long word) {
    v3 ^= word;
    mix(2);
    v0 ^= word;
  }

  /** Runs SipHash's finalization rounds, and returns 64 bits of the hash. */
  private long squeeze() {
    mix(4);
    return v0 ^ v1 ^ v2 ^ v3;
  }

  /** Applies SipHash's round function to the internal state the given number of times. */
  private void mix(int rounds) {
    for (int i = 0; i < rounds; i++) {
      v0 += v1;
      v2 += v3;
      v1 = Long.rotateLeft(v1, 13) ^ v0;
      v3 = Long.rotateLeft(v3, 16) ^ v2;
      v0 = Long.rotateLeft(v0, 32) + v3;
      v2 += v1;
      v1 = Long.rotateLeft(v1, 17) ^ v2;
      v3 = Long.rotateLeft(v3, 21) ^ v0;
      v2 = Long.rotateLeft(v2, 32);
    }
  }
}
