package io.tidemark.internal.standby;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.protocol.PartitionId;

/**
 * A monitoring snapshot of the in-memory state on one replica of a state machine or journal
 * partition.
 *
 * @param leads whether this replica is the partition's leader and is ready to run commands
 * @param loaded whether the state is healthy and has caught up with the log, so that this replica
 *     could take over as leader at once
 * @param calling whether state machines on this replica may have external calls in progress
 * @param applied all records below this offset are applied
 * @param atMs when this snapshot was taken, in ms since the epoch. No new snapshot is taken while
 *     one of the application's handlers blocks
 * @param state further monitoring data that is specific to state machines or to the journal, from
 *     {@code ReplicatedState.status}, or null if there is none
 */
public record StandbyStatus(
    String topic,
    PartitionId partition,
    boolean leads,
    boolean loaded,
    boolean calling,
    long applied,
    int sessions,
    long atMs,
    @Nullable Object state) {}
