/**
 * The broker, which is the part of a node that manages its partition replicas on behalf of the
 * controller. These classes only make decisions, and {@code broker.actor} performs their I/O.
 *
 * <p>{@code BrokerLifecycle} registers the node and sends heartbeats. {@code PartitionViewTracker}
 * passes metadata changes to the local replicas, and {@code ControllerRequestForwarder} carries
 * requests to the controller.
 *
 * <p>The broker also handles storage faults. {@code LogFailureTracker} restarts replicas whose logs
 * have failed, {@code DamagedLogRepairer} restores corrupt records from other replicas, and {@code
 * DiskHealthMonitor} gives up leaderships when the disk is degraded.
 *
 * <p>Start with {@code BrokerCore}, which connects these parts.
 */
package io.tidemark.internal.broker;
