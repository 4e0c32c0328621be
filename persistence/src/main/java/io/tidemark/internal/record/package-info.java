/**
 * Kafka's record batch format v2. Batches are the unit in which records are produced, replicated,
 * stored and fetched.
 *
 * <p>All classes are pure: they turn bytes into values or other bytes. Any invalid batch causes a
 * {@link io.tidemark.internal.record.CorruptRecordException}.
 */
package io.tidemark.internal.record;
