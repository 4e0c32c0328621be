/**
 * Reads the replicated journal for all queries, projections and outboxes of a node. Queries that
 * have caught up share one reader for each partition, and all buffers share one limit, so many
 * queries stay cheap. Start at {@code SharedJournalReader}, which runs {@code QueryFeedCore}.
 */
package io.tidemark.entities.internal.reader;
