/**
 * Connects Tidemark to Akka Projections, for building read models.
 *
 * <p>{@link TidemarkProjection} stores a projection's offsets in the replicated journal, so that it
 * needs no database. {@link TidemarkSourceProvider} feeds a topic to a projection with any offset
 * store.
 */
@NullMarked
package io.tidemark.projection;

import org.jspecify.annotations.NullMarked;
