package io.tidemark.internal.stream;

/**
 * Points to the latest record of a stream, which is the history of one key (such as an entity's
 * events) in a partition. Reading the history starts at this record, and the key's next record
 * links back to it.
 *
 * @param number its highest sequence number
 * @param offset of its last record; −1 when it has none
 */
public record StreamHead(long number, long offset) {
  public static final StreamHead NONE = new StreamHead(0, -1);
}
