package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.LogPosition;
import io.tidemark.cluster.internal.journal.ScannedRecord;

/**
 * One step of a reader through a partition.
 *
 * @param entry null if the reader has only passed records that do not match
 * @param after where to continue after this step
 * @param end of the partition when the reader began
 * @param checkedTo no purge below this offset has removed the entry
 */
public record ScanResult(
    int partition, ScannedRecord entry, LogPosition after, long end, long checkedTo) {}
