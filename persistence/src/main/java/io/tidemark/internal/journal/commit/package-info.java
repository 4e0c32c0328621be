/**
 * Group commit: a writer's thread and its write-ahead files make writes of many logs durable
 * together. The files of a single log are in {@code journal.log}. Start with {@code JournalWriter}.
 */
package io.tidemark.internal.journal.commit;
