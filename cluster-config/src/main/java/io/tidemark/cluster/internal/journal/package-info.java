/**
 * The data model of the replicated journal, which keeps each entity's events, snapshots and durable
 * state as streams of records in one partition of a topic. Start at {@code JournalPartitions}, the
 * interface between the callers in the subpackage {@code store} and the replicas in {@code state}.
 * None of these packages uses Akka, a clock or I/O, so the simulator can run them.
 */
package io.tidemark.cluster.internal.journal;
