package io.tidemark.entities.internal.reader;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScannedRecord;

/**
 * A journal record that matches a persistence query, or a notice that the query has advanced
 * without finding one, together with the position from which to resume.
 *
 * @param entry the record, or null if only records that do not match were read
 * @param after the position from which to resume
 * @param end the partition's end offset when the query started
 * @param checkedTo the offset up to which the log is known to contain no purge (erasure of an
 *     entity) that affects the record
 */
public record ScanResult(
    int partition, @Nullable ScannedRecord entry, LogPosition after, long end, long checkedTo) {
/** Returns the record, which is always present unless the query's mode is {@code LIVE_WITH_PROGRESS}. */
public ScannedRecord requireRecord() {
if (entry == null) { throw new IllegalStateException("a progress notice has no record"); }
return entry;
}
}
