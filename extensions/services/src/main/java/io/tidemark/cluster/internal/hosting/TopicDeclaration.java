package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import java.util.Map;
import java.util.Optional;

/**
 * Describes the topic that a state machine type or a replicated journal needs, as declared by the
 * application on this node. The controller creates the topic from this description if the topic
 * does not exist.
 *
 * @param defaults the topic configuration to use if the topic has to be created
 */
public record TopicDeclaration(
    String topic,
    PartitionCount partitions,
    Map<String, String> defaults,
    DeclaredRetention retention) {
  /** Returns the error message for an existing topic with a different number of partitions. */
  public String describeConflict(int actualPartitions) {
    return "this code declares %s partitions, but topic '%s' has %s. Their number decides where each state is, and cannot change. Declare %s or no number, or use a new name"
        .formatted(partitions.forNewTopic(), topic, actualPartitions, actualPartitions);
  }

  /**
   * Returns an error message if the topic exists with a different number of partitions than the
   * application has named.
   */
  Optional<String> findConflict(MetadataImage image) {
    return Optional.ofNullable(image.topicsByName().get(topic))
        .map(TopicImage::partitions)
        .filter(it -> !partitions.accepts(it))
        .map(this::describeConflict);
  }
}
