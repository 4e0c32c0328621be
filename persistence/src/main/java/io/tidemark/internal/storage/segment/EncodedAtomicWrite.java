package io.tidemark.internal.storage.segment;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The serialized events of one Akka {@code AtomicWrite}, on their way from the journal plugin to a
 * segment file. After a crash, the log contains either all of them or none.
 *
 * @param bytes the encoded entries without their final checksums; null if serialization failed, so
 *     that the write only uses up its sequence numbers
 * @param boundary whether the write starts a new file, so that compaction can delete all earlier
 *     files
 */
public record EncodedAtomicWrite(
    String persistenceId,
    long firstSequenceNr,
    long lastSequenceNr,
    @Nullable ByteBuffer bytes,
    Boundary boundary) {
  /** Separates a write from earlier entries on disk, so that their files can be deleted. */
  public enum Boundary {
    NONE,
    /** The write begins a new segment. */
    SEGMENT,
    /**
     * The write begins a new segment, and the write-ahead files are deleted, because they may hold
     * copies of earlier entries.
     */
    ALL_FILES
  }

  public EncodedAtomicWrite(
      String persistenceId, long firstSequenceNr, long lastSequenceNr, @Nullable ByteBuffer bytes) {
    this(persistenceId, firstSequenceNr, lastSequenceNr, bytes, Boundary.NONE);
  }

  public int entryCount() {
    return (int) (lastSequenceNr - firstSequenceNr) + 1;
  }

  public int sizeInBytes() {
    return bytes == null ? 0 : bytes.remaining();
  }
}
