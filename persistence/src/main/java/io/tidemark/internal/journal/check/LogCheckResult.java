package io.tidemark.internal.journal.check;

import java.util.Optional;

/**
 * What {@link LogFileChecker} found in the journal files of one persistence ID, including what the
 * node's next start would recover or truncate.
 *
 * @param deleted highest sequence number that is deleted
 * @param highest the last sequence number that the node would recover at its next start
 * @param durable the sequence number up to which entries are known to have been flushed, and must
 *     therefore be readable
 * @param entries number of entries above {@code deleted}
 * @param segments number of segment files
 * @param bytes size of all segment files
 * @param unfinished the number of bytes that look like a write interrupted by a crash, which the
 *     node's next start will truncate. 0 while the directory is in use, because the write may still
 *     finish
 * @param waiting the number of this ID's writes in the journal's shared write-ahead log. The
 *     segment files may lack these writes until the node's next start copies them back
 * @param damage the first damage; later entries are not checked
 */
public record LogCheckResult(
    long deleted,
    long highest,
    long durable,
    long entries,
    int segments,
    long bytes,
    long unfinished,
    int waiting,
    Optional<DamageReport> damage) {

  /** Returns a copy that reports no interrupted or pending writes. This is for a running node, whose writes may still finish. */
  LogCheckResult withoutUnfinished() {
    return new LogCheckResult(deleted, highest, durable, entries, segments, bytes, 0, 0, damage);
  }

  /** Returns a copy with the number of this log's records in the write-ahead files, and with the damage that replaying those records cannot remove. */
  LogCheckResult withWaiting(int records, Optional<DamageReport> left) {
    return new LogCheckResult(
        deleted, highest, durable, entries, segments, bytes, 0, records, left);
  }
}
