package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScannedRecord;
import org.jspecify.annotations.Nullable;

/**
 * A journal record that matches a persistence query, or a notice that the query has advanced
 * without finding one, together with the position from which to resume.
 *
 * @param record the record, or null if only records that do not match were read
 * @param nextPosition the position from which to resume
 * @param endOffset the partition's end offset when the query started
 * @param purgeCheckedOffset the offset up to which the log is known to contain no purge (erasure of
 *     an entity) that affects the record
 */
public record ScanResult(
    int partition,
    @Nullable ScannedRecord record,
    LogPosition nextPosition,
    long endOffset,
    long purgeCheckedOffset) {
  /**
   * Returns the record, which is always present unless the query's mode is {@code
   * LIVE_WITH_PROGRESS}.
   */
  public ScannedRecord requireRecord() {
    if (record == null) {
      throw new IllegalStateException("a progress notice has no record");
    }
    return record;
  }
}
