package io.tidemark.management.status;

import io.tidemark.machine.core.MachinesStatus;
import io.tidemark.protocol.PartitionId;

/**
 * A node's replica of one partition of a type of state machine.
 *
 * @param loaded whether it could lead at once
 * @param silentMs for how long its thread has not reported
 */
public record MachineReplica(
    PartitionId partition, boolean leads, boolean loaded, long silentMs, MachinesStatus state) {}
