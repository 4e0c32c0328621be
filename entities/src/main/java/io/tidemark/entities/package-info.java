/**
 * Fast fail-over of sharded entities and singletons, decided by the controller quorum. Applications
 * name the public classes only in their configuration. Start at {@link
 * io.tidemark.entities.EntityFailover}.
 */
@NullMarked
package io.tidemark.entities;

import org.jspecify.annotations.NullMarked;
