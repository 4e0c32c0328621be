/**
 * Runs state machine types and replicated journals on a node. Start at {@code StandbyHost}, which
 * has the controller create their topics, and runs an actor that applies the log for each local
 * replica of those topics.
 *
 * <p>{@code NodeJournal} connects the journal's logic, which performs no I/O, to the node's actors,
 * network and disk.
 */
package io.tidemark.cluster.internal.hosting;
