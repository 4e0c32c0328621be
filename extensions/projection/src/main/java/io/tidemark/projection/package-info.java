/**
 * Connects Tidemark to Akka Projections, for building read models.
 *
 * <p>{@link TidemarkSourceProvider} feeds a topic to a projection with any offset store.
 */
@NullMarked
package io.tidemark.projection;

import org.jspecify.annotations.NullMarked;
