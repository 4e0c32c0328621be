package io.tidemark.common;

/**
 * The compression of a batch's records; the header is never compressed. IDs and framing are the
 * same as Kafka's.
 */
public enum Compression {
  NONE(0),
  GZIP(1),
  SNAPPY(2),
  LZ4(3),
  ZSTD(4);

  private final int id;

  Compression(int id) {
    this.id = id;
  }

  /** The value in the lowest three bits of a batch's attributes. */
  public int id() {
    return id;
  }
}
