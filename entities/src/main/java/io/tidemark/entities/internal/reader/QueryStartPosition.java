package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.LogPosition;

/**
 * Where a reader begins in a partition.
 *
 * @param emitted if not 0, the reader has had only so many elements of the record before the
 *     position, and reads that record again
 */
public record QueryStartPosition(LogPosition position, int emitted) {
  public static final QueryStartPosition FIRST = new QueryStartPosition(LogPosition.START, 0);
}
