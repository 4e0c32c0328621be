package io.tidemark.internal.channel.socket;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.record.encoding.ByteArrayPool;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/**
 * Reuses the byte arrays into which large network frames are read, to reduce garbage collection.
 * This class is thread-safe.
 *
 * <p>Returning an array is optional, and most receivers keep theirs. To waste little memory in that
 * case, an array is at most an eighth larger than the requested size.
 */
public final class FrameBufferPool implements ByteArrayPool {
  /**
   * Size of the smallest pooled array. Allocating smaller arrays costs less than keeping them. A
   * full batch of the default size, just below 64 KiB, must be pooled.
   */
  public static final int MIN_BYTES = 32 << 10;

  private static final int MAX_FREE_BYTES = 8 << 20;

  /**
   * The free arrays, with the most recently returned one first, because it may still be in the CPU
   * cache.
   */
  private final Deque<byte[]> freeArrays = new ArrayDeque<>();

  private final MemoryAccount memory;

  public FrameBufferPool(MemoryAccount memory) {
    this.memory = memory;
  }

  @Override
  public byte[] acquire(int bytes) {
    if (bytes < MIN_BYTES) {
      return new byte[bytes];
    }
    int step = Integer.highestOneBit(bytes) / 8;
    int size = (bytes + step - 1) / step * step;
    synchronized (this) {
      for (Iterator<byte[]> iterator = freeArrays.iterator(); iterator.hasNext(); ) {
        byte[] array = iterator.next();
        if (array.length == size) {
          iterator.remove();
          memory.add(-size);
          return array;
        }
      }
    }
    return new byte[size];
  }

  @Override
  public synchronized void release(byte[] array) {
    freeArrays.addFirst(array);
    memory.add(array.length);
    while (memory.bytes() > Math.min(MAX_FREE_BYTES, memory.limit() / 4)) {
      memory.add(-freeArrays.removeLast().length);
    }
  }
}
