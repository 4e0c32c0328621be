package io.tidemark.internal.storage.segment;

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
  private static final int MIN_BUFFER_BYTES = 4 * 1024;
  private static final int SIZE_CLASSES = 11;

  private final List<ArrayDeque<ByteBuffer>> freeBySizeClass = new ArrayList<>();
  private final long maxBytes;
  private long allocatedBytes;

  /** Creates a pool of at most this many bytes. */
  public WriteBufferPool(long maxBytes) {
    this.maxBytes = DirectMemory.IS_SCARCE ? 0 : maxBytes;
    for (int i = 0; i < SIZE_CLASSES; i++) {
      freeBySizeClass.add(new ArrayDeque<>());
    }
  }

  /** Returns an empty buffer with at least this capacity. */
  synchronized ByteBuffer acquire(int capacity) {
    for (int i = 0; i < SIZE_CLASSES; i++) {
      int size = MIN_BUFFER_BYTES << i;
      if (size >= capacity) {
        ByteBuffer pooled = freeBySizeClass.get(i).pollLast();
        if (pooled != null) {
          return pooled.clear();
        }
        if (allocatedBytes + size <= maxBytes) {
          allocatedBytes += size;
          return ByteBuffer.allocateDirect(size);
        }
        return ByteBuffer.allocate(size);
      }
    }
    return ByteBuffer.allocate(capacity);
  }

  /** Returns a buffer to the pool. The caller must not use it afterwards. */
  public synchronized void release(ByteBuffer buffer) {
    if (buffer.isDirect()) {
      int sizeClass =
          Integer.numberOfTrailingZeros(buffer.capacity())
              - Integer.numberOfTrailingZeros(MIN_BUFFER_BYTES);
      freeBySizeClass.get(sizeClass).addLast(buffer);
    }
  }
}
