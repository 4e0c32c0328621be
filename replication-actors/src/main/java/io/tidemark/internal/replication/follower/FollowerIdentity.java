package io.tidemark.internal.replication.follower;

import io.tidemark.internal.protocol.PartitionId;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a follower, its leader and their leader epoch, for the requests that the follower
 * sends. It is used both for partitions and for the controller quorum's metadata log.
 *
 * @param brokerEpoch the number of the current registration of the follower's broker, which lets
 *     the leader recognize fetches from before a restart; −1 for the metadata log
 * @param directoryId for the metadata log, the ID of the follower's data directory, which is part
 *     of a voter's identity; null for a partition
 */
public record FollowerIdentity(
    PartitionId partition,
    int self,
    long brokerEpoch,
    @Nullable UUID directoryId,
    int leader,
    int leaderEpoch) {}
