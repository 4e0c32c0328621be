/**
 * Implements an offset store of Akka Projections on the replicated journal.
 *
 * <p>Akka has no public interface for offset stores, so these classes extend the same internal
 * types as Akka's own stores. {@link ProjectionDefinition} is what the factories return. Running it
 * creates a {@link ProjectionInstance}, which answers {@code ProjectionManagement} through {@link
 * InstanceOffsets}, and starts a new {@link ProjectionAttempt} after each failure. Each attempt
 * saves its progress through an {@link OffsetWriter} of its own, which takes the offsets over if
 * {@link OffsetOwnership} permits that.
 */
package io.tidemark.projection.internal;
