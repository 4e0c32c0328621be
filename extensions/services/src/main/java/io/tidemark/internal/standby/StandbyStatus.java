package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * A monitoring snapshot of the in-memory state on one replica of a state machine or journal
 * partition.
 *
 * @param leads whether this replica is the partition's leader and is ready to run commands
 * @param loaded whether the state is healthy and has caught up with the log, so that this replica
 *     could take over as leader at once
 * @param releaseCheck whether this release computes the same states as the previous release
 * @param appliedOffset all records below this offset are applied
 * @param busyPercent the share of the last ten seconds in which the standby's thread was working
 * @param timestampMs when this snapshot was taken, in ms since the epoch. No new snapshot is taken
 *     while one of the application's handlers blocks
 * @param state further monitoring data that is specific to state machines or to the journal, from
 *     {@code ReplicatedState.status}, or null if there is none
 */
public record StandbyStatus(
    String topic,
    PartitionId partition,
    boolean leads,
    boolean loaded,
    ReleaseCheckStatus releaseCheck,
    long appliedOffset,
    int sessions,
    int busyPercent,
    long timestampMs,
    @Nullable Object state) {}
