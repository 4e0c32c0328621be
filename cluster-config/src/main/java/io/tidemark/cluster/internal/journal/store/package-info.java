/**
 * The caller's side of the replicated journal: turns writes and recoveries of events, snapshots and
 * durable states into commands and reads of a partition. The module {@code entities} wraps these
 * stores in Akka Persistence plugins. Start at {@code EventStore}.
 */
package io.tidemark.cluster.internal.journal.store;
