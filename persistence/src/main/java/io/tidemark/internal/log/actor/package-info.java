/**
 * Connects a replica's log to Akka Persistence: an event-sourced actor writes the log's events,
 * takes snapshots, and deletes the events that are no longer needed. The replica that owns the
 * actor decides what to write. Start with {@code PartitionLog}.
 */
package io.tidemark.internal.log.actor;
