package io.tidemark.internal.journal.segment;

import io.tidemark.internal.memory.DirectMemory;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Pools the direct buffers into which the local journal serializes events, so that they can be
 * written to disk without another allocation or copy. Buffers above 4 MiB are heap buffers, as are
 * all buffers when the pool is exhausted or direct memory is scarce.
 */
public final class WriteBufferPool {
  private static final int SMALLEST = 4 * 1024;
  private static final int CLASSES = 11;

  private final List<ArrayDeque<ByteBuffer>> free = new ArrayList<>();
  private final long limit;
  private long allocated;

  /** Creates a pool of at most this many bytes. */
  public WriteBufferPool(long limit) {
    this.limit = DirectMemory.IS_SCARCE ? 0 : limit;
    for (int i = 0; i < CLASSES; i++) {
      free.add(new ArrayDeque<>());
    }
  }

  /** Returns an empty buffer with at least this capacity. */
  synchronized ByteBuffer take(int capacity) {
    for (int i = 0; i < CLASSES; i++) {
      int size = SMALLEST << i;
      if (size >= capacity) {
        ByteBuffer pooled = free.get(i).pollLast();
        if (pooled != null) {
          return pooled.clear();
        }
        if (allocated + size <= limit) {
          allocated += size;
          return ByteBuffer.allocateDirect(size);
        }
        return ByteBuffer.allocate(size);
      }
    }
    return ByteBuffer.allocate(capacity);
  }

  /** Returns a buffer to the pool. The caller must not use it afterwards. */
  public synchronized void giveBack(ByteBuffer buffer) {
    if (buffer.isDirect()) {
      int sizeClass =
          Integer.numberOfTrailingZeros(buffer.capacity())
              - Integer.numberOfTrailingZeros(SMALLEST);
      free.get(sizeClass).addLast(buffer);
    }
  }
}
