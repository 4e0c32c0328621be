package io.tidemark.common;

/** The algorithm that compresses the records of a batch. The formats are the same as Kafka's. */
public enum Compression {
  /** No compression. */
  NONE(0),
  /** Gzip, which compresses well but needs the most CPU time. */
  GZIP(1),
  /** Snappy, which favors speed over size. */
  SNAPPY(2),
  /** LZ4, which favors speed over size. */
  LZ4(3),
  /** Zstandard, which compresses well at a moderate cost in CPU time. */
  ZSTD(4);

  private final int id;

  Compression(int id) {
    this.id = id;
  }

  /**
   * Returns Kafka's ID for this algorithm, as stored in the lowest three bits of a batch's
   * attributes.
   */
  public int id() {
    return id;
  }
}
