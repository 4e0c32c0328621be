package io.tidemark.internal.kafka;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Removes duplicate partitions, groups and other entries from a parsed Kafka request.
 *
 * <p>Otherwise, a small request could name the same entry thousands of times and make the node
 * build a huge response. Dropping duplicates is safe, because clients look up results by name and
 * not by position. A request that writes to the same partition twice is rejected instead.
 */
final class RequestDeduplicator {
  private static final int MAX_REPEATED_CHARACTERS = 4 << 20;

  /** The partition numbers found in the request so far, keyed by topic name and ID. */
  private final Map<String, Set<Integer>> seenPartitions = new HashMap<>();

  private RequestDeduplicator() {}

  /**
   * Removes the duplicate entries from a request, in place.
   *
   * @throws InvalidRequestException if the request repeats a write, or has too many entries for the
   *     length of its group ID
   */
  static void removeDuplicates(ApiMessage request) {
    if (request instanceof FetchRequestData data) {
      RequestDeduplicator deduplicator = new RequestDeduplicator();
      for (var topic : data.topics()) {
        deduplicator.removeSeenPartitions(
            topic.topic() + topic.topicId(), topic.partitions(), it -> it.partition());
      }
    } else if (request instanceof ProduceRequestData data) {
      RequestDeduplicator deduplicator = new RequestDeduplicator();
      for (var topic : data.topicData()) {
        if (deduplicator.removeSeenPartitions(
            topic.name() + topic.topicId(), topic.partitionData(), it -> it.index())) {
          throw new InvalidRequestException("a produce request names a partition twice");
        }
      }
    } else if (request instanceof OffsetFetchRequestData data) {
      deduplicateOffsetFetch(data);
    } else if (request instanceof OffsetForLeaderEpochRequestData data) {
      RequestDeduplicator deduplicator = new RequestDeduplicator();
      for (var topic : data.topics()) {
        deduplicator.removeSeenPartitions(topic.topic(), topic.partitions(), it -> it.partition());
      }
    } else if (request instanceof DescribeProducersRequestData data) {
      RequestDeduplicator deduplicator = new RequestDeduplicator();
      for (var topic : data.topics()) {
        deduplicator.removeSeenPartitions(topic.name(), topic.partitionIndexes(), it -> it);
      }
    } else if (request instanceof DescribeTransactionsRequestData data) {
      keepFirst(data.transactionalIds(), it -> it);
    } else if (request instanceof DescribeConfigsRequestData data) {
      keepFirst(data.resources(), it -> it.resourceType() + " " + it.resourceName());
    } else if (request instanceof LeaveGroupRequestData data) {
      keepFirst(data.members(), it -> it.memberId() + "\0" + it.groupInstanceId());
      limitRepeatedGroupId(data.groupId(), data.members().size());
    } else if (request instanceof OffsetDeleteRequestData data) {
      limitRepeatedGroupId(data.groupId(), data.topics().size());
      RequestDeduplicator deduplicator = new RequestDeduplicator();
      for (var topic : data.topics()) {
        deduplicator.removeSeenPartitions(
            topic.name(), topic.partitions(), it -> it.partitionIndex());
      }
    }
  }

  /**
   * Rejects a request that would multiply a long group ID in memory. Each entry becomes a separate
   * request to the coordinator, and each of those contains the group ID.
   */
  private static void limitRepeatedGroupId(String groupId, int entries) {
    if ((long) groupId.length() * entries > MAX_REPEATED_CHARACTERS) {
      throw new InvalidRequestException(
          "%s entries are too many for a group id of %s characters"
              .formatted(entries, groupId.length()));
    }
  }

  private static void deduplicateOffsetFetch(OffsetFetchRequestData data) {
    if (data.topics() != null) {
      RequestDeduplicator deduplicator = new RequestDeduplicator();
      for (var topic : data.topics()) {
        deduplicator.removeSeenPartitions(topic.name(), topic.partitionIndexes(), it -> it);
      }
    }
    keepFirst(data.groups(), it -> it.groupId());
    for (var group : data.groups()) {
      if (group.topics() != null) {
        RequestDeduplicator deduplicator = new RequestDeduplicator();
        for (var topic : group.topics()) {
          deduplicator.removeSeenPartitions(
              topic.name() + topic.topicId(), topic.partitionIndexes(), it -> it);
        }
      }
    }
  }

  /**
   * Removes the partitions that the request has already named for this topic, and returns whether
   * there were any.
   */
  private <T> boolean removeSeenPartitions(
      String topic, List<T> partitions, Function<T, Integer> indexOf) {
    Set<Integer> seenIndexes = seenPartitions.computeIfAbsent(topic, name -> new HashSet<>());
    return partitions.removeIf(it -> !seenIndexes.add(indexOf.apply(it)));
  }

  /**
   * Removes all but the first entry for each key. The keys are strings because a hash set stays
   * fast with comparable keys, even if an attacker makes their hash codes collide.
   */
  private static <T> void keepFirst(List<T> entries, Function<T, String> key) {
    Set<String> seenKeys = new HashSet<>();
    entries.removeIf(it -> !seenKeys.add(key.apply(it)));
  }
}
