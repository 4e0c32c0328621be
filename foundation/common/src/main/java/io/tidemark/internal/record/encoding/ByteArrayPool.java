package io.tidemark.internal.record.encoding;

/**
 * Lends out byte arrays for reuse, which avoids the cost of allocating, zeroing and
 * garbage-collecting a large array for each use.
 */
public interface ByteArrayPool {

  /** Returns an array of at least this size, with arbitrary content. */
  byte[] acquire(int minBytes);

  /** Returns an array to the pool. Nobody may use it afterwards. */
  void release(byte[] array);
}
