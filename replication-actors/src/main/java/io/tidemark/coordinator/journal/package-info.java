/**
 * The server's part of the replicated journal: the heads of streams, and the check of each append.
 * It runs no code of an application. Start with {@code JournalState}.
 */
package io.tidemark.coordinator.journal;
