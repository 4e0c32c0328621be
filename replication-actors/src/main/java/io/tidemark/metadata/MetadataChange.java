package io.tidemark.metadata;

import io.tidemark.protocol.PartitionId;
import java.util.Set;

/**
 * Committed records that a node has applied. The node publishes this on its event stream.
 *
 * @param partitions those that the records have created or changed
 */
public record MetadataChange(
    MetadataImage before, MetadataImage after, Set<PartitionId> partitions) {}
