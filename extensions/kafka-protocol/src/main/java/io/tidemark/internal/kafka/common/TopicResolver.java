package io.tidemark.internal.kafka.common;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.text.HostAddresses;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the topics and partitions of a Kafka request in a snapshot of the cluster metadata.
 * Older protocol versions identify a topic by name and newer ones by ID, and this class hides the
 * difference from the handlers. Its static methods convert IDs and broker addresses for responses.
 */
public final class TopicResolver {

  private final MetadataImage image;

  public TopicResolver(MetadataImage image) {
    this.image = image;
  }

  /**
   * Looks up a topic by its name or, if the request has no name for it, by its ID.
   *
   * @param topicName the topic's name, which is null or empty if the request uses topic IDs
   * @param topicId the topic's ID, or null if the request has no topic IDs
   * @return the topic, or null if it does not exist
   */
  public @Nullable TopicImage findTopic(@Nullable String topicName, @Nullable Uuid topicId) {
    if (topicId != null && (topicName == null || topicName.isEmpty())) {
      return image
          .topicsById()
          .get(new UUID(topicId.getMostSignificantBits(), topicId.getLeastSignificantBits()));
    }
    return image.topicsByName().get(topicName);
  }

  /**
   * Returns Tidemark's ID for a partition in a request, or null if the partition does not exist.
   * The topic is looked up as in {@link #findTopic}.
   */
  public @Nullable PartitionId findPartition(
      @Nullable String topicName, @Nullable Uuid topicId, int partition) {
    TopicImage topic = findTopic(topicName, topicId);
    if (topic == null || partition < 0 || partition >= topic.partitions()) {
      return null;
    }
    return new PartitionId(topic.id(), partition);
  }

  /**
   * Returns the error for an unknown partition, which depends on whether the request identified the
   * topic by name or by ID.
   */
  public static Errors unknownPartitionError(@Nullable String topicName) {
    return topicName == null || topicName.isEmpty()
        ? Errors.UNKNOWN_TOPIC_ID
        : Errors.UNKNOWN_TOPIC_OR_PARTITION;
  }

  /**
   * Groups the partitions by topic ID, and returns each topic's partition indexes in ascending
   * order.
   */
  public static Map<UUID, List<Integer>> partitionIndexesByTopic(List<PartitionId> partitions) {
    return partitions.stream()
        .sorted(Comparator.comparingInt(PartitionId::partition))
        .collect(
            groupingBy(
                PartitionId::topicId, TreeMap::new, mapping(PartitionId::partition, toList())));
  }

  public static Uuid kafkaUuidOf(TopicImage topic) {
    return kafkaUuidOf(topic.id());
  }

  public static Uuid kafkaUuidOf(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /**
   * Returns the given brokers that are registered, are not fenced and have a Kafka listener,
   * without duplicates.
   */
  public static List<RegisteredBroker> reachableBrokers(
      MetadataImage image, Stream<Integer> brokerIds) {
    return brokerIds
        .distinct()
        .map(image.brokers()::get)
        .filter(it -> it != null && !it.fenced() && !it.kafkaAddress().isEmpty())
        .toList();
  }

  /** Returns the broker's rack, or null if it has none. */
  public static @Nullable String rackOf(RegisteredBroker broker) {
    return broker.rack().isEmpty() ? null : broker.rack();
  }

  public static String hostOf(RegisteredBroker broker) {
    String address = broker.kafkaAddress();
    return HostAddresses.withoutBrackets(address.substring(0, address.lastIndexOf(':')));
  }

  public static int portOf(RegisteredBroker broker) {
    return Integer.parseInt(
        broker.kafkaAddress().substring(broker.kafkaAddress().lastIndexOf(':') + 1));
  }
}
