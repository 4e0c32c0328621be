/**
 * Runs Akka Persistence on Tidemark's replicated log, so that event-sourced and durable state
 * entities need no database.
 *
 * <p>The entities themselves use only Akka's API. Include {@code tidemark-journal.conf} in your
 * configuration to store them in Tidemark, and {@code tidemark-failover.conf} to move them to
 * another node quickly after a crash. {@link JournalSharding} runs them on the nodes that lead
 * their partitions of the journal.
 *
 * <p>To read their events, use {@link JournalQueries}, which implements Akka's persistence queries
 * and can feed Akka Projections. {@link ReplicatedJournal} erases entities and reads their past
 * states.
 */
@NullMarked
package io.tidemark.entities;

import org.jspecify.annotations.NullMarked;
