/**
 * Implements group commit for the local journal, so that many writes share the cost of one flush
 * (fsync).
 *
 * <p>{@code JournalWriterPool} assigns each persistence ID to a {@code JournalWriter}, a thread
 * that passes its queued writes to {@code GroupCommit}. If they belong to several logs, they are
 * also copied to a {@code WriteAheadLog}, and only that file is flushed. After a crash, {@code
 * WriteAheadReplay} copies them back into the logs. Start with {@code JournalWriter}.
 */
package io.tidemark.internal.storage.commit;
