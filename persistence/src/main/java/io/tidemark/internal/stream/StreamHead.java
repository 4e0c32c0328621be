package io.tidemark.internal.stream;

/**
 * The end of a stream.
 *
 * @param number its highest sequence number
 * @param offset of its last record; −1 when it has none
 */
public record StreamHead(long number, long offset) {
  public static final StreamHead NONE = new StreamHead(0, -1);
}
