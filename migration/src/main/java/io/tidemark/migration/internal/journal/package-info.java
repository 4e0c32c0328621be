/**
 * The journal migration's view of a source or target journal; start at {@code StoredJournal}. This
 * package implements it for the replicated journal, and for any plugin through Akka's API alone.
 */
package io.tidemark.migration.internal.journal;
