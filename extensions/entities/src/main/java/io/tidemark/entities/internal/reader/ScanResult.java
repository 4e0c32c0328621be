package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScannedRecord;

/**
 * A journal record that matches a persistence query, together with the position from which to
 * resume.
 *
 * @param nextPosition the position from which to resume
 * @param endOffset the partition's end offset when the query started
 * @param purgeCheckedOffset the offset up to which the log is known to contain no purge (erasure of
 *     an entity) that affects the record
 */
public record ScanResult(
    int partition,
    ScannedRecord record,
    LogPosition nextPosition,
    long endOffset,
    long purgeCheckedOffset) {}
