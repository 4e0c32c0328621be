/**
 * Stores the offsets of Akka Projections in the replicated journal, and works out which events a
 * projection has not yet processed.
 *
 * <p>Start with {@link ProjectionStore}, which keeps each {@link ProjectionRecord} as a durable
 * state. {@link ProjectionBacklog} compares those records with the journal, for the lag in the
 * cluster's status and for the limits up to which compaction may proceed. Nothing here uses Akka:
 * the module {@code projection} connects this package to Akka Projections.
 */
package io.tidemark.internal.entityjournal.projection;
