package io.tidemark.client;

import io.tidemark.common.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A broker's metadata about a topic and the cluster.
 *
 * @param topic null in a description of only the cluster
 * @param topicId null when the broker does not know the topic
 * @param partitions the partitions by number
 * @param brokers the addresses of all registered brokers, by ID
 * @param unfenced IDs of the brokers that are available
 * @param controllerId the active controller; −1 when unknown
 */
public record TopicDescription(
    @Nullable String topic,
    @Nullable UUID topicId,
    List<PartitionState> partitions,
    Map<Integer, String> brokers,
    List<Integer> unfenced,
    int controllerId) {}
