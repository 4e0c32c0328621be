/**
 * Builds the Akka Persistence queries on the records that the package {@code reader} delivers: an
 * entity's history, the persistence IDs, queries that start from snapshots, and changes of durable
 * states. Start at {@code JournalSources}.
 */
package io.tidemark.entities.internal.query;
