/**
 * Reads record batches from the events of a log in the journal, when no cache has them. Readers
 * work from an immutable {@code LogState}, so they need not ask the log's actor. Start with {@code
 * BatchReader}.
 */
package io.tidemark.internal.log.read;
