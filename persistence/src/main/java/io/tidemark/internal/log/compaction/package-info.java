/**
 * Log compaction: which records of a log survive, and the batches that hold them. It does no I/O;
 * {@code replica} decides when a pass runs. Start with {@code LogCleaner}.
 */
package io.tidemark.internal.log.compaction;
