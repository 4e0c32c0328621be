package io.tidemark.kafka.group;

import io.tidemark.kafka.common.Topics;
import io.tidemark.protocol.GroupResponse.AssignedPartition;
import io.tidemark.protocol.PartitionId;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/**
 * The metadata of a consumer that joins a group.
 *
 * @param topics that it wants to read
 * @param owned partitions that it still reads while it joins; empty for consumers that stop before
 */
record Subscription(List<String> topics, Set<PartitionId> owned) {
  /** No topic can have this name. */
  private static final String NOTHING = "/";

  /** A regular expression may match no topic yet, but a member of a group has to want something. */
  Subscription {
    topics = topics.isEmpty() ? List.of(NOTHING) : List.copyOf(new TreeSet<>(topics));
  }

  /**
   * @throws RuntimeException when it is none
   */
  static Subscription read(byte[] metadata, Topics known) {
    ByteBuffer bytes = ByteBuffer.wrap(metadata);
    short version =
        (short) Math.min(bytes.getShort(), ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION);
    ConsumerProtocolSubscription subscription;
    try {
      subscription =
          new ConsumerProtocolSubscription(new ByteBufferAccessor(bytes.duplicate()), version);
    } catch (RuntimeException e) {
      // Some clients name a newer version than they write. The topics are the same in all.
      subscription = new ConsumerProtocolSubscription(new ByteBufferAccessor(bytes), (short) 0);
    }
    Set<PartitionId> owned = new HashSet<>();
    for (ConsumerProtocolSubscription.TopicPartition topic : subscription.ownedPartitions()) {
      for (int partition : topic.partitions()) {
        PartitionId id = known.partition(topic.topic(), null, partition);
        if (id != null) {
          owned.add(id);
        }
      }
    }
    return new Subscription(subscription.topics(), owned);
  }

  /** An assignment, in the oldest version, which all clients read. */
  static byte[] encode(List<AssignedPartition> partitions) {
    ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
    for (AssignedPartition each : partitions) {
      ConsumerProtocolAssignment.TopicPartition topic =
          assignment.assignedPartitions().find(each.topic());
      if (topic == null) {
        topic = new ConsumerProtocolAssignment.TopicPartition().setTopic(each.topic());
        assignment.assignedPartitions().add(topic);
      }
      topic.partitions().add(each.partition().partition());
    }
    return MessageUtil.toVersionPrefixedBytes((short) 0, assignment);
  }
}
