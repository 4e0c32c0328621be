/**
 * Scans the replicated journal for all persistence queries of a node, in a way that keeps many
 * concurrent queries cheap.
 *
 * <p>A query has a {@code QueryCursor} in each partition that it reads. {@code PartitionCursors}
 * fetches records for cursors that are behind, while cursors that have caught up share one {@code
 * PartitionTailReader}. {@code QueryBufferBudget} limits the memory of all buffers together.
 *
 * <p>An entity can be purged (completely erased) while its records are buffered. {@code PurgeLease}
 * and {@code PurgeFilterStage} ensure that they are not emitted afterwards.
 *
 * <p>Start with {@code SharedJournalReader}, which runs {@code QueryFeedCore}.
 */
package io.tidemark.entities.internal.reader;
