package io.tidemark.management.internal.status;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.machine.internal.core.MachinesStatus;

/**
 * A node's replica of one partition of a type of state machine.
 *
 * @param loaded whether it could lead at once
 * @param silentMs for how long its thread has not reported
 */
public record MachineReplicaReport(
    PartitionId partition, boolean leads, boolean loaded, long silentMs, MachinesStatus state) {}
