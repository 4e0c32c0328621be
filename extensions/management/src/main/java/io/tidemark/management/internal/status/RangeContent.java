package io.tidemark.management.internal.status;

/**
 * What a range of offsets holds for a consumer. Transaction markers, aborted records and gaps left
 * by compaction count as nothing.
 */
public enum RangeContent {
  UNKNOWN,
  RECORDS,
  /** An open transaction blocks the range, and there is no record to consume before it. */
  OPEN_TRANSACTION,
  NOTHING
}
