package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Decides when a starting node has rebuilt its state machines and journal state from its logs. A
 * rolling restart must wait for this, or it would stop the next node before this one can take over.
 *
 * <p>Each partition must be applied up to the log end offset that it had when its replica was first
 * seen in sync. The high watermark is no suitable target, because it is briefly too low after a
 * start. The node does not wait for a partition whose local replica is out of sync or whose ISR is
 * below its minimum size, and it stops waiting for a partition that makes no progress for five
 * minutes. The exception is a running release check, because the release itself may cause the
 * stall, for example with an event handler that never returns.
 */
public final class InitialLoadTracker {
  /**
   * How long to wait without progress, so that one unreadable log cannot keep all nodes out of
   * service.
   */
  static final long STALL_TIMEOUT_NANOS = MINUTES.toNanos(5);

  /**
   * How far one partition has loaded.
   *
   * @param targetOffset the offset that must be reached, or {@link Long#MAX_VALUE} while it is
   *     unknown
   * @param lastProgressNanos when {@code appliedOffset} last grew
   */
  private record Progress(long targetOffset, long appliedOffset, long lastProgressNanos) {}

  private final int brokerId;
  private final ToLongFunction<PartitionId> logEndOffset;
  private final ToLongFunction<PartitionId> appliedOffset;
  private final Function<PartitionId, ReleaseCheckStatus> releaseCheck;
  private Map<PartitionId, Progress> progress = Map.of();

  /**
   * Creates a tracker for the partitions that have a replica on this broker.
   *
   * @param logEndOffset returns the local replica's log end offset, or −1 while the replica is not
   *     running
   * @param appliedOffset returns the offset that the local standby has applied, or −1 while it is
   *     not running
   * @param releaseCheck returns how far the local standby's release check has come
   */
  public InitialLoadTracker(
      int brokerId,
      ToLongFunction<PartitionId> logEndOffset,
      ToLongFunction<PartitionId> appliedOffset,
      Function<PartitionId, ReleaseCheckStatus> releaseCheck) {
    this.brokerId = brokerId;
    this.logEndOffset = logEndOffset;
    this.appliedOffset = appliedOffset;
    this.releaseCheck = releaseCheck;
  }

  /**
   * Updates the progress of each partition, and returns whether the node has no partition left to
   * wait for.
   *
   * @param hostedTopics the topics whose states this process has started
   */
  public boolean isDone(MetadataImage image, Set<String> hostedTopics, long nowNanos) {
    Map<PartitionId, Progress> updated = new HashMap<>();
    boolean isDone = true;
    for (PartitionId id : image.partitionsOn(brokerId)) {
      TopicImage topic = image.requireTopic(id.topicId());
      boolean hasStandby =
          hostedTopics.contains(topic.name()) || TopicName.isJournalTopic(topic.name());
      if (hasStandby && canLoad(topic, image.requirePartition(id))) {
        Progress current = currentProgress(id, nowNanos);
        updated.put(id, current);
        ReleaseCheckStatus check = releaseCheck.apply(id);
        boolean isLoaded =
            current.appliedOffset() >= current.targetOffset()
                && (check == ReleaseCheckStatus.PASSED || check == ReleaseCheckStatus.FAILED);
        boolean mustFinishCheck =
            check == ReleaseCheckStatus.RUNNING && TopicName.isStateMachineTopic(topic.name());
        boolean hasStalled = nowNanos - current.lastProgressNanos() >= STALL_TIMEOUT_NANOS;
        isDone &= isLoaded || (hasStalled && !mustFinishCheck);
      }
    }
    progress = updated;
    return isDone;
  }

  /**
   * Returns whether the partition can load now. If it needs more replicas, waiting could deadlock,
   * because their nodes may start only when this node is ready.
   */
  private boolean canLoad(TopicImage topic, PartitionState state) {
    // A sole replica is about to be elected, and its node must not be ready before its release
    // check.
    boolean isSoleReplicaOfStateMachines =
        state.replicas().size() == 1 && TopicName.isStateMachineTopic(topic.name());
    return isSoleReplicaOfStateMachines
        || (state.isr().contains(brokerId)
            && state.isr().size() >= topic.config().minIsr(state.replicationFactor()));
  }

  /** Returns a partition's progress, updated with its current log end offset and applied offset. */
  private Progress currentProgress(PartitionId id, long nowNanos) {
    Progress previous = progress.getOrDefault(id, new Progress(Long.MAX_VALUE, 0, nowNanos));
    long endOffset = logEndOffset.applyAsLong(id);
    long reachedOffset = Math.max(previous.appliedOffset(), appliedOffset.applyAsLong(id));
    return new Progress(
        endOffset < 0 ? previous.targetOffset() : Math.min(previous.targetOffset(), endOffset),
        reachedOffset,
        reachedOffset > previous.appliedOffset() ? nowNanos : previous.lastProgressNanos());
  }
}
