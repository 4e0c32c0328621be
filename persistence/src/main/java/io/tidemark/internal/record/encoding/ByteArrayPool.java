package io.tidemark.internal.record.encoding;

/** A pool of arrays. Reused arrays need not be zeroed or garbage-collected. */
public interface ByteArrayPool {

  /** Returns an array of at least this size, with arbitrary content. */
  byte[] take(int bytes);

  /** Returns an array to the pool. Nobody may use it afterwards. */
  void give(byte[] array);
}
