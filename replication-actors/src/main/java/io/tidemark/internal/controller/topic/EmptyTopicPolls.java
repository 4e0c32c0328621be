package io.tidemark.internal.controller.topic;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a topic has records, which the metadata does not tell, by asking the leaders of
 * its partitions. The request that needs to know gets a retriable error meanwhile, and one of its
 * retries finds the result.
 *
 * <p>Invariant: a result is used once, and only for the call that has asked for it.
 */
public final class EmptyTopicPolls {
  private static final int MAX_POLLS = 100;
  private static final long RETRY_NANOS = MILLISECONDS.toNanos(200);

  /** A poll begins again after this time, because records may have arrived since its reports. */
  private static final long MAX_AGE_NANOS = SECONDS.toNanos(10);

  /** The view of these polls for one request. */
  @FunctionalInterface
  public interface Check {
    /** Returns null if the topic is empty, a retriable error if that is not known yet. */
    @Nullable Failed rejectUnlessEmpty(TopicImage topic, MetadataImage image, Failed ifNotEmpty);
  }

  private record Key(UUID topicId, @Nullable UUID changeId) {}

  private static final class Poll {
    final long startedAtNanos;
    final Set<PartitionId> empty = new HashSet<>();
    boolean hasRecords;
    long nextRequestNanos;

    Poll(long nowNanos) {
      startedAtNanos = nowNanos;
      nextRequestNanos = nowNanos;
    }
  }

  private final Map<Key, Poll> polls = new HashMap<>();

  /**
   * Returns the check for a request that is being decided.
   *
   * @param changeId the ID that the request's retries share, or null if it has none
   */
  public Check checkFor(@Nullable UUID changeId, long nowNanos, List<ControllerEffect> effects) {
    return (topic, image, ifNotEmpty) -> {
      polls.values().removeIf(it -> nowNanos - it.startedAtNanos >= MAX_AGE_NANOS);
      Key key = new Key(topic.id(), changeId);
      if (polls.size() >= MAX_POLLS && !polls.containsKey(key)) {
        return rejectForNow(topic);
      }
      Poll poll = polls.computeIfAbsent(key, _ -> new Poll(nowNanos));
      if (poll.hasRecords || poll.empty.size() == topic.partitions()) {
        polls.remove(key);
        return poll.hasRecords ? ifNotEmpty : null;
      }
      if (nowNanos >= poll.nextRequestNanos) {
        poll.nextRequestNanos = nowNanos + RETRY_NANOS;
        askLeaders(topic, poll, image, effects);
      }
      return rejectForNow(topic);
    };
  }

  private static void askLeaders(
      TopicImage topic, Poll poll, MetadataImage image, List<ControllerEffect> effects) {
    for (PartitionId partition : image.partitionsOf(topic.name())) {
      int leader = image.requirePartition(partition).leader();
      if (leader != PartitionState.NO_LEADER && !poll.empty.contains(partition)) {
        effects.add(new ControllerEffect.RequestLogEnd(partition, image.requireBroker(leader)));
      }
    }
  }

  private static Failed rejectForNow(TopicImage topic) {
    return reject(
        ErrorCode.LEADER_NOT_AVAILABLE,
        "this change needs topic '%s' to be empty, but not all of its leaders have reported their logs; check that each partition has a leader and that all nodes are upgraded, and try again",
        topic.name());
  }

  /** Counts a report if it comes from the partition's current leader. */
  public void handleLogEnd(ReplicaLogEnd report, MetadataImage image) {
    PartitionState state = image.partition(report.partition());
    if (state == null
        || state.leader() != report.brokerId()
        || state.partitionEpoch() != report.partitionEpoch()) {
      return;
    }
    polls.forEach(
        (key, poll) -> {
          if (!key.topicId().equals(report.partition().topicId())) {
            return;
          }
          if (report.endOffset() > report.startOffset()) {
            poll.hasRecords = true;
          } else {
            poll.empty.add(report.partition());
          }
        });
  }
}
