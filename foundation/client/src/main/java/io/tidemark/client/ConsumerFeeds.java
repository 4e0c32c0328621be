package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.stream.QueueOfferResult;
import io.tidemark.client.ConsumerSetup.CommitMode;
import io.tidemark.client.internal.LoggerNames;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds the partitions of one consumer stream. It creates a {@link PartitionFeed} for each
 * partition, passes the feeds to the stream, and ends that stream. It runs in the {@link
 * ConsumerActor}, which tells it what the group has assigned.
 */
final class ConsumerFeeds {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);

  private final ConsumerSetup setup;
  private final InitialGroupOffsets initialOffsets;
  private final Supplier<ConsumerHandle> createHandle;

  /** The last feed of each partition that the group assigned. */
  private final Map<PartitionId, PartitionFeed> assignedFeeds = new HashMap<>();

  /** Feeds of the partitions that the subscription itself selects. */
  private final List<PartitionFeed> manuallyAssigned = new ArrayList<>();

  /** Created with the first feed, because it holds the membership that the group has granted. */
  private @Nullable ConsumerHandle handle;

  /** Passes the feeds of manually assigned partitions to the stream at once. */
  ConsumerFeeds(
      ConsumerSetup setup,
      InitialGroupOffsets initialOffsets,
      Supplier<ConsumerHandle> createHandle) {
    this.setup = setup;
    this.initialOffsets = initialOffsets;
    this.createHandle = createHandle;
    if (setup.subscription() instanceof Subscription.Assignment assignment) {
      assignment
          .partitions()
          .forEach((partition, start) -> manuallyAssigned.add(createFeed(partition, null, start)));
      manuallyAssigned.forEach(this::offerToStream);
    }
  }

  Collection<PartitionFeed> all() {
    return manuallyAssigned.isEmpty() ? assignedFeeds.values() : manuallyAssigned;
  }

  /** Returns the last feed of a partition that has been assigned. */
  PartitionFeed feedOf(PartitionId partition) {
    return requireNonNull(assignedFeeds.get(partition), "every assigned partition has a feed");
  }

  /** Returns whether this is the partition's last feed, and has not been removed. */
  boolean isCurrent(PartitionId partition, PartitionFeed feed) {
    return assignedFeeds.get(partition) == feed;
  }

  /** Removes the feeds of released partitions, which would pile up while topics come and go. */
  void retainOnly(Set<PartitionId> owned) {
    assignedFeeds.keySet().retainAll(owned);
  }

  /** Tells the feeds that the application has processed everything before these positions. */
  void markProcessed(List<CommittedOffset> offsets) {
    Map<PartitionId, CommittedOffset> processedOffsets = new HashMap<>();
    offsets.forEach(it -> processedOffsets.put(it.partition(), it));
    for (PartitionFeed feed : all()) {
      CommittedOffset next = processedOffsets.get(feed.partitionId());
      if (next != null) {
        feed.markProcessed(next);
      }
    }
  }

  /**
   * Makes {@link #feedOf} find the manually assigned partitions whose topic ID is known, and
   * returns these partitions.
   */
  List<PartitionId> registerManuallyAssigned() {
    List<PartitionId> partitions = new ArrayList<>();
    for (PartitionFeed feed : manuallyAssigned) {
      PartitionId id = feed.partitionId();
      if (id != null) {
        assignedFeeds.put(id, feed);
        partitions.add(id);
      }
    }
    return partitions;
  }

  /** Creates the feed of a partition that the group has assigned, but does not offer it yet. */
  PartitionFeed add(AssignedPartition assigned) {
    TopicPartition partition =
        new TopicPartition(assigned.topic(), assigned.partition().partition());
    PartitionFeed feed =
        createFeed(partition, assigned.partition().topicId(), startPositionOf(assigned));
    assignedFeeds.put(assigned.partition(), feed);
    return feed;
  }

  private StartPosition startPositionOf(AssignedPartition assigned) {
    if (assigned.offset() >= 0) {
      return new StartPosition.At(assigned.offset(), assigned.leaderEpoch());
    }
    // A member that commits offsets agrees with the other members on the start of a new topic.
    boolean startsNewTopicAlone =
        setup.commitMode() == CommitMode.NONE
            && initialOffsets.isNew(assigned.topic(), assigned.partition().topicId());
    return startsNewTopicAlone ? new StartPosition.Earliest() : new StartPosition.Uncommitted();
  }

  private PartitionFeed createFeed(
      TopicPartition partition, @Nullable UUID topicId, StartPosition start) {
    if (handle == null) {
      handle = createHandle.get();
    }
    boolean isManuallyAssigned = setup.subscription() instanceof Subscription.Assignment;
    return new PartitionFeed(
        partition,
        topicId,
        start,
        new ConsumerContext(
            setup.settings(),
            handle,
            initialOffsets,
            isManuallyAssigned,
            setup.commitMode() != CommitMode.NONE));
  }

  /** Passes a partition's feed to the stream. Fails the stream if it does not accept the feed. */
  void offerToStream(PartitionFeed feed) {
    if (setup.feeds().offer(feed) != QueueOfferResult.enqueued()) {
      failStream(
          new GroupException(
              ErrorCode.GROUP_MAX_SIZE_REACHED,
              setup.settings().validated().groupId(),
              "the stream does not accept the partitions that are assigned to it; run every partition source"));
    }
  }

  void completeStream() {
    try {
      setup.feeds().complete();
    } catch (IllegalStateException e) {
      LOG.debug("The consumer's stream has already ended");
    }
  }

  void failStream(Throwable failure) {
    try {
      setup.feeds().fail(failure);
    } catch (IllegalStateException e) {
      // StreamEnded follows, and makes the consumer leave its group.
      LOG.debug("The consumer's stream ended before this failure", failure);
    }
  }

  void stopAll() {
    assignedFeeds.values().forEach(PartitionFeed::stop);
    manuallyAssigned.forEach(PartitionFeed::stop);
  }
}
