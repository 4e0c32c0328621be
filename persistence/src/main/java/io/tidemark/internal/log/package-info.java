/**
 * The log of one replica, modelled as events in the local journal and the immutable state that
 * results from them. Start with {@code LogEvent} and {@code LogState}.
 *
 * <p>Every change is an event, including truncation and compaction, so the journal is only appended
 * to, and a crash cannot leave the records and their leader epochs inconsistent. Two numberings are
 * involved: <em>offsets</em> identify records and are the same on all replicas, while <em>sequence
 * numbers</em> identify events and are local to one replica. The controller quorum's log uses the
 * same model, with additional events for votes and voters.
 *
 * <p>The package {@code actor} writes the events, {@code index} maps offsets to events, and {@code
 * read} reads record batches back. {@code producer} tracks idempotent producers and transactions,
 * {@code compaction} chooses the records to keep, and {@code repair} rebuilds lost events.
 */
package io.tidemark.internal.log;
