package io.tidemark.internal.entityjournal;

import io.tidemark.internal.version.SinceFeatureLevel;

/**
 * The offsets of a partition that a query reads from the records that existed when it started.
 *
 * @param start the offset at which the query has started or resumed
 * @param end the partition's end offset at that time
 */
@SinceFeatureLevel(value = 2, ignorable = true)
public record QueryRange(long start, long end) {
  static final QueryRange EMPTY = new QueryRange(0, 0);
}
