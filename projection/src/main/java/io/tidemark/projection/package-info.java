/**
 * Lets an Akka Projection read a topic and store its own offsets. Start at {@link
 * io.tidemark.projection.TidemarkSourceProvider}.
 */
@NullMarked
package io.tidemark.projection;

import org.jspecify.annotations.NullMarked;
