/**
 * The Akka Persistence plugins for events and snapshots on the replicated journal. They serialize
 * the application's objects and keep each entity's requests in order; the journal's rules are in
 * {@code cluster.internal.journal}. Start at {@code JournalPlugin}.
 */
package io.tidemark.entities.internal.journal;
