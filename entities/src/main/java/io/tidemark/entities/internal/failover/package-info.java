/**
 * Connects the failover decisions of the package {@code lease} to Akka. An actor removes the
 * members whose session lease has ended, and mailboxes pause a node's entities while the node has
 * no lease, so that an entity never runs on two nodes. Start at {@code FastFailover}.
 */
@NullMarked
package io.tidemark.entities.internal.failover;

import org.jspecify.annotations.NullMarked;
