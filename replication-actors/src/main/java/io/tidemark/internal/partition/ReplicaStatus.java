package io.tidemark.internal.partition;

import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.protocol.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * The offsets and health of one partition replica, for monitoring. The offsets are −1 while the
 * replica is not running.
 *
 * @param bytes size of the records on its disk
 * @param failure why the replica is offline; null when its log works
 * @param damaged whether its log has unreadable records
 * @param aheadOfLeader whether the replica has committed records that its leader lacks, and keeps
 *     them instead of truncating its log
 */
public record ReplicaStatus(
    PartitionId partition,
    long startOffset,
    long endOffset,
    long highWatermark,
    long bytes,
    @Nullable String failure,
    boolean damaged,
    CompactionStatus compaction,
    boolean aheadOfLeader,
    ArchiveStatus archive) {}
