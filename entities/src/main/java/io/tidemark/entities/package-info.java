/**
 * Entities without a database: Akka Persistence on the replicated log, and fast failover. An
 * application enables them by including {@code tidemark-journal.conf} and {@code
 * entity-failover.conf} in its configuration. Start at {@link io.tidemark.entities.JournalQueries}
 * and {@link io.tidemark.entities.ReplicatedJournal}.
 */
@NullMarked
package io.tidemark.entities;

import org.jspecify.annotations.NullMarked;
