/**
 * Connects topics to Akka Projections, for building read models.
 *
 * <p>Unlike a consumer group, a projection stores its own offsets, so it can update a database and
 * its offset in one transaction. Start with {@link TidemarkSourceProvider}.
 */
@NullMarked
package io.tidemark.projection;

import org.jspecify.annotations.NullMarked;
