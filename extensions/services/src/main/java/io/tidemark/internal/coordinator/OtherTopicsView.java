package io.tidemark.internal.coordinator;

import io.tidemark.internal.metadata.TopicImage;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A read-only map from topic names to IDs and partition counts, in which a coordinator, such as
 * that of consumer groups, looks up the topics that clients name. It hides the internal topic that
 * stores the coordinator's own state. It wraps the immutable cluster metadata, so creating one
 * topic does not require copying all the others.
 */
final class OtherTopicsView extends AbstractMap<String, TopicIdAndPartitionCount> {
  private final Map<String, TopicImage> topics;
  private final String hiddenTopic;

  OtherTopicsView(Map<String, TopicImage> topics, String hiddenTopic) {
    this.topics = topics;
    this.hiddenTopic = hiddenTopic;
  }

  @Override
  public @Nullable TopicIdAndPartitionCount get(@Nullable Object name) {
    TopicImage topic = name == null || hiddenTopic.equals(name) ? null : topics.get(name);
    return topic == null ? null : summarize(topic);
  }

  @Override
  public boolean containsKey(@Nullable Object name) {
    return get(name) != null;
  }

  @Override
  public Set<Entry<String, TopicIdAndPartitionCount>> entrySet() {
    return topics.entrySet().stream()
        .filter(entry -> !hiddenTopic.equals(entry.getKey()))
        .map(entry -> Map.entry(entry.getKey(), summarize(entry.getValue())))
        .collect(Collectors.toSet());
  }

  private static TopicIdAndPartitionCount summarize(TopicImage topic) {
    return new TopicIdAndPartitionCount(topic.id(), topic.partitions());
  }
}
