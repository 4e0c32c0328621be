/**
 * The replica's side of the replicated journal. The leader checks the sequence numbers of each
 * append, so that an entity never has two writers, and the replicas keep the indexes that
 * recoveries and queries need. Start at {@code JournalState}.
 */
package io.tidemark.internal.entityjournal.state;
