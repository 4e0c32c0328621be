package io.tidemark.entities.internal.reader;

/**
 * Says whether a query on the replicated journal completes at the current end of the log, like
 * {@code currentEventsByTag}, or keeps waiting for new records, like {@code eventsByTag}.
 */
public enum QueryMode {
  /** Completes after the records that were committed when the query started. */
  CURRENT,
  /** Keeps waiting for new records, and never completes. */
  LIVE
}
