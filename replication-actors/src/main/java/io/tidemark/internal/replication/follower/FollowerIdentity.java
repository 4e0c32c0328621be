package io.tidemark.internal.replication.follower;

import io.tidemark.internal.protocol.PartitionId;
import java.util.UUID;

/**
 * Says which replica follows which leader, and in which leader epoch.
 *
 * @param brokerEpoch the follower's incarnation; −1 in the controller quorum
 * @param directoryId the follower's directory in the controller quorum; null otherwise
 */
public record FollowerIdentity(
    PartitionId partition,
    int self,
    long brokerEpoch,
    UUID directoryId,
    int leader,
    int leaderEpoch) {}
