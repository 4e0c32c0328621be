/**
 * Log compaction, the work of Kafka's log cleaner: it removes records that a later record with the
 * same key supersedes. Start with {@code LogCompactor}.
 *
 * <p>One run over a log is a <em>pass</em>, whose inputs are fixed in a {@code CompactionPassPlan}.
 * {@code MarkPhase} collects the latest offset of each key in a {@code KeyOffsetMap}, and notes the
 * superseded records in {@code ReplacedRecords}. {@code SweepPhase} then packs the remaining
 * records into new journal events.
 *
 * <p>These classes do no I/O of their own. The replica decides when a pass runs, provides a {@code
 * BatchSource}, and persists the events.
 */
package io.tidemark.internal.log.compaction;
