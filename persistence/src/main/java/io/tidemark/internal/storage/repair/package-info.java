/**
 * Repairs the damaged files of a replica's log with record batches from other replicas. Start with
 * {@code ReplicaLogRepairer}.
 *
 * <p>On the damaged node, {@code RepairBaseState} establishes what the log should contain, and
 * {@code LogRepairAttempt} rewrites the affected segments. On the other nodes, {@code
 * BatchSalvager} finds the requested batches. A log that must be replaced entirely is moved to the
 * {@code QuarantineDirectory}, because it may hold the last copy of some records.
 *
 * <p>{@code LogStateRecovery} rebuilds a log's state from its files, also during a normal start.
 */
package io.tidemark.internal.storage.repair;
