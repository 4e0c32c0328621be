package io.tidemark.management.internal.status;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.machines.internal.core.MachinesStatus;

/**
 * The part of a node's status report that describes its replica of one partition of a state machine
 * type. The dashboard and the metrics aggregate these reports.
 *
 * @param loaded whether the replica has loaded its state from the log, so that it could take over
 *     as leader immediately
 * @param silentMs the time since the replica's thread last updated its status; a large value
 *     suggests that one of the application's command or event handlers is blocking that thread
 * @param busyPercent the share of the last ten seconds in which that thread was working
 */
public record MachineReplicaReport(
    PartitionId partition,
    boolean leads,
    boolean loaded,
    long silentMs,
    int busyPercent,
    MachinesStatus state) {}
