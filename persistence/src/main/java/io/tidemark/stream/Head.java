package io.tidemark.stream;

/**
 * The end of a stream.
 *
 * @param number its highest sequence number
 * @param offset of its last record; −1 when it has none
 */
public record Head(long number, long offset) {
  public static final Head NONE = new Head(0, -1);
}
