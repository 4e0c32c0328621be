package io.tidemark.client.internal.transport;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The part of a topic's metadata that concerns the reader of one partition. If two descriptions of
 * the topic have equal views, the reader does not need the second description.
 *
 * @param state null if the topic or the partition does not exist
 * @param brokers addresses of the registered brokers, by ID
 */
public record PartitionView(
    int partition,
    ErrorCode error,
    @Nullable UUID topicId,
    @Nullable PartitionState state,
    Map<Integer, String> brokers,
    boolean pausesSideEffects) {

  public static PartitionView of(TopicDescribed topic, int partition) {
    return new PartitionView(
        partition,
        topic.error(),
        topic.topicId(),
        partition < topic.partitions().size() ? topic.partitions().get(partition) : null,
        topic.brokers(),
        topic.pausesSideEffects());
  }
}
