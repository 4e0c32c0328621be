/**
 * Kafka's record batch format v2. Batches are the unit in which records are produced, replicated,
 * stored and fetched.
 *
 * <p>Apart from {@code FileRegion}, these classes do no I/O: they turn bytes into values or other
 * bytes. Any invalid batch causes a {@link io.tidemark.internal.record.CorruptRecordException}.
 *
 * <p>Start with {@code RecordBatch}, a view of a batch's bytes, and {@code RecordReader}, which
 * iterates over its records. Producers create batches with {@code RecordBatchBuilder}, leaders
 * validate them with {@code RecordBatches}, and compaction repacks them with {@code BatchRewriter}.
 */
package io.tidemark.internal.record;
