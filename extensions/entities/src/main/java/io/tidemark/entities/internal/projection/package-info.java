/**
 * Connects the replicated journal to the projections whose offsets Tidemark stores.
 *
 * <p>The module {@code projection} is optional, so everything that {@code awaitProjection} or a
 * journal migration must know about projections is here, starting with {@link ProjectionOffsets}.
 */
package io.tidemark.entities.internal.projection;
