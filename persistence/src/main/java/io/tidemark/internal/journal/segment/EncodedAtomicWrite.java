package io.tidemark.internal.journal.segment;

import java.nio.ByteBuffer;

/**
 * One atomic write: the log contains either all of its entries or none.
 *
 * @param bytes the encoded entries before sealing; null when the write was rejected and only uses
 *     its sequence numbers
 * @param boundary how the write is separated from earlier ones
 */
public record EncodedAtomicWrite(
    String persistenceId,
    long firstSequenceNr,
    long lastSequenceNr,
    ByteBuffer bytes,
    Boundary boundary) {
  /** Allows the log to delete all earlier entries from the disk, without any later one. */
  public enum Boundary {
    NONE,
    /** The write begins a new segment. */
    SEGMENT,
    /** It also deletes the write-ahead files, which may have copies of earlier entries. */
    ALL_FILES
  }

  public EncodedAtomicWrite(
      String persistenceId, long firstSequenceNr, long lastSequenceNr, ByteBuffer bytes) {
    this(persistenceId, firstSequenceNr, lastSequenceNr, bytes, Boundary.NONE);
  }

  public int count() {
    return (int) (lastSequenceNr - firstSequenceNr) + 1;
  }

  public int size() {
    return bytes == null ? 0 : bytes.remaining();
  }
}
