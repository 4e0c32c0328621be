package io.tidemark.internal.inspect;

import java.util.List;
import java.util.Optional;

/**
 * The size, offsets and damage that {@link StorageInspection} found in the journal and snapshot
 * files of one persistence ID. The {@code tidemark log} commands print it.
 *
 * @param deletedToSequenceNr highest sequence number that is deleted
 * @param highestSequenceNr the last sequence number
 * @param entries the number of readable events that are not deleted
 * @param segments number of segment files
 * @param bytes size of all segment files
 * @param unfinishedBytes the number of bytes that look like a write interrupted by a crash, which
 *     the node's next start will truncate
 * @param writeAheadWrites the number of this ID's writes in the journal's shared write-ahead log,
 *     which the node's next start will copy into the segment files
 * @param snapshots number of snapshots
 * @param offsets the record offsets if the persistence ID belongs to a replica's log; otherwise
 *     empty
 * @param damages the damage that was found; empty when the log is intact. The check of the segment
 *     files ends at the first damaged event
 */
public record LogInspectionReport(
    String persistenceId,
    long deletedToSequenceNr,
    long highestSequenceNr,
    long entries,
    int segments,
    long bytes,
    long unfinishedBytes,
    int writeAheadWrites,
    int snapshots,
    Optional<Offsets> offsets,
    List<Damaged> damages) {

  /**
   * The state of a replicated log after its last readable event.
   *
   * @param startOffset the log start offset
   * @param endOffset the log end offset: the offset of the next record
   * @param highWatermark the last high watermark checkpoint
   * @param compactedEndOffset compaction may have removed records below this offset; 0 if it never
   *     ran
   * @param epochs the leader epoch checkpoint, oldest epoch first
   */
  public record Offsets(
      long startOffset,
      long endOffset,
      long highWatermark,
      long compactedEndOffset,
      List<Epoch> epochs) {}

  /** The start of a leader epoch. */
  public record Epoch(int epoch, long startOffset) {}

  /**
   * Says where a file is damaged, and how.
   *
   * @param position bytes from the start of the file
   * @param sequenceNr the first affected sequence number
   */
  public record Damaged(String file, long position, long sequenceNr, String what) {}
}
