/**
 * Entities without a database: Akka Persistence on the replicated log, and fast fail-over. Two
 * includes in the configuration switch them on. Start at {@link
 * io.tidemark.entities.JournalQueries}, {@link io.tidemark.entities.ReplicatedJournal} and {@link
 * io.tidemark.entities.EntityFailover}.
 */
@NullMarked
package io.tidemark.entities;

import org.jspecify.annotations.NullMarked;
