/**
 * Runs a node of Tidemark in an actor system. Start at {@link io.tidemark.cluster.Tidemark}, which
 * starts the node and gives its client.
 */
@NullMarked
package io.tidemark.cluster;

import org.jspecify.annotations.NullMarked;
