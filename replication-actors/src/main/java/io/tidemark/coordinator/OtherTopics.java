package io.tidemark.coordinator;

import io.tidemark.metadata.Topic;
import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * All topics except a coordinator's own, by name. It is a view of immutable metadata, so that a new
 * topic does not copy all others.
 */
final class OtherTopics extends AbstractMap<String, TopicPartitions> {
  private final Map<String, Topic> topics;
  private final String own;

  OtherTopics(Map<String, Topic> topics, String own) {
    this.topics = topics;
    this.own = own;
  }

  @Override
  public TopicPartitions get(Object name) {
    Topic topic = name == null || own.equals(name) ? null : topics.get(name);
    return topic == null ? null : new TopicPartitions(topic.id(), topic.partitions());
  }

  @Override
  public boolean containsKey(Object name) {
    return get(name) != null;
  }

  @Override
  public Set<Entry<String, TopicPartitions>> entrySet() {
    return topics.keySet().stream()
        .filter(this::containsKey)
        .map(name -> Map.entry(name, get(name)))
        .collect(Collectors.toSet());
  }
}
