package io.tidemark.internal.coordinator;

import java.util.UUID;

/**
 * The ID and the partition count of a topic.
 *
 * @param id ID of this creation of the topic
 * @param count number of partitions, numbered from 0
 */
public record TopicIdAndPartitionCount(UUID id, int count) {}
