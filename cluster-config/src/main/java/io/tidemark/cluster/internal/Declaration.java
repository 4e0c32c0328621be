package io.tidemark.cluster.internal;

import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.Retention;
import java.util.Map;
import java.util.Optional;

/**
 * The wishes of this node's code for the topic of a replicated state.
 *
 * @param defaults further settings of a new topic
 */
public record Declaration(
    String topic, int partitions, Map<String, String> defaults, Retention retention) {
  /** The error for a topic with another number of partitions. */
  public String conflictWith(int actual) {
    return "this code declares %s partitions, but topic '%s' has %s. Their number decides where each state is, and cannot change. Declare %s, or use a new name"
        .formatted(partitions, topic, actual, actual);
  }

  Optional<String> conflictIn(MetadataImage image) {
    return Optional.ofNullable(image.topicsByName().get(topic))
        .map(Topic::partitions)
        .filter(it -> it != partitions)
        .map(this::conflictWith);
  }
}
