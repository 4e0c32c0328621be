/**
 * Connects the coordinators, state machine types and replicated journals to a node. Start at {@code
 * Services}, which the node creates, and continue with {@code StandbyHost}, which has the
 * controller create the topics of state machines and journals, and runs an actor that applies the
 * log for each local replica of those topics.
 *
 * <p>{@code NodeJournal} connects the journal's logic, which performs no I/O, to the node's actors,
 * network and disk.
 */
package io.tidemark.cluster.internal.hosting;
