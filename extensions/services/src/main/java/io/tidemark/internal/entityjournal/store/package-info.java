/**
 * Implements the part of the replicated journal that runs on an entity's own node. The module
 * {@code entities} wraps these classes in Akka Persistence plugins, and the parent package defines
 * the terms.
 *
 * <p>Start at {@code EventStore}. Like {@code SnapshotStore} and {@code StateStore}, it turns
 * operations into conditional appends and reads through an {@code EntityStream}. {@code
 * EventReplay} reads a history in order, and {@code LargeValueStore} splits oversized values.
 * {@code EntityIncarnation} and {@code CommandDeadlines} keep stale or late writes out of an
 * entity's history.
 */
package io.tidemark.internal.entityjournal.store;
