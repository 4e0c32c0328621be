package io.tidemark.internal.stream;

/**
 * Points to the latest record of a stream, which is the history of one key (such as an entity's
 * events) in a partition. Reading the history starts at this record, and the key's next record
 * links back to it.
 *
 * @param sequenceNr the highest sequence number in the stream, such as that of an entity's last
 *     event
 * @param offset the offset of the stream's latest record, or −1 if the stream is empty
 */
public record StreamHead(long sequenceNr, long offset) {
  public static final StreamHead NONE = new StreamHead(0, -1);
}
