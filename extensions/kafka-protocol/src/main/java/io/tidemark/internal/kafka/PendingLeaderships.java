package io.tidemark.internal.kafka;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.access.LeadershipWait;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongPredicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.ProduceRequest;

/**
 * Finds the partitions in a Kafka request for which this node has been elected leader but is not
 * ready to serve yet.
 *
 * <p>After a topic is created or a leader changes, clients can learn of the new leader before its
 * replica has started. Instead of failing, such a request waits in {@link
 * RequestsAwaitingLeadership} for up to five seconds. A Produce request also waits up to one second
 * for a partition that is missing from this node's metadata.
 */
record PendingLeaderships(int brokerId, BrokerApi broker) {
  /**
   * The longest wait for a new leader, which must first recover its log and store its leader epoch.
   */
  private static final long MAX_LEADER_WAIT_NANOS = SECONDS.toNanos(5);

  /**
   * How long a Produce request waits for an unknown partition. The client may have learned of the
   * partition from a broker with newer metadata.
   */
  private static final long MAX_METADATA_WAIT_NANOS = SECONDS.toNanos(1);

  /**
   * Returns a predicate for each partition that is not ready. Given the nanoseconds waited so far,
   * the predicate says whether to keep waiting.
   */
  Deque<LongPredicate> waitConditionsFor(AbstractRequest request) {
    Deque<LongPredicate> waitConditions = new ArrayDeque<>(0);
    if (request instanceof ProduceRequest produce) {
      for (var topic : produce.data().topicData()) {
        for (var partition : topic.partitionData()) {
          addIfNotReady(
              topic.name(),
              topic.topicId(),
              partition.index(),
              MAX_METADATA_WAIT_NANOS,
              waitConditions);
        }
      }
    } else if (request instanceof FetchRequest fetch) {
      for (var topic : fetch.data().topics()) {
        for (var partition : topic.partitions()) {
          addIfNotReady(topic.topic(), topic.topicId(), partition.partition(), 0, waitConditions);
        }
      }
    } else if (request instanceof ListOffsetsRequest list) {
      for (var topic : list.topics()) {
        for (var partition : topic.partitions()) {
          addIfNotReady(
              topic.name(), Uuid.ZERO_UUID, partition.partitionIndex(), 0, waitConditions);
        }
      }
    } else if (request instanceof OffsetsForLeaderEpochRequest epochs) {
      for (var topic : epochs.data().topics()) {
        for (var partition : topic.partitions()) {
          addIfNotReady(topic.topic(), Uuid.ZERO_UUID, partition.partition(), 0, waitConditions);
        }
      }
    } else if (request instanceof DeleteRecordsRequest delete) {
      for (var topic : delete.data().topics()) {
        for (var partition : topic.partitions()) {
          addIfNotReady(
              topic.name(), Uuid.ZERO_UUID, partition.partitionIndex(), 0, waitConditions);
        }
      }
    }
    return waitConditions;
  }

  /**
   * Adds a predicate to {@code waitConditions} if the request has to wait for this partition.
   *
   * @param metadataWaitNanos how long to wait if the partition is missing from this node's metadata
   */
  private void addIfNotReady(
      String topicName,
      Uuid topicId,
      int partitionIndex,
      long metadataWaitNanos,
      Deque<LongPredicate> waitConditions) {
    var wait =
        new LeadershipWait(
            brokerId, broker::lastLedEpoch, MAX_LEADER_WAIT_NANOS, metadataWaitNanos);
    LongPredicate mustWait =
        waitedNanos -> {
          MetadataImage image = broker.image();
          PartitionId partition =
              new TopicResolver(image).findPartition(topicName, topicId, partitionIndex);
          return wait.mustWait(image, partition, waitedNanos);
        };
    if (mustWait.test(0)) {
      waitConditions.add(mustWait);
    }
  }
}
