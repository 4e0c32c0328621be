package io.tidemark.internal.storage.check;

import java.util.Optional;

/**
 * What {@link LogFileChecker} found in the journal files of one persistence ID, including what the
 * node's next start would recover or truncate.
 *
 * @param deletedSequenceNr highest sequence number that is deleted
 * @param highestSequenceNr the last sequence number that the node would recover at its next start
 * @param durableSequenceNr the sequence number up to which entries are known to have been flushed,
 *     and must therefore be readable
 * @param entries number of entries above {@code deletedSequenceNr}
 * @param segments number of segment files
 * @param bytes size of all segment files
 * @param unfinishedBytes the number of bytes that look like a write interrupted by a crash, which
 *     the node's next start will truncate. 0 while the directory is in use, because the write may
 *     still finish
 * @param pendingWrites the number of this ID's writes in the journal's shared write-ahead log. The
 *     segment files may lack these writes until the node's next start copies them back
 * @param damage the first damage; later entries are not checked
 */
public record LogCheckResult(
    long deletedSequenceNr,
    long highestSequenceNr,
    long durableSequenceNr,
    long entries,
    int segments,
    long bytes,
    long unfinishedBytes,
    int pendingWrites,
    Optional<DamageReport> damage) {

  /**
   * Returns a copy that reports no interrupted or pending writes. This is for a running node, whose
   * writes may still finish.
   */
  LogCheckResult withoutUnfinishedWrites() {
    return new LogCheckResult(
        deletedSequenceNr,
        highestSequenceNr,
        durableSequenceNr,
        entries,
        segments,
        bytes,
        0,
        0,
        damage);
  }

  /**
   * Returns a copy with the number of this log's records in the write-ahead files, and with the
   * damage that replaying those records cannot remove.
   */
  LogCheckResult withPendingWrites(int recordCount, Optional<DamageReport> remainingDamage) {
    return new LogCheckResult(
        deletedSequenceNr,
        highestSequenceNr,
        durableSequenceNr,
        entries,
        segments,
        bytes,
        0,
        recordCount,
        remainingDamage);
  }
}
