package io.tidemark.internal.broker;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Responds to clients' requests for topics, partition leaders and broker addresses from this
 * broker's copy of the cluster metadata. After a restart, that copy may be stale, so clients get
 * BROKER_NOT_AVAILABLE until it contains this process's own registration.
 */
final class BrokerMetadataCache {
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean isCurrent;
  private int controllerId = -1;

  /**
   * Stores new metadata, which counts as current once it contains this process's registration. The
   * previous process is fenced before that record, so the metadata can no longer show leaderships
   * or ISR memberships from before the restart.
   */
  void handleMetadataChange(MetadataImage newImage, int self, UUID incarnation) {
    image = newImage;
    RegisteredBroker registration = image.brokers().get(self);
    isCurrent |= registration != null && registration.incarnation().equals(incarnation);
  }

  void setControllerId(int leaderId) {
    controllerId = leaderId;
  }

  /** Returns the active controller's broker ID, or −1 if it is unknown. */
  int controllerId() {
    return controllerId;
  }

  /** Returns whether the metadata has caught up with this process's registration. */
  boolean isCurrent() {
    return isCurrent;
  }

  /** Returns whether the topic does not exist, or the metadata is too old to tell. */
  boolean mayLackTopic(String topic) {
    return !isCurrent || !image.topicsByName().containsKey(topic);
  }

  /**
   * Returns the next page of topics, in the order of their names.
   *
   * @param after the last name that the client already has
   */
  TopicsListed listTopics(String after) {
    if (!isCurrent) {
      return TopicsListed.failed(ErrorCode.BROKER_NOT_AVAILABLE);
    }
    if (image.backups().isClosedForRestore()) {
      return TopicsListed.failed(ErrorCode.RESTORING);
    }
    Map<String, UUID> topics = new HashMap<>();
    image.topicsByName().values().stream()
        .filter(topic -> topic.name().compareTo(after) > 0)
        .sorted(Comparator.comparing(TopicImage::name))
        .limit(TopicsListed.MAX_TOPICS)
        .forEach(topic -> topics.put(topic.name(), topic.id()));
    return new TopicsListed(ErrorCode.NONE, topics, image.nextOffset());
  }

  /**
   * Describes the brokers and, unless the name is null, a topic's partitions. Until this broker has
   * joined the cluster, the result is BROKER_NOT_AVAILABLE, so that the client asks another broker.
   */
  TopicDescribed describeTopic(@Nullable String name) {
    if (!isCurrent) {
      return TopicDescribed.notReady(name);
    }
    if (name != null && image.backups().isClosedForRestore()) {
      return TopicDescribed.failed(ErrorCode.RESTORING, name);
    }
    TopicImage topic = name == null ? null : image.topicsByName().get(name);
    List<PartitionState> partitions = new ArrayList<>();
    if (topic != null) {
      image.partitionsOf(name).forEach(id -> partitions.add(image.requirePartition(id)));
    }
    Map<Integer, String> brokers = new HashMap<>();
    image.brokers().values().forEach(broker -> brokers.put(broker.id(), broker.address()));
    List<Integer> unfenced =
        image.brokers().values().stream()
            .filter(broker -> !broker.fenced())
            .map(RegisteredBroker::id)
            .toList();
    // Only the broker can tell a coordinator that is being elected from one that will never exist.
    boolean lacksCoordinators =
        name != null && TopicName.INTERNAL.contains(name) && image.lacksServices();
    return new TopicDescribed(
        lacksCoordinators ? ErrorCode.SERVICES_MISSING : ErrorCode.NONE,
        name,
        topic == null ? null : topic.id(),
        topic == null ? 0 : PartitionViewTracker.maxBatchBytes(image, topic.config()),
        partitions,
        brokers,
        unfenced,
        controllerId,
        image.nextOffset(),
        image.backups().pausesSideEffects());
  }
}
