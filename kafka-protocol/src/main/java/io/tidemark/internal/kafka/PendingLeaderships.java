package io.tidemark.internal.kafka;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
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

/** Finds the partitions of a request that this broker is about to lead. */
record PendingLeaderships(int brokerId, BrokerApi broker) {
  /** A starting leader recovers its log, and writes its epoch. */
  private static final long START_NANOS = 5_000_000_000L;

  /** Another broker may have told the client of a partition that this one does not know yet. */
  private static final long METADATA_NANOS = 1_000_000_000L;

  /** A condition for each such partition: whether to wait on, after so many nanoseconds. */
  Deque<LongPredicate> awaitedBy(AbstractRequest request) {
    Deque<LongPredicate> awaited = new ArrayDeque<>(0);
    if (request instanceof ProduceRequest produce) {
      for (var topic : produce.data().topicData()) {
        topic
            .partitionData()
            .forEach(it -> add(topic.name(), topic.topicId(), it.index(), METADATA_NANOS, awaited));
      }
    } else if (request instanceof FetchRequest fetch) {
      for (var topic : fetch.data().topics()) {
        topic
            .partitions()
            .forEach(it -> add(topic.topic(), topic.topicId(), it.partition(), 0, awaited));
      }
    } else if (request instanceof ListOffsetsRequest list) {
      for (var topic : list.topics()) {
        topic
            .partitions()
            .forEach(it -> add(topic.name(), Uuid.ZERO_UUID, it.partitionIndex(), 0, awaited));
      }
    } else if (request instanceof OffsetsForLeaderEpochRequest epochs) {
      for (var topic : epochs.data().topics()) {
        topic
            .partitions()
            .forEach(it -> add(topic.topic(), Uuid.ZERO_UUID, it.partition(), 0, awaited));
      }
    } else if (request instanceof DeleteRecordsRequest delete) {
      for (var topic : delete.data().topics()) {
        topic
            .partitions()
            .forEach(it -> add(topic.name(), Uuid.ZERO_UUID, it.partitionIndex(), 0, awaited));
      }
    }
    return awaited;
  }

  private void add(
      String name, Uuid id, int index, long unknownNanos, Deque<LongPredicate> awaited) {
    LongPredicate waits =
        waited -> {
          MetadataImage image = broker.image();
          PartitionId partition = new TopicResolver(image).partition(name, id, index);
          PartitionState state = partition == null ? null : image.partition(partition);
          return state == null
              ? waited < unknownNanos
              : waited < START_NANOS
                  && state.leader() == brokerId
                  && broker.ledEpoch(partition) < state.leaderEpoch();
        };
    if (waits.test(0)) {
      awaited.add(waits);
    }
  }
}
