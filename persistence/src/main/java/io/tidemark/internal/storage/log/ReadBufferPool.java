package io.tidemark.internal.storage.log;

import io.tidemark.internal.memory.DirectMemory;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Pools a few direct buffers for reading the journal's segment files, which avoids the extra copy
 * that the JDK makes for heap buffers. When all are in use or direct memory is scarce, a reader
 * gets a heap buffer instead. This class is thread-safe.
 */
final class ReadBufferPool {
  /** Enough for the usual largest event with its headers. */
  private static final int DIRECT_BYTES = (1 << 20) + (8 << 10);

  /** The maximum number of direct buffers. Any further concurrent readers get heap buffers. */
  private static final int MAX_BUFFERS = DirectMemory.IS_SCARCE ? 0 : 8;

  private static final int HEAP_BYTES = 128 << 10;

  /** Used as a stack, because the most recently released buffer may still be in the CPU cache. */
  private static final Deque<ByteBuffer> FREE = new ArrayDeque<>();

  private static int createdBuffers;

  private ReadBufferPool() {}

  static synchronized ByteBuffer acquire() {
    if (FREE.isEmpty() && createdBuffers < MAX_BUFFERS) {
      FREE.push(ByteBuffer.allocateDirect(DIRECT_BYTES));
      createdBuffers++;
    }
    return FREE.isEmpty() ? ByteBuffer.allocate(HEAP_BYTES) : FREE.pop();
  }

  static synchronized void release(ByteBuffer buffer) {
    if (buffer.isDirect()) {
      FREE.push(buffer);
    }
  }
}
