package io.tidemark.record;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Buffers for reads from the disk. Fresh memory must be zeroed, and is in no cache of the
 * processor. That costs more than the read itself. Thread-safe.
 *
 * <p>Nobody has to release a buffer: the garbage collector then takes it.
 */
public final class ReadBuffers {
  /** Enough for the usual answer to a fetch, and for an event with its headers. */
  public static final int BYTES = (1 << 20) + (8 << 10);

  private static final long MAX_FREE = Math.min(16, Runtime.getRuntime().maxMemory() / 64 / BYTES);

  private static final Deque<byte[]> FREE = new ArrayDeque<>();
  private static final Set<byte[]> TAKEN = Collections.newSetFromMap(new WeakHashMap<>());

  private ReadBuffers() {}

  /** Returns a buffer of exactly this size, with arbitrary content. */
  public static ByteBuffer take(int bytes) {
    return bytes <= BYTES / 2 || bytes > BYTES
        ? ByteBuffer.allocate(bytes)
        : ByteBuffer.wrap(takeArray()).slice(0, bytes);
  }

  private static synchronized byte[] takeArray() {
    byte[] array = FREE.isEmpty() ? new byte[BYTES] : FREE.pop();
    TAKEN.add(array);
    return array;
  }

  /** Replaces a buffer that is mostly empty, because limits for memory count only its content. */
  public static ByteBuffer trim(ByteBuffer filled) {
    if (filled.array().length != BYTES || filled.remaining() >= BYTES * 2 / 5) {
      return filled;
    }
    ByteBuffer copy = ByteBuffer.allocate(filled.remaining()).put(filled).flip();
    release(filled);
    return copy;
  }

  /**
   * Call it once, when nobody uses any view of the buffer anymore. It ignores buffers from
   * elsewhere.
   */
  public static void release(ByteBuffer view) {
    if (view.hasArray() && view.array().length == BYTES) {
      release(view.array());
    }
  }

  private static synchronized void release(byte[] array) {
    if (TAKEN.remove(array) && FREE.size() < MAX_FREE) {
      FREE.push(array);
    }
  }
}
