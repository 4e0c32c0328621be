/**
 * The cores of the replicated journal: events, snapshots and states as bytes in streams. Each node
 * hosts {@code JournalState}, which checks the appends. Callers start with {@code Streams} and
 * {@code EventStore}; the module {@code entities} makes Akka's plugins of them.
 */
package io.tidemark.cluster.journal;
