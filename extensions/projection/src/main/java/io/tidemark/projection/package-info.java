/**
 * Connects Tidemark to Akka Projections, for building read models.
 *
 * <p>{@link TidemarkSourceProvider} feeds a topic to a projection whose offset store accepts a
 * {@code MergeableOffset}. The stores for JDBC and Slick do, whereas that for Cassandra does not.
 */
@NullMarked
package io.tidemark.projection;

import org.jspecify.annotations.NullMarked;
