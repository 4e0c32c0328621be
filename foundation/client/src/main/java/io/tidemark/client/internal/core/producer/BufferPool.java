package io.tidemark.client.internal.core.producer;

import io.tidemark.internal.record.encoding.ByteArrayPool;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Lets a producer reuse the byte arrays of acknowledged record batches for new batches. Reused
 * arrays need not be zeroed or garbage-collected. The most recently returned array of a size is
 * used first, because it is probably still in the processor's cache.
 *
 * <p>Invariant: nobody uses an array while it is in the pool.
 */
final class BufferPool implements ByteArrayPool {
  /** Allocating smaller arrays costs less than keeping them. */
  static final int MIN_BYTES = 16 << 10;

  /** Free arrays beyond this total are left to the garbage collector. */
  static final int MAX_FREE_BYTES = 32 << 20;

  /** Free arrays, by the largest power of two that fits into them. */
  private final List<Deque<byte[]>> freeArrays = new ArrayList<>();

  private long freeBytes;

  BufferPool() {
    for (int i = 0; i < Integer.SIZE; i++) {
      freeArrays.add(new ArrayDeque<>());
    }
  }

  @Override
  public byte[] acquire(int bytes) {
    if (bytes < MIN_BYTES || bytes > MAX_FREE_BYTES) {
      return new byte[bytes];
    }
    int power = Integer.SIZE - Integer.numberOfLeadingZeros(bytes - 1);
    byte[] array = freeArrays.get(power).pollLast();
    if (array == null) {
      return new byte[1 << power];
    }
    freeBytes -= array.length;
    return array;
  }

  @Override
  public void release(byte[] array) {
    if (array.length >= MIN_BYTES && freeBytes + array.length <= MAX_FREE_BYTES) {
      freeArrays.get(Integer.SIZE - 1 - Integer.numberOfLeadingZeros(array.length)).add(array);
      freeBytes += array.length;
    }
  }

  void clear() {
    freeArrays.forEach(Deque::clear);
    freeBytes = 0;
  }
}
