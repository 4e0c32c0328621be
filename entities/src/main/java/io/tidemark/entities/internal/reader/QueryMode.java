package io.tidemark.entities.internal.reader;

/** How far a reader reads. */
public enum QueryMode {
  /** Up to the records that were committed at its start. */
  CURRENT,
  LIVE,

  /** Live, and it also learns how far it has come while nothing matches. */
  LIVE_WITH_PROGRESS
}
