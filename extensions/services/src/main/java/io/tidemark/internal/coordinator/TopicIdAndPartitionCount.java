package io.tidemark.internal.coordinator;

import java.util.UUID;

/**
 * The ID and the partition count of a topic, which a consumer group coordinator needs in order to
 * assign the topic's partitions.
 *
 * @param id the topic's ID, which changes if the topic is deleted and created again
 * @param count number of partitions, numbered from 0
 */
public record TopicIdAndPartitionCount(UUID id, int count) {}
