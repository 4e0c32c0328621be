/**
 * The log of one replica, modelled as events in the local journal and the immutable state that
 * results from them. The state knows the log's offsets, leader epochs, producers and transactions
 * without reading any record. The package {@code actor} writes the events, {@code read} reads
 * record batches back, and {@code compaction} chooses the records that a log keeps. Start with
 * {@code LogEvent} and {@code LogState}.
 */
package io.tidemark.internal.log;
