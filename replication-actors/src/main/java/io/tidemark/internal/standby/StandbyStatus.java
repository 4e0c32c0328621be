package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.PartitionId;

/**
 * A monitoring snapshot of the in-memory state on one replica of a state machine or journal
 * partition.
 *
 * @param leads whether it runs commands
 * @param loaded whether it could lead at once
 * @param calling whether it may be running external calls
 * @param applied all records below this offset are applied
 * @param atMs when this was true, in ms since the epoch. It stays behind while a handler blocks
 * @param state the result of {@code ReplicatedState.status}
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
    Object state) {}
