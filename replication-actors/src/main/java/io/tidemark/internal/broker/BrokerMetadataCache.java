package io.tidemark.internal.broker;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Answers clients' requests for topics, partition leaders and broker addresses from this broker's
 * copy of the cluster metadata. After a restart, that copy may be stale, so clients get
 * BROKER_NOT_AVAILABLE until it contains this process's own registration.
 */
final class BrokerMetadataCache {
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean isCurrent;
  private int controller = -1;

  /**
   * Stores new metadata, which counts as current once it contains this process's registration. The
   * previous process is fenced before that record, so the metadata can no longer show leaderships
   * or ISR memberships from before the restart.
   */
  void imageChanged(MetadataImage newer, int self, UUID incarnation) {
    image = newer;
    RegisteredBroker me = image.brokers().get(self);
    isCurrent |= me != null && me.incarnation().equals(incarnation);
  }

  /**
   * @param leader −1 when unknown
   */
  void controllerMoved(int leader) {
    controller = leader;
  }

  /** The active controller's node ID; −1 when unknown. */
  int controller() {
    return controller;
  }

  boolean isCurrent() {
    return isCurrent;
  }

  boolean lacks(String topic) {
    return !isCurrent || !image.topicsByName().containsKey(topic);
  }

  /**
   * @param after the last name that the client already has
   */
  TopicsListed topics(String after) {
    if (!isCurrent) {
      return new TopicsListed(ErrorCode.BROKER_NOT_AVAILABLE, Map.of());
    }
    if (image.backups().isClosed()) {
      return new TopicsListed(ErrorCode.RESTORING, Map.of());
    }
    Map<String, UUID> topics = new HashMap<>();
    image.topicsByName().values().stream()
        .filter(topic -> topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(TopicImage::name))
        .limit(TopicsListed.MAX_TOPICS)
        .forEach(topic -> topics.put(topic.name(), topic.id()));
    return new TopicsListed(ErrorCode.NONE, topics);
  }

  /**
   * Returns BROKER_NOT_AVAILABLE until this broker has joined the cluster, so that the client asks
   * another one.
   */
  TopicDescribed describe(String name) {
    if (!isCurrent) {
      return TopicDescribed.notReady(name);
    }
    if (name != null && image.backups().isClosed()) {
      return TopicDescribed.failed(ErrorCode.RESTORING, name);
    }
    TopicImage topic = name == null ? null : image.topicsByName().get(name);
    List<PartitionState> partitions = new ArrayList<>();
    if (topic != null) {
      image.partitionsOf(name).forEach(id -> partitions.add(image.partition(id)));
    }
    Map<Integer, String> brokers = new HashMap<>();
    image.brokers().values().forEach(broker -> brokers.put(broker.id(), broker.address()));
    List<Integer> unfenced =
        image.brokers().values().stream()
            .filter(broker -> !broker.fenced())
            .map(RegisteredBroker::id)
            .toList();
    return new TopicDescribed(
        ErrorCode.NONE,
        name,
        topic == null ? null : topic.id(),
        topic == null ? 0 : PartitionViewTracker.maxBatchBytes(image, topic.config()),
        partitions,
        brokers,
        unfenced,
        controller);
  }
}
