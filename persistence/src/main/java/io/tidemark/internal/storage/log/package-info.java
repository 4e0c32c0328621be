/**
 * Stores the events of one persistence ID as an append-only log of segment files. Entries are
 * opaque bytes with a sequence number here; records and offsets belong to {@code
 * io.tidemark.internal.log}.
 *
 * <p>Start with {@code SegmentLog}, which appends through {@code SegmentChain} and reads through
 * {@code LogView}. {@code SegmentLogRegistry} holds all logs of a node.
 *
 * <p>After a crash or an I/O error, {@code LogRecovery} finds the end of the log. It truncates
 * interrupted writes, but reports the loss of flushed entries as damage. To delete entries, a log
 * first records the deletion in its {@code LogCheckpoint}, and {@code BackgroundDeleter} then
 * removes whole segments.
 */
package io.tidemark.internal.storage.log;
