/**
 * Hosts replicated state on a node: the state machine types and the replicated journals. It has the
 * controller create their topics, and runs a {@code Standby} for each local replica of these
 * topics. Start at {@code StandbyHost}.
 */
package io.tidemark.cluster.internal.hosting;
